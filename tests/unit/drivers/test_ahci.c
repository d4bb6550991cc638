/* VERIFY: the driver of SATA disks (drivers/disk/ahci.c) gives the disk one command after the
 * other, and tells what became of each. The test is the controller, with a disk of 1 MiB at its
 * second port. */
#include <stdlib.h>
#include <string.h>

#include "drivers/disk/disk.h"

#include "drivers/disk/ahci.c"         /* NOLINT(bugprone-suspicious-include): in no host library */
#include "drivers/disk/ahci_handoff.c" /* NOLINT(bugprone-suspicious-include): likewise */
#include "tests/unit/support/fake_board.h"
#include "tests/unit/support/test.h"

enum {
    DISK_BYTES = 1 << 20,
    PORT = PORT_FIRST + PORT_BYTES,
    OTHER_PORT = PORT_FIRST,
    SIGNATURE_CD = (int)0xeb140101,
};

static enum status no_disk(unsigned n, struct disk_shape *shape)
{
    (void)n;
    (void)shape;
    return STATUS_NOT_FOUND;
}

const struct disk_kind virtio_blk_kind = {.start = no_disk};
const struct disk_kind virtio_scsi_kind = {.start = no_disk};
const struct disk_kind nvme_kind = {.start = no_disk};

/* -- the controller -- */

static struct controller {
    uint8_t disk[DISK_BYTES];
    unsigned sector;        /* its bytes */
    uint16_t commands;      /* what Identify tells of them */
    uint16_t smart_verdict; /* 0: the command fails */
    unsigned flushes;
    uint8_t last_command;
    bool silent, fails; /* it does not answer; its next command fails */
} controller;

static uint32_t *port_register(unsigned offset)
{
    return &fake_board.registers[(PORT + offset) / 4];
}

static void tell_identity(uint16_t *words)
{
    uint64_t sectors = DISK_BYTES / controller.sector;
    uint32_t sector_words = controller.sector / 2;
    memset(words, 0, 512);
    words[10] = 'S' << 8 | 'N';
    words[85] = 1;
    words[83] = controller.commands;
    memcpy(words + 100, &sectors, sizeof sectors);
    words[106] = controller.sector != 512 ? 1 << 14 | 1 << 12 : 0;
    memcpy(words + 117, &sector_words, sizeof sector_words);
}

static void do_command(void)
{
    uint64_t list = *port_register(PORT_COMMANDS) | (uint64_t)*port_register(PORT_COMMANDS + 4)
                                                        << 32;
    const struct command_header *header = fake_board_memory(list);
    const struct command_table *asked = fake_board_memory(header->table);
    const uint8_t *frame = asked->frame;
    uint64_t sector = frame[4] | (uint64_t)frame[5] << 8 | (uint64_t)frame[6] << 16;
    size_t bytes = asked->piece.last_byte + 1ull;
    controller.last_command = frame[2];
    if (frame[2] == 0xb0) {
        assert_memory_equal(frame + 3, "\xda\x00\x4f\xc2", 4);
        memcpy(received + 0x45, &controller.smart_verdict, 2);
        *port_register(PORT_INTERRUPTS) |= controller.smart_verdict == 0 ? INTERRUPT_TASK_ERROR : 0;
        return;
    }
    assert_true(frame[2] == ATA_FLUSH || frame[2] == ATA_STANDBY_IMMEDIATE || header->pieces == 1);
    uint8_t *memory = fake_board_memory(asked->piece.address);
    switch (frame[2]) {
    case ATA_IDENTIFY:
        tell_identity((uint16_t *)memory);
        return;
    case ATA_WRITE:
        assert_true(header->flags & COMMAND_WRITE);
        assert_int_equal(frame[12] | frame[13] << 8, bytes / controller.sector);
        memcpy(controller.disk + sector * controller.sector, memory, bytes);
        break;
    case ATA_READ:
        memcpy(memory, controller.disk + sector * controller.sector, bytes);
        break;
    default:
        controller.flushes += frame[2] == ATA_FLUSH;
    }
}

