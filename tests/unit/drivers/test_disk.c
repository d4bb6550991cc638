/* Which of several disks is the node's (drivers/disk/disk.c, drivers/disk/disk_content.c): its own
 * one, else a blank one, and never one with data of others. And the order of requests where a disk
 * takes few at a time, and what becomes of reads while it does not answer. The disks are the test's
 * own kind. */
#include <stdlib.h>
#include <string.h>

#include "drivers/disk/disk.h"
#include "drivers/disk/disk_kind.h"
#include "drivers/limits.h"
#include "include/disk/format.h"
#include "tests/unit/support/fake_board.h"
#include "tests/unit/support/test.h"

enum {
    DISKS = 3,
    MIB = 1 << 20,
    DISK_MIB = 64,
    FRONT_BYTES = 2 * MIB,
    END_BYTES = 64 * 1024,
    GIVEN_MAX = 16,
    SUBMITTED_MAX = BLOCK_REQUESTS_MAX - 1 - DISK_FETCHES_MAX,
};

static const struct boot_config boot = {
    .cluster_id = "this cluster", .node_number = 2, .world_memory_bytes = 16 * MIB};

/* A disk has content in front and at its end only. */
static struct fake_disk {
    uint8_t front[FRONT_BYTES], end[END_BYTES];
    uint64_t bytes;
    bool unreadable, written;
    bool is_full; /* it refuses writes behind its front */
} disks[DISKS];
static unsigned disk_count, started;

static struct {
    unsigned slot;
    struct disk_transfer transfer;
} given[GIVEN_MAX]; /* transfers, in their order */
static unsigned given_count, taken_count;
static unsigned last_read;
static unsigned transfers_max;
static bool holds; /* the disk does nothing for now */

/* -- a kind of disks -- */

static enum status start(unsigned n, struct disk_shape *shape)
{
    if (n >= disk_count) {
        return STATUS_NOT_FOUND;
    }
    started = n;
    given_count = taken_count = 0;
    *shape = (struct disk_shape){disks[n].bytes, transfers_max, MACHINE_REQUEST_BYTES_MAX, 0};
    return STATUS_OK;
}

static void stop(void)
{
}

static uint8_t *content(struct fake_disk *disk, uint64_t offset)
{
    if (offset < FRONT_BYTES) {
        return disk->front + offset;
    }
    return offset >= disk->bytes - END_BYTES ? disk->end + (offset - (disk->bytes - END_BYTES))
                                             : NULL;
}

static void put(unsigned slot, const struct disk_transfer *transfer)
{
    assert_true(given_count - taken_count < transfers_max);
    last_read = transfer->command == DISK_READ ? given_count : last_read;
    given[given_count % GIVEN_MAX].slot = slot;
    given[given_count++ % GIVEN_MAX].transfer = *transfer;
}

static enum status take(unsigned *slot, enum status *outcome)
{
    if (taken_count == given_count || holds) {
        return STATUS_EMPTY;
    }
    struct fake_disk *disk = &disks[started];
    const struct disk_transfer *transfer = &given[taken_count % GIVEN_MAX].transfer;
    *slot = given[taken_count++ % GIVEN_MAX].slot;
    *outcome = disk->unreadable ? STATUS_IO_ERROR : STATUS_OK;
    if (disk->is_full && transfer->command == DISK_WRITE && transfer->offset >= FRONT_BYTES) {
        *outcome = STATUS_IO_ERROR;
    }
    disk->written |= transfer->command == DISK_WRITE;
    for (size_t at = 0; transfer->command == DISK_READ && at < transfer->bytes; at += 4096) {
        uint8_t *memory = fake_board_memory(transfer->address + at);
        const uint8_t *from = content(disk, transfer->offset + at);
        memset(memory, 0, 4096);
        if (from != NULL) {
            memcpy(memory, from, 4096);
        }
    }
    return STATUS_OK;
}

static enum status no_disk(unsigned n, struct disk_shape *shape)
{
    (void)n;
    (void)shape;
    return STATUS_NOT_FOUND;
}

const struct disk_kind virtio_blk_kind = {.start = no_disk};
const struct disk_kind virtio_scsi_kind = {.start = no_disk};
const struct disk_kind nvme_kind = {
    .name = "test", .start = start, .stop = stop, .put = put, .take = take};
const struct disk_kind ahci_kind = {.start = no_disk};

/* -- which disk -- */

static int begin(void **state)
{
    (void)state;
    fake_board_reset();
    memset(disks, 0, sizeof disks);
    for (unsigned i = 0; i < DISKS; i++) {
        disks[i].bytes = (uint64_t)DISK_MIB * MIB;
    }
    disk_count = DISKS;
    transfers_max = 4;
    holds = false;
    return 0;
}

static void lay_superblock(struct fake_disk *disk, unsigned block, const char *cluster,
                           unsigned node)
{
    struct disk_superblock superblock = {.magic = DISK_MAGIC, .node_number = node};
    memcpy(superblock.cluster_id, cluster, strlen(cluster));
    memcpy(disk->front + (size_t)block * DISK_BLOCK_BYTES, &superblock, sizeof superblock);
}

