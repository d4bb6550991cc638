/* VERIFY: the disk's driver (drivers/disk/virtio_blk.c) does what the specification says when the
 * disk fails. The disk is tests/unit/support/fake_virtio.h. */
#include <stdlib.h>
#include <string.h>

#include "drivers/disk/disk.h"

/* NOLINTBEGIN(bugprone-suspicious-include): metal code is in no host library */
#include "drivers/virtio.c"

#include "drivers/disk/virtio_blk.c"
/* NOLINTEND(bugprone-suspicious-include) */
#include "tests/unit/support/fake_virtio.h"
#include "tests/unit/support/test.h"

enum { DISK_SECTORS = 2048 };

#define OFFERED (1u | 1u << 9 | 1u << 28) /* version 1 (of the upper half), flush, indirect */

/* The kinds that are not here. */
static enum status no_disk(unsigned n, struct disk_shape *shape)
{
    (void)n;
    (void)shape;
    return STATUS_NOT_FOUND;
}

const struct disk_kind nvme_kind = {.start = no_disk};
const struct disk_kind virtio_scsi_kind = {.start = no_disk};
const struct disk_kind ahci_kind = {.start = no_disk};

static unsigned done_count, segment_bytes_max;
static enum status done_status;
static uint8_t block[MACHINE_BLOCK_BYTES];

static void done(struct block_request *request, enum status status)
{
    (void)request;
    done_count++;
    done_status = status;
}

static struct block_request a_write(uint64_t offset)
{
    return (struct block_request){.operation = BLOCK_WRITE,
                                  .offset = offset,
                                  .buffer = block,
                                  .bytes = sizeof block,
                                  .done = done};
}

/* The disk does what it was asked next, and says so. */
static void disk_finishes_next(uint8_t with_status)
{
    uint16_t entry;
    struct virtio_descriptor table;
    assert_true(fake_virtio_take(&entry, &table));
    assert_int_equal(table.flags, VIRTIO_DESCRIPTOR_INDIRECT);
    /* NOLINTNEXTLINE(performance-no-int-to-ptr): a device is told addresses as numbers */
    const struct virtio_descriptor *parts = (const struct virtio_descriptor *)table.address;
    /* NOLINTNEXTLINE(performance-no-int-to-ptr): as above */
    *(uint8_t *)parts[table.bytes / sizeof *parts - 1].address = with_status;
    segment_bytes_max = parts[1].bytes > segment_bytes_max ? parts[1].bytes : segment_bytes_max;
    fake_virtio_finish(entry, 1);
}

static void disk_finishes_well(void)
{
    disk_finishes_next(0);
}

static enum status start_with(uint32_t features, uint32_t size_max)
{
    static const struct boot_config boot;
    done_count = 0;
    fake_virtio_reset(features);
    uint64_t sectors = DISK_SECTORS;
    memcpy(fake_virtio.config, &sectors, sizeof sectors);
    memcpy(fake_virtio.config + 8, &size_max, sizeof size_max);
    fake_virtio.halted = disk_finishes_well;
    return disk_start(&boot);
}

/* A started driver with a disk of 1 MiB. */
static int begin(void **state)
{
    (void)state;
    assert_int_equal(start_with(OFFERED, 0), STATUS_OK);
    assert_int_equal(disk_bytes(), DISK_SECTORS * 512);
    fake_virtio.halted = NULL;
    return 0;
}

TEST(test_virtio_blk_tells_each_request_what_the_disk_said, begin)
{
    struct block_request first = a_write(0);
    struct block_request second = a_write(4096);
    assert_int_equal(disk_submit(&first), STATUS_OK);
    assert_int_equal(disk_submit(&second), STATUS_OK);
    disk_finishes_next(0);
    disk_poll();
    assert_int_equal(done_count, 1);
    assert_int_equal(done_status, STATUS_OK);
    disk_finishes_next(1);
    disk_poll();
    assert_int_equal(done_count, 2);
    assert_int_equal(done_status, STATUS_IO_ERROR);
}

/* The disk still has the buffer of such a read, so there is none for another until it answers. */
TEST(test_virtio_blk_read_without_an_answer_holds_up_others_no_longer, begin)
{
    uint64_t before_ns = fake_virtio.now_ns;
    assert_int_equal(disk_read(0, block, sizeof block), STATUS_IO_ERROR);
    assert_true(fake_virtio.now_ns - before_ns >= BLOCK_SYNC_DEADLINE_MS * 1000000ull);
    before_ns = fake_virtio.now_ns;
    assert_int_equal(disk_read(0, block, sizeof block), STATUS_IO_ERROR);
    assert_int_equal(fake_virtio.now_ns, before_ns);
    disk_finishes_next(0);
    fake_virtio.halted = disk_finishes_well;
    assert_int_equal(disk_read(0, block, sizeof block), STATUS_OK);
}

