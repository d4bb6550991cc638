/* VERIFY: drivers/disk/virtio_scsi.c handles each answer of a disk, including those that QEMU never
 * gives. The controller is tests/unit/support/fake_virtio.h. */
#include <string.h>

/* NOLINTBEGIN(bugprone-suspicious-include): metal code is in no host library */
#include "drivers/virtio.c"

#include "drivers/disk/virtio_scsi.c"
/* NOLINTEND(bugprone-suspicious-include) */
#include "tests/unit/support/fake_virtio.h"
#include "tests/unit/support/test.h"

enum { TARGET = 2, LUN = 5, SLOT = 7 };

#define SENSE(key, asc)                                           \
    {                                                             \
        .status = 2, .sense = { 0x70, [2] = (key), [12] = (asc) } \
    }

static uint64_t disk_last_sector;
static uint32_t disk_sector_bytes, disk_transfer_sectors;
static struct disk_shape shape;

static void answer_query(void)
{
    const struct request *request = &commands[0].request;
    commands[0].response.response = request->lun[1] == TARGET ? RESPONSE_OK : RESPONSE_BAD_TARGET;
    if (request->cdb[0] == REPORT_LUNS) {
        write_big_endian(reply, 4, UINT32_MAX); /* more than fit */
        reply[17] = LUN;
    } else if (request->cdb[0] == INQUIRY) {
        reply[0] = request->lun[3] == LUN ? TYPE_DISK : 0x7f;
        reply[1] = request->cdb[2];
        write_big_endian(reply + 8, 4, disk_transfer_sectors);
    } else if (request->cdb[0] == SERVICE_ACTION_IN_16) {
        write_big_endian(reply, 8, disk_last_sector);
        write_big_endian(reply + 8, 4, disk_sector_bytes);
    }
    fake_virtio_finish(0, 0);
    fake_virtio.taken = queue.available.index;
}

static int begin(void **state)
{
    (void)state;
    is_scanned = is_running = false;
    unit_count = 0;
    fake_virtio_reset(1u | 1u << 28); /* version 1, indirect */
    fake_virtio.config[CONFIG_SENSE_SIZE] = SENSE_BYTES;
    fake_virtio.config[CONFIG_CDB_SIZE] = CDB_BYTES;
    fake_virtio.config[CONFIG_MAX_TARGET] = TARGET;
    fake_virtio.halted = answer_query;
    disk_last_sector = (1ull << 33) - 1;
    disk_sector_bytes = 512;
    disk_transfer_sectors = 0;
    assert_int_equal(virtio_scsi_kind.start(0, &shape), STATUS_OK);
    return 0;
}

/* The disk gives `response` so many times, and then succeeds. */
static enum status transfer(enum disk_command command, struct response response, unsigned times)
{
    const struct disk_transfer block = {command, 1ull << 41, 0, command == DISK_FLUSH ? 0 : 4096};
    unsigned slot = 0, attempts = 0;
    enum status outcome = STATUS_EMPTY;
    virtio_scsi_kind.put(SLOT, &block);
    do {
        uint16_t entry;
        struct virtio_descriptor table;
        assert_true(fake_virtio_take(&entry, &table));
        commands[entry].response = attempts++ < times ? response : (struct response){0};
        fake_virtio_finish(entry, 0);
    } while (virtio_scsi_kind.take(&slot, &outcome) == STATUS_EMPTY);
    assert_int_equal(slot, SLOT);
    return outcome;
}

TEST(test_scsi_sector_numbers_have_64_bits, begin)
{
    static const uint8_t cdb[16] = {0x8a, [5] = 1, [13] = 8};
    assert_int_equal(shape.bytes, 1ull << 42);
    assert_int_equal(transfer(DISK_WRITE, (struct response){0}, 0), STATUS_OK);
    assert_memory_equal(commands[SLOT].request.cdb, cdb, sizeof cdb);
}

TEST(test_scsi_limits_of_controller_and_disk_are_honoured, begin)
{
    fake_virtio.config[CONFIG_MAX_SECTORS] = 33;
    fake_virtio.config[CONFIG_CMD_PER_LUN] = 3;
    assert_int_equal(virtio_scsi_kind.start(0, &shape), STATUS_OK);
    assert_int_equal(shape.transfer_bytes_max, 16384);
    assert_int_equal(shape.transfers_max, 3);
    disk_transfer_sectors = 16;
    assert_int_equal(virtio_scsi_kind.start(0, &shape), STATUS_OK);
    assert_int_equal(shape.transfer_bytes_max, 8192);
}