static void lay_partition_table(struct fake_disk *disk)
{
    disk->front[510] = 0x55;
    disk->front[511] = 0xaa;
}

static void assert_chosen(unsigned disk)
{
    assert_int_equal(disk_start(&boot), STATUS_OK);
    assert_int_equal(started, disk);
    for (unsigned i = 0; i < DISKS; i++) {
        assert_false(disks[i].written);
    }
}

TEST(test_disk_of_the_node_is_chosen, begin)
{
    lay_superblock(&disks[1], 0, "this cluster", 1);
    lay_superblock(&disks[2], 1, "this cluster", 2); /* its first superblock is torn */
    assert_chosen(2);
}

TEST(test_disk_that_is_blank_is_chosen_before_one_of_another_cluster, begin)
{
    lay_superblock(&disks[0], 0, "another", 2);
    lay_partition_table(&disks[1]);
    assert_chosen(2);
}

TEST(test_disk_that_is_blank_and_too_small_is_not_chosen, begin)
{
    disks[0].bytes = 32 * MIB;
    assert_chosen(1);
}

TEST(test_disk_whose_front_is_damaged_is_the_node_s_by_its_log, begin)
{
    disk_count = 2;
    lay_partition_table(&disks[0]);
    memset(disks[1].front, 0x5a, 4 * DISK_BLOCK_BYTES);
    uint64_t magic = DISK_LOG_MAGIC;
    memcpy(disks[1].front + DISK_LOG_OFFSET, &magic, sizeof magic);
    assert_chosen(1);
}

static void assert_refused(void)
{
    if (setjmp(fake_board_restarted) == 0) {
        assert_int_not_equal(disk_start(&boot), STATUS_OK);
        fail_msg("the node goes on");
    }
    assert_non_null(strstr(fake_board.log, "the disk holds data of others"));
    assert_false(disks[0].written);
}

TEST(test_disk_with_anything_of_others_is_never_taken, begin)
{
    disk_count = 1;
    lay_partition_table(&disks[0]);
    assert_refused();
    begin(NULL);
    disk_count = 1;
    disks[0].front[64 * 1024 + 64] = 1; /* as some file systems do it */
    assert_refused();
    begin(NULL);
    disk_count = 1;
    disks[0].end[END_BYTES - 512] = 1; /* as RAID does it */
    assert_refused();
}

TEST(test_disk_that_cannot_be_read_is_the_node_s_if_it_is_the_only_one, begin)
{
    disks[0].unreadable = true;
    disk_count = 1;
    assert_chosen(0);
    disk_count = 2;
    lay_partition_table(&disks[1]);
    assert_refused();
}

TEST(test_disk_none_is_told, begin)
{
    disk_count = 0;
    assert_int_equal(disk_start(&boot), STATUS_NOT_FOUND);
}

TEST(test_disk_of_many_terabytes_is_used_in_part, begin)
{
    disk_count = 1;
    disks[0].bytes = 20ull << 40;
    assert_chosen(0);
    assert_int_equal(disk_bytes(), DISK_USED_BYTES_PLAIN);
    struct boot_config large = boot;
    large.world_memory_bytes = ABI_WORLD_BYTES_MAX;
    assert_int_equal(disk_start(&large), STATUS_OK);
    assert_int_equal(disk_bytes(), DISK_BYTES_MAX);
    const struct disk_superblock made = {.magic = DISK_MAGIC, .disk_bytes = 200ull << 30};
    memcpy(disks[0].front + DISK_BLOCK_BYTES, &made, sizeof made);
    assert_chosen(0);
    assert_int_equal(disk_bytes(), made.disk_bytes);
}

/* -- order -- */

static unsigned done_count;

static void done(struct block_request *request, enum status status)
{
    assert_int_equal(status, STATUS_OK);
    assert_int_equal(request->offset / 4096, done_count++);
}

static void go_on(void)
{
    holds = false;
}

TEST(test_disk_that_takes_one_at_a_time_gets_them_in_order, begin)
{
    static uint8_t block[4096];
    struct block_request requests[BLOCK_REQUESTS_MAX];
    transfers_max = 1;
    assert_chosen(0);
    done_count = 0;
    holds = true;
    unsigned before = given_count;
    for (unsigned i = 0; i < BLOCK_REQUESTS_MAX; i++) {
        requests[i] = (struct block_request){.operation = BLOCK_WRITE,
                                             .offset = i * 4096ull,
                                             .buffer = block,
                                             .bytes = 4096,
                                             .done = done};
        bool fits = i < SUBMITTED_MAX;
        assert_int_equal(disk_submit(&requests[i]), fits ? STATUS_OK : STATUS_FULL);
    }
    /* The node waits for this one: it is the next. */
    fake_board.halted = go_on;
    assert_int_equal(disk_read(0, block, sizeof block), STATUS_OK);
    assert_int_equal(last_read, before + 1);
    while (disk_poll()) {
    }
    assert_int_equal(done_count, SUBMITTED_MAX);
}

static char order[BLOCK_REQUESTS_MAX + 1];