static void answer(void)
{
    uint64_t place = *port_register(PORT_RECEIVED) | (uint64_t)*port_register(PORT_RECEIVED + 4)
                                                         << 32;
    ((uint8_t *)fake_board_memory(place))[RECEIVED_ANSWER] = 0x34;
    *port_register(PORT_INTERRUPTS) |= INTERRUPT_ANSWER;
    if (controller.fails) {
        *port_register(PORT_INTERRUPTS) |= INTERRUPT_TASK_ERROR; /* the command stays issued */
    } else {
        *port_register(PORT_ISSUED) = 0;
    }
    fake_board_interrupt();
}

/* Nothing is to be done: the link goes to sleep, if it may. That interrupts as a removal does. */
static void pause_of_the_disk(void)
{
    bool link_may_sleep = (*port_register(PORT_STATUS_CONTROL) >> 8 & 3) != 3;
    bool is_sent_to_sleep = (*port_register(PORT_CONTROL) >> 26 & 1) != 0;
    if (link_may_sleep || is_sent_to_sleep || *port_register(PORT_DEVICE_SLEEP) != 0) {
        *port_register(PORT_INTERRUPTS) |= INTERRUPT_LINK_CHANGED;
        fake_board_interrupt();
    }
}

static void written(unsigned offset, uint32_t before)
{
    uint32_t value = fake_board.registers[offset / 4];
    switch (offset) {
    case PORT + PORT_INTERRUPTS:
        fake_board.registers[offset / 4] = before & ~value;
        break;
    case PORT + PORT_CONTROL:
    case OTHER_PORT + PORT_CONTROL:
        /* What runs is told in bits of its own. */
        value &= ~(uint32_t)(PORT_CONTROL_RUNS | PORT_CONTROL_RECEIVES);
        value |= (value & PORT_CONTROL_START) != 0 ? PORT_CONTROL_RUNS : 0;
        value |= (value & PORT_CONTROL_RECEIVE) != 0 ? PORT_CONTROL_RECEIVES : 0;
        fake_board.registers[offset / 4] = value;
        if ((value & PORT_CONTROL_START) == 0) {
            fake_board.registers[(offset - PORT_CONTROL + PORT_ISSUED) / 4] = 0;
        }
        break;
    case PORT + PORT_ISSUED:
        assert_int_equal(before, 0); /* one at a time */
        assert_true(*port_register(PORT_CONTROL) & PORT_CONTROL_RUNS);
        if (!controller.silent) {
            if (!controller.fails) {
                do_command();
            }
            answer();
        }
        break;
    default:
        break;
    }
}

/* -- tests -- */

static unsigned done_count;
static enum status done_status;
static uint8_t buffer[MACHINE_REQUEST_BYTES_MAX];

static void done(struct block_request *request, enum status status)
{
    (void)request;
    done_count++;
    done_status = status;
}

static enum status begin_with(unsigned sector, uint16_t commands_told)
{
    static const struct boot_config boot;
    fake_board_reset();
    memset(&controller, 0, sizeof controller);
    controller.sector = sector;
    controller.commands = commands_told;
    fake_board.kind = 0x010601;
    fake_board.registers[REGISTER_CAPABILITIES / 4] = CAPABILITIES_64_BIT;
    fake_board.registers[REGISTER_PORTS / 4] = 7; /* nothing is at the third */
    fake_board.registers[(OTHER_PORT + PORT_STATUS) / 4] = PORT_STATUS_LINK;
    fake_board.registers[(OTHER_PORT + PORT_SIGNATURE) / 4] = (uint32_t)SIGNATURE_CD;
    *port_register(PORT_STATUS) = PORT_STATUS_LINK;
    *port_register(PORT_SIGNATURE) = SIGNATURE_DISK;
    /* Firmware has left it so that the link sleeps whenever it can. */
    *port_register(PORT_CONTROL) = 3u << 26;
    *port_register(PORT_DEVICE_SLEEP) = 1;
    *port_register(PORT_BYTES + PORT_CONTROL) = PORT_CONTROL_START | PORT_CONTROL_RECEIVE;
    fake_board.write = written;
    done_count = 0;
    done_status = STATUS_OK;
    return disk_start(&boot);
}

