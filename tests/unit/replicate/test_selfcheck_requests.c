/* The self-check's requests, on a disk of which only the scratch area may be touched. */
#include <stdio.h>
#include <string.h>

#include "replicate/selfcheck/requests.h"
#include "tests/unit/support/test.h"

static struct selfcheck check;
static struct installer installer;
static uint8_t area[SCRATCH_BLOCKS * SCRATCH_BLOCK_BYTES], expected[sizeof area];
static enum status disk_status;
static uint64_t time_ns;

static uint8_t *place(uint64_t offset, size_t bytes)
{
    assert_in_range(offset, SCRATCH_OFFSET, SCRATCH_OFFSET + sizeof area - bytes);
    return area + (offset - SCRATCH_OFFSET);
}

static enum status read_disk(uint64_t offset, void *buffer, size_t bytes)
{
    memcpy(buffer, place(offset, bytes), bytes);
    return disk_status;
}

static enum status write_disk(uint64_t offset, const void *buffer, size_t bytes)
{
    memcpy(place(offset, bytes), buffer, bytes);
    return disk_status;
}

/* It stalls once, after 50 ms. */
static uint64_t now_ns(void)
{
    return time_ns += time_ns == 50000000 ? 7000000 : 1000;
}

static void examine(struct selfcheck_report *report)
{
    selfcheck_add(report, "a", SELFCHECK_FAIL, "c", "b");
}

static int set_up(void **state)
{
    (void)state;
    check = (struct selfcheck){.scratch = {.read = read_disk, .write = write_disk},
                               .platform = {.now_ns = now_ns, .examine = examine}};
    installer.disks[0].bytes = SCRATCH_DISK_BYTES_MIN;
    installer.disk = installer.disks;
    installer.connection = 1;
    memset(area, 0, sizeof area);
    disk_status = STATUS_OK;
    time_ns = 0;
    return 0;
}

static void assert_reply(const char *line, const char *start)
{
    const struct owner_request request = {.ticket = 1ull << 32, .line = line};
    const char *reply = selfcheck_execute(&check, &installer, &request);
    if (strncmp(reply, start, strlen(start)) != 0) {
        fail_msg("%s: %s", line, reply);
    }
}

static void write_blocks(unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        char line[32];
        snprintf(line, sizeof line, "check write 7 %u", i);
        assert_reply(line, "value 1\n");
    }
}

TEST(test_selfcheck_unacknowledged_block_may_be_old_new_or_torn, set_up)
{
    write_blocks(300);
    assert_reply("check lost 7 300", "value 0\n");
    assert_reply("check lost 7 299", "value 0\n");
    area[300 % SCRATCH_BLOCKS * SCRATCH_BLOCK_BYTES + 99] ^= 1;
    assert_reply("check lost 7 300", "value 0\n");
}

TEST(test_selfcheck_stale_or_damaged_blocks_are_lost, set_up)
{
    write_blocks(300);
    assert_reply("check lost 7 301", "value 1\n");
    assert_reply("check lost 8 300", "value 255\n");
    area[sizeof area - 1] ^= 1;
    assert_reply("check lost 7 300", "value 1\n");
}

TEST(test_selfcheck_cleaning_zeroes_only_test_sectors, set_up)
{
    write_blocks(255);
    assert_reply("check unused", "value 1\n");
    area[sizeof area - 1] = expected[sizeof area - 1] = 1;
    assert_reply("check unused", "value 0\n");
    assert_reply("check clean", "value 0\n");
    assert_memory_equal(area, expected, sizeof area);
}

TEST(test_selfcheck_writes_only_to_the_disk_of_its_connection, set_up)
{
    installer.connection = 2;
    assert_reply("check write 7 0", "error STALE");
    installer.connection = 1;
    installer.disks[0].bytes--;
    assert_reply("check write 7 0", "error NO_SPACE");
    assert_reply("check report", "value 1\n");
    assert_reply("check write 7 0", "error STALE");
    assert_int_equal(area[0], 0);
}

TEST(test_selfcheck_disk_errors_are_reported, set_up)
{
    disk_status = STATUS_IO_ERROR;
    assert_reply("check unused", "error IO_ERROR");
    assert_reply("check write 7 0", "error IO_ERROR");
    assert_reply("check lost 7 1", "error IO_ERROR");
    assert_reply("check clean", "error IO_ERROR");
}

TEST(test_selfcheck_finds_the_longest_stall, set_up)
{
    assert_reply("check stall", "value 7000\n");
}

TEST(test_selfcheck_malformed_requests_are_refused, set_up)
{
    assert_reply("check report", "value 1\n");
    assert_reply("check line 0", "line fail|a|b|c|\nok\n");
    assert_reply("check line 1", "error NOT_FOUND");
    assert_reply("check", "error INVALID");
    assert_reply("check cleaner", "error INVALID");
    assert_reply("check write 7", "error INVALID");
    assert_reply("check write 7 -1", "error INVALID");
    assert_reply("check write 7 1 1", "error INVALID");
}

int main(void)
{
    return tests_run(NULL, NULL);
}