static void note_order(struct block_request *request, enum status status)
{
    assert_int_equal(status, STATUS_OK);
    order[done_count++] = request->operation == BLOCK_READ ? 'r' : 'w';
}

/* Submits reads until they are refused, and then 64 writes. */
static void assert_order(unsigned depth, const char *begins)
{
    static uint8_t block[4096];
    struct block_request requests[DISK_READS_MAX + 1 + 64];
    transfers_max = depth;
    assert_chosen(0);
    done_count = 0;
    disks[0].front[8192] = (uint8_t)depth;
    for (unsigned i = 0; i < sizeof requests / sizeof *requests; i++) {
        requests[i] =
            (struct block_request){.operation = i <= DISK_READS_MAX ? BLOCK_READ : BLOCK_WRITE,
                                   .offset = 8192,
                                   .buffer = block,
                                   .bytes = sizeof block,
                                   .done = note_order};
        assert_int_equal(disk_submit(&requests[i]), i == DISK_READS_MAX ? STATUS_FULL : STATUS_OK);
    }
    assert_false(disk_poll());
    assert_int_equal(done_count, DISK_READS_MAX + 64);
    assert_memory_equal(order, begins, strlen(begins));
    assert_int_equal(block[0], depth);
    assert_int_equal(disk_submit(&requests[0]), STATUS_OK);
    assert_false(disk_poll());
    requests[0].offset = disks[0].bytes;
    assert_int_equal(disk_submit(&requests[0]), STATUS_INVALID);
}

TEST(test_disk_writes_pass_reads_without_starving_them, begin)
{
    assert_order(1, "rwwwwrwwwwr");
    begin(state);
    assert_order(4, "rrwwwwwwrwwwwr");
}

/* -- a disk that does not answer -- */

static enum status fetch(unsigned block, uint8_t *first)
{
    static uint8_t buffer[4096];
    enum status status = disk_fetch(block * 4096ull, buffer, sizeof buffer);
    *first = buffer[0];
    return status;
}

static void begin_silence(void)
{
    assert_chosen(0);
    for (unsigned block = 0; block < 16; block++) {
        disks[0].front[block * 4096] = (uint8_t)(100 + block);
    }
    holds = true;
}

TEST(test_disk_that_is_silent_keeps_a_fetch_for_milliseconds_only, begin)
{
    uint8_t first;
    begin_silence();
    uint64_t began_ns = fake_board.now_ns;
    assert_int_equal(fetch(5, &first), STATUS_BUSY);
    assert_true(fake_board.now_ns - began_ns < 2 * DISK_FETCH_WAIT_US * 1000ull + 1000000);
    unsigned before = given_count;
    assert_int_equal(fetch(5, &first), STATUS_BUSY);
    assert_int_equal(given_count, before); /* it is asked once */
    holds = false;
    assert_int_equal(fetch(5, &first), STATUS_OK);
    assert_int_equal(first, 105);
    assert_int_equal(given_count, before);
}

TEST(test_disk_fetch_never_gives_what_was_overwritten, begin)
{
    static uint8_t block[4096] = {7};
    uint8_t first;
    begin_silence();
    assert_int_equal(fetch(5, &first), STATUS_BUSY);
    struct block_request request = {.operation = BLOCK_WRITE,
                                    .offset = 5 * 4096,
                                    .buffer = block,
                                    .bytes = sizeof block,
                                    .done = done};
    done_count = 5;
    assert_int_equal(disk_submit(&request), STATUS_OK);
    holds = false;
    while (disk_poll()) {
    }
    disks[0].front[5 * 4096] = 7; /* these disks only remember that they were written */
    assert_int_equal(fetch(5, &first), STATUS_OK);
    assert_int_equal(first, 7);
}

TEST(test_disk_has_room_for_others_when_who_fetched_does_not_come_back, begin)
{
    uint8_t first;
    begin_silence();
    for (unsigned i = 0; i < DISK_FETCHES_MAX; i++) {
        assert_int_equal(fetch(i, &first), STATUS_BUSY);
    }
    holds = false;
    while (disk_poll()) {
    }
    assert_int_equal(fetch(9, &first), STATUS_BUSY);
    fake_board.now_ns += DISK_FETCHED_MS * 1000000ull;
    assert_int_equal(fetch(9, &first), STATUS_OK);
    assert_int_equal(first, 109);
}

TEST(test_disk_retry_succeeds_only_when_the_refused_write_does, begin)
{
    static const uint8_t block[DISK_BLOCK_BYTES];
    disk_count = 1;
    assert_int_equal(disk_start(&boot), STATUS_OK);
    assert_int_equal(disk_retry(), STATUS_EMPTY);
    disks[0].is_full = true;
    assert_int_equal(disk_write(FRONT_BYTES, block, sizeof block), STATUS_IO_ERROR);
    assert_int_equal(disk_write(0, block, sizeof block), STATUS_OK);
    assert_int_equal(disk_retry(), STATUS_IO_ERROR);
    disks[0].is_full = false;
    assert_int_equal(disk_retry(), STATUS_OK);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