static int begin(void **state)
{
    (void)state;
    assert_int_equal(begin_with(512, IDENTITY_48_BIT_AND_FLUSH), STATUS_OK);
    assert_int_equal(disk_bytes(), DISK_BYTES);
    assert_null(strstr(fake_board.log, "not used")); /* nobody is warned of a drive for discs */
    return 0;
}

static struct block_request a_write(uint64_t offset, size_t bytes)
{
    return (struct block_request){
        .operation = BLOCK_WRITE, .offset = offset, .buffer = buffer, .bytes = bytes, .done = done};
}

static void assert_moves_whole_requests(void)
{
    static uint8_t back[MACHINE_REQUEST_BYTES_MAX];
    for (size_t i = 0; i < sizeof buffer; i++) {
        buffer[i] = (uint8_t)(i / 512 + i);
    }
    struct block_request request = a_write(8192, sizeof buffer);
    assert_int_equal(disk_submit(&request), STATUS_OK);
    disk_poll();
    assert_int_equal(done_count, 1);
    assert_int_equal(done_status, STATUS_OK);
    assert_memory_equal(controller.disk + 8192, buffer, sizeof buffer);
    assert_int_equal(disk_read(8192, back, sizeof back), STATUS_OK);
    assert_memory_equal(back, buffer, sizeof back);
}

TEST(test_ahci_moves_whole_requests_with_small_and_large_sectors, begin)
{
    assert_moves_whole_requests();
    assert_int_equal(begin_with(4096, IDENTITY_48_BIT_AND_FLUSH), STATUS_OK);
    assert_moves_whole_requests();
}

TEST(test_ahci_gives_the_disk_one_command_at_a_time, begin)
{
    struct block_request requests[5];
    for (unsigned i = 0; i < 5; i++) {
        requests[i] = a_write(i * 4096ull, 4096);
        assert_int_equal(disk_submit(&requests[i]), STATUS_OK);
    }
    for (unsigned polls = 0; done_count < 5; polls++) {
        assert_true(polls < 10);
        disk_poll();
    }
}

TEST(test_ahci_durable_write_ends_with_a_flush, begin)
{
    assert_int_equal(disk_write(0, buffer, 4096), STATUS_OK);
    assert_int_equal(controller.flushes, 1);
}

TEST(test_ahci_disk_without_a_flush_is_refused, begin)
{
    assert_int_equal(begin_with(512, 1 << 10), STATUS_UNSUPPORTED);
    assert_non_null(strstr(fake_board.log, "no command to flush"));
}

TEST(test_ahci_failure_is_that_request_s_alone, begin)
{
    controller.fails = true;
    struct block_request request = a_write(0, 4096);
    assert_int_equal(disk_submit(&request), STATUS_OK);
    disk_poll();
    assert_int_equal(done_count, 1);
    assert_int_equal(done_status, STATUS_IO_ERROR);
    controller.fails = false;
    assert_int_equal(disk_read(0, buffer, 4096), STATUS_OK);
}

TEST(test_ahci_disk_that_stays_busy_behind_a_failure_restarts_the_node, begin)
{
    static struct block_request request; /* the driver keeps it */
    request = a_write(0, 4096);
    controller.fails = true;
    *port_register(PORT_TASK) = 0x80;
    assert_int_equal(disk_submit(&request), STATUS_OK);
    if (setjmp(fake_board_restarted) == 0) {
        disk_poll();
        fail_msg("the node goes on");
    }
    assert_non_null(strstr(fake_board.log, "the disk asks for a reset"));
    assert_int_equal(done_count, 0);
}