TEST(test_scsi_unusable_disks_are_refused, begin)
{
    disk_transfer_sectors = 7;
    assert_int_equal(virtio_scsi_kind.start(0, &shape), STATUS_UNSUPPORTED);
    disk_last_sector = UINT64_MAX;
    assert_int_equal(virtio_scsi_kind.start(0, &shape), STATUS_INVALID);
    disk_sector_bytes = 0;
    assert_int_equal(virtio_scsi_kind.start(0, &shape), STATUS_UNSUPPORTED);
    fake_virtio.halted = NULL;
    assert_int_equal(virtio_scsi_kind.start(0, &shape), STATUS_IO_ERROR);
    assert_int_equal(fake_virtio.common.status, 0);
    assert_int_equal(virtio_scsi_kind.start(1, &shape), STATUS_NOT_FOUND);
}

TEST(test_scsi_transient_errors_are_retried_within_a_bound, begin)
{
    static const struct response errors[] = {
        SENSE(6, 0x2a), SENSE(0xb, 0), {.status = 2, .sense = {0x72, 6, 0x3f}}};
    for (unsigned i = 0; i < sizeof errors / sizeof errors[0]; i++) {
        assert_int_equal(transfer(DISK_WRITE, errors[i], SCSI_RETRIES_MAX), STATUS_OK);
        assert_int_equal(transfer(DISK_WRITE, errors[i], SCSI_RETRIES_MAX + 1), STATUS_IO_ERROR);
    }
}

TEST(test_scsi_other_errors_fail_at_once, begin)
{
    static const struct response errors[] = {SENSE(3, 0x11),   {.residual = 512},  {.status = 2},
                                             {.status = 0x18}, {.response = 0xff}, SENSE(7, 0x27)};
    for (unsigned i = 0; i < sizeof errors / sizeof errors[0]; i++) {
        assert_int_equal(transfer(DISK_READ, errors[i], 1), STATUS_IO_ERROR);
    }
    assert_non_null(strstr(fake_virtio.log, "sense 3/11/00"));
}

TEST(test_scsi_flush_is_retried_only_if_it_did_not_run, begin)
{
    assert_int_equal(transfer(DISK_FLUSH, (struct response)SENSE(6, 0x2a), 1), STATUS_OK);
    assert_int_equal(transfer(DISK_FLUSH, (struct response)SENSE(0xb, 0), 1), STATUS_IO_ERROR);
}

static void expect_restart(const struct response *response)
{
    if (setjmp(fake_virtio_restarted) == 0) {
        transfer(DISK_FLUSH, *response, 1);
        fail();
    }
}

TEST(test_scsi_reset_or_removed_disk_restarts_the_node, begin)
{
    static const struct response errors[] = {
        SENSE(6, 0x29),  SENSE(6, 0x28),  SENSE(5, 0x25),
        {.response = 3}, {.response = 4}, {.status = 2, .sense = {0x71, 0, 0xb}}};
    for (unsigned i = 0; i < sizeof errors / sizeof errors[0]; i++) {
        expect_restart(&errors[i]);
        begin(state);
    }
    fake_virtio_ask_for_reset();
    expect_restart(&(struct response){0});
}

TEST(test_scsi_events_restart_the_node_if_they_may_concern_its_disk, begin)
{
    static const struct event ours[] = {{.type = 1, .lun = {1, TARGET, 0, LUN}},
                                        {.type = 1u << 31}};
    for (unsigned i = 0; i < sizeof ours / sizeof ours[0]; i++) {
        events[0] = (struct event){.type = 1, .lun = {1, TARGET, 0, LUN + 1}};
        event_queue.used.index++;
        assert_int_equal(transfer(DISK_FLUSH, (struct response){0}, 0), STATUS_OK);
        events[0] = ours[i];
        event_queue.used.index++;
        expect_restart(&(struct response){0});
        begin(state);
    }
}

TEST(test_scsi_busy_disk_is_retried_after_growing_delays, begin)
{
    static const struct response busy[] = {{.status = 8}, {.status = 0x28}, {.response = 5}};
    struct virtio_descriptor table;
    enum status outcome = STATUS_OK;
    uint16_t entry;
    unsigned slot;
    virtio_scsi_kind.put(SLOT, &(struct disk_transfer){.command = DISK_FLUSH});
    for (unsigned retry = 0; retry <= SCSI_BUSY_RETRIES_MAX; retry++) {
        assert_true(fake_virtio_take(&entry, &table));
        commands[entry].response = busy[retry % 3];
        fake_virtio_finish(entry, 0);
        for (unsigned half = 0; half <= 2 && retry < SCSI_BUSY_RETRIES_MAX; half++) {
            assert_false(fake_virtio_take(&entry, &table));
            assert_int_equal(virtio_scsi_kind.take(&slot, &outcome), STATUS_EMPTY);
            fake_virtio.now_ns += SCSI_BUSY_DELAY_MS * 500000ull << retry;
        }
    }
    assert_int_equal(virtio_scsi_kind.take(&slot, &outcome), STATUS_OK);
    assert_int_equal(outcome, STATUS_IO_ERROR);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