TEST(test_virtio_blk_that_asks_for_a_reset_restarts_the_node, begin)
{
    static struct block_request request; /* the driver keeps it */
    request = a_write(0);
    assert_int_equal(disk_submit(&request), STATUS_OK);
    disk_poll();
    disk_finishes_next(0); /* it says so, but does it hold it? */
    fake_virtio_ask_for_reset();
    if (setjmp(fake_virtio_restarted) == 0) {
        disk_poll();
        fail_msg("the node goes on");
    }
    assert_non_null(strstr(fake_virtio.log, "the disk asks for a reset"));
    assert_int_equal(done_count, 0);
}

TEST(test_virtio_blk_that_asks_for_a_reset_during_a_read_restarts_the_node, begin)
{
    fake_virtio.halted = fake_virtio_ask_for_reset;
    if (setjmp(fake_virtio_restarted) == 0) {
        assert_int_not_equal(disk_read(0, block, sizeof block), STATUS_OK);
        fail_msg("the node goes on");
    }
}

static bool reset_before_done;

static void note_reset(struct block_request *request, enum status status)
{
    done(request, status);
    reset_before_done = fake_virtio.common.status == 0;
}

/* VIRTIO 1.0, 3.3.1: the device may use what it was given until it is reset. */
TEST(test_virtio_blk_that_breaks_the_rules_is_reset_before_buffers_go_back, begin)
{
    static struct block_request request; /* the driver keeps it */
    request = a_write(0);
    request.done = note_reset;
    assert_int_equal(disk_submit(&request), STATUS_OK);
    fake_virtio_finish(VIRTQUEUE_ENTRIES_MAX - 1, 1); /* which it was never given */
    disk_poll();
    assert_int_equal(done_status, STATUS_IO_ERROR);
    assert_true(reset_before_done);
    assert_int_equal(disk_submit(&request), STATUS_IO_ERROR);
}

TEST(test_virtio_blk_segments_stay_within_size_max)
{
    enum { LIMITED = OFFERED | 2, WHOLE = MACHINE_REQUEST_BYTES_MAX };
    static uint8_t data[WHOLE];
    static const struct {
        uint32_t features, size_max, segment_bytes;
    } cases[] = {{LIMITED, 4096, 4096},
                 {LIMITED, 65535, 61440},
                 {LIMITED, 0, WHOLE},
                 {LIMITED, UINT32_MAX, WHOLE},
                 {OFFERED, 4096, WHOLE}};
    for (unsigned at = 0; at < sizeof cases / sizeof *cases; at++) {
        assert_int_equal(start_with(cases[at].features, cases[at].size_max), STATUS_OK);
        segment_bytes_max = 0;
        assert_int_equal(disk_read(0, data, sizeof data), STATUS_OK);
        assert_int_equal(segment_bytes_max, cases[at].segment_bytes);
    }
    assert_int_equal(start_with(LIMITED, 512), STATUS_UNSUPPORTED);
    assert_non_null(strstr(fake_virtio.log, "size_max"));
}

TEST(test_virtio_blk_discard_is_split_and_may_fail, begin)
{
    struct block_request request = {
        .operation = BLOCK_DISCARD, .offset = 4096, .bytes = 800 << 10, .done = done};
    assert_int_equal(disk_submit(&request), STATUS_INVALID);

    static const struct boot_config boot;
    const uint32_t sectors = DISK_SECTORS, sectors_max = 601;
    fake_virtio_reset(OFFERED | 1u << 13);
    memcpy(fake_virtio.config, &sectors, sizeof sectors);
    memcpy(fake_virtio.config + 36, &sectors_max, sizeof sectors_max);
    fake_virtio.halted = disk_finishes_well;
    assert_int_equal(disk_start(&boot), STATUS_OK);
    assert_int_equal(disk_submit(&request), STATUS_OK);
    for (uint8_t part = 0; part < 2; part++) {
        assert_int_equal(tables[0].header.type, 11);
        assert_int_equal(tables[0].range.sector, 8 + part * 600);
        assert_int_equal(tables[0].range.sectors, 600);
        disk_finishes_next(part);
        disk_poll();
    }
    assert_int_equal(done_count, 1);
    assert_int_equal(done_status, STATUS_IO_ERROR);
    assert_int_equal(disk_retry(), STATUS_EMPTY);
    request.bytes = 1 << 20;
    assert_int_equal(disk_submit(&request), STATUS_INVALID);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