TEST(test_ahci_disk_that_was_pulled_is_given_up, begin)
{
    struct block_request requests[] = {a_write(0, 4096), a_write(4096, 4096)};
    controller.silent = true;
    assert_int_equal(disk_submit(&requests[0]), STATUS_OK);
    assert_int_equal(disk_submit(&requests[1]), STATUS_OK);
    *port_register(PORT_STATUS) = 0;
    *port_register(PORT_INTERRUPTS) |= INTERRUPT_LINK_CHANGED;
    fake_board_interrupt();
    disk_poll();
    assert_int_equal(done_count, 2);
    assert_int_equal(done_status, STATUS_IO_ERROR);
    assert_false(fake_board.enabled);
}

TEST(test_ahci_node_goes_on_when_the_disk_has_a_pause, begin)
{
    assert_int_equal(disk_write(0, buffer, 4096), STATUS_OK);
    if (setjmp(fake_board_restarted) != 0) {
        fail_msg("the node restarts");
    }
    pause_of_the_disk();
    disk_poll();
    assert_int_equal(disk_write(0, buffer, 4096), STATUS_OK);
}

TEST(test_ahci_unused_port_is_stopped, begin)
{
    assert_false(*port_register(PORT_BYTES + PORT_CONTROL) &
                 (PORT_CONTROL_START | PORT_CONTROL_RECEIVE));
}

TEST(test_ahci_shutdown_follows_pending_writes_and_a_flush, begin)
{
    static struct block_request request; /* the driver keeps it */
    request = a_write(0, 4096);
    assert_int_equal(disk_submit(&request), STATUS_OK);
    disk_shut_down();
    assert_int_equal(controller.flushes, 1);
    assert_int_equal(controller.last_command, 0xe0);
}

TEST(test_ahci_lost_command_restarts_the_node_but_a_pause_does_not, begin)
{
    static struct block_request request;
    static volatile unsigned seconds;
    request = a_write(0, 4096);
    controller.silent = true;
    assert_int_equal(disk_submit(&request), STATUS_OK);
    fake_board.now_ns += 3600 * 1000000000ull;
    if (setjmp(fake_board_restarted) == 0) {
        for (seconds = 0; seconds < 100; seconds++) {
            disk_poll();
            fake_board.now_ns += 1000000000;
        }
    }
    assert_int_equal(seconds, DISK_COMMAND_TIMEOUT_S);
    assert_non_null(strstr(fake_board.log, "a disk command timed out"));
    assert_int_equal(done_count, 0);
}

TEST(test_ahci_reports_smart_and_works_without_it, begin)
{
    static const uint16_t verdicts[] = {
        [DISK_HEALTH_GOOD] = 0xc24f, [DISK_HEALTH_FAILING] = 0x2cf4};
    for (unsigned health = DISK_HEALTH_UNKNOWN; health <= DISK_HEALTH_FAILING; health++) {
        struct disk_info disk;
        controller.smart_verdict = verdicts[health];
        assert_int_equal(disk_list(&disk, 1), 1);
        assert_int_equal(disk.health, health);
        assert_int_equal(disk.holds, DISK_HOLDS_NOTHING);
        assert_string_equal(disk.serial, "SN");
        assert_null(strstr(fake_board.log, "failed"));
    }
}

TEST(test_ahci_handoff_waits_once_for_busy_firmware, begin)
{
    fake_board.registers[0x24 / 4] = 1;
    fake_board.registers[0x28 / 4] = 0x10;
    const uint64_t before_ns = fake_board.now_ns;
    ahci_handoff(function);
    ahci_handoff(function);
    assert_in_range(fake_board.now_ns - before_ns, 2000000000, 4000000000);
    assert_int_equal(fake_board.registers[0x28 / 4], 0x12);
    assert_non_null(strstr(fake_board.log, "does not release"));
}

int main(void)
{
    return tests_run(NULL, NULL);
}
