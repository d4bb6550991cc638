/* VERIFY: the driver of NVMe disks (drivers/disk/nvme.c) moves what it is asked to, in sectors and
 * pieces that the disk takes, and believes it nothing. The test is the controller, with a disk of 1
 * MiB. */
#include <stdlib.h>
#include <string.h>

#include "drivers/disk/disk.h"

#include "drivers/disk/nvme.c" /* NOLINT(bugprone-suspicious-include): in no host library */
#include "tests/unit/support/fake_board.h"
#include "tests/unit/support/test.h"

enum { DISK_BYTES = 1 << 20, GENERIC_FAILURE = 6 << 1, DOORBELL_ADMIN = 0x1000, DOORBELL = 0x1008 };

static enum status no_disk(unsigned n, struct disk_shape *shape)
{
    (void)n;
    (void)shape;
    return STATUS_NOT_FOUND;
}

const struct disk_kind virtio_blk_kind = {.start = no_disk};
const struct disk_kind virtio_scsi_kind = {.start = no_disk};
const struct disk_kind ahci_kind = {.start = no_disk};

/* -- the controller -- */

static struct controller {
    uint8_t disk[DISK_BYTES];
    unsigned sector_shift, transfer_shift, metadata_bytes; /* as Identify tells */
    unsigned taken[2], finished[2];                        /* of the admin queue, of the other */
    unsigned commands, flushes, longest_bytes;
    bool silent;          /* it does nothing it is asked */
    uint16_t with_status; /* how the next transfers end */
    unsigned heals_after; /* so many of them; 0: never */
    int other_id;         /* added to the number of a finished one */
} controller;

static void tell_identity(const struct command *command)
{
    uint8_t *answer = fake_board_memory(command->page);
    memset(answer, 0, 4096);
    if (command->words[0] == 1) {
        answer[77] = (uint8_t)controller.transfer_shift;
        return;
    }
    uint64_t sectors = DISK_BYTES >> controller.sector_shift;
    memcpy(answer, &sectors, sizeof sectors);
    answer[26] = 1; /* the second format */
    answer[128 + 4] = (uint8_t)controller.metadata_bytes;
    answer[128 + 4 + 2] = (uint8_t)controller.sector_shift;
}

/* 4.3: page by page, as the command names them. */
static void move_data(const struct command *command)
{
    uint64_t sector = command->words[0] | (uint64_t)command->words[1] << 32;
    size_t left = (size_t)((command->words[2] & 0xffff) + 1) << controller.sector_shift;
    uint8_t *on_disk = controller.disk + (sector << controller.sector_shift);
    controller.longest_bytes =
        left > controller.longest_bytes ? (unsigned)left : controller.longest_bytes;
    uint64_t page = command->page;
    size_t first = 4096 - page % 4096;
    const uint64_t *list =
        left > first + 4096 ? fake_board_memory(command->more_pages) : &command->more_pages;
    for (size_t bytes = left < first ? left : first; left > 0; bytes = left < 4096 ? left : 4096) {
        if (command->code == 1) {
            memcpy(on_disk, fake_board_memory(page), bytes);
        } else {
            memcpy(fake_board_memory(page), on_disk, bytes);
        }
        on_disk += bytes;
        left -= bytes;
        page = left > 0 ? *list++ : 0;
        assert_int_equal(page % 4096, 0);
    }
}

static void finish(unsigned number, const struct queue *queue, uint16_t id, uint16_t status)
{
    unsigned at = controller.finished[number]++;
    queue->completions[at % queue->entries].id = id;
    queue->completions[at % queue->entries].status =
        (uint16_t)(status | (at / queue->entries % 2 == 0));
}

static void work(unsigned number, const struct queue *queue, unsigned put)
{
    while (controller.taken[number] != put) {
        const struct command *command = &queue->commands[controller.taken[number]];
        controller.taken[number] = (controller.taken[number] + 1) % queue->entries;
        uint16_t status = 0;
        if (number == 0) {
            if (command->code == 6) {
                tell_identity(command);
            }
        } else {
            status = controller.with_status;
            if (controller.heals_after > 0 && --controller.heals_after == 0) {
                controller.with_status = 0;
            }
            controller.commands++;
            controller.flushes += command->code == 0;
            if (command->code != 0 && status == 0) {
                move_data(command);
            }
        }
        finish(number, queue, (uint16_t)(command->id + (number == 1 ? controller.other_id : 0)),
               status);
    }
}

static void written(unsigned offset, uint32_t before)
{
    (void)before;
    uint32_t value = fake_board.registers[offset / 4];
    if (offset == 0x14) {
        fake_board.registers[0x1c / 4] = value & 1;
        memset(controller.taken, 0, sizeof controller.taken);
        memset(controller.finished, 0, sizeof controller.finished);
    } else if (offset == DOORBELL_ADMIN) {
        work(0, &admin, value);
    } else if (offset == DOORBELL && !controller.silent) {
        work(1, &transfers, value);
    }
}

/* -- tests -- */

static unsigned done_count;
static enum status done_status;
static bool was_enabled;
static uint8_t buffer[MACHINE_REQUEST_BYTES_MAX + 8192] __attribute__((aligned(4096)));

static void done(struct block_request *request, enum status status)
{
    (void)request;
    done_count++;
    done_status = status;
    was_enabled = (fake_board.registers[0x14 / 4] & 1) != 0;
}

/* Start with a disk as `controller` tells. */
static enum status begin_with(unsigned sector, unsigned transfer, unsigned metadata)
{
    static const struct boot_config boot;
    fake_board_reset();
    memset(&controller, 0, sizeof controller);
    controller.sector_shift = sector;
    controller.transfer_shift = transfer;
    controller.metadata_bytes = metadata;
    fake_board.kind = 0x010802;
    fake_board.registers[0] = 1023 | 1 << 24;
    fake_board.registers[1] = 1 << 5;
    fake_board.write = written;
    done_count = 0;
    done_status = STATUS_OK;
    return disk_start(&boot);
}

static int begin(void **state)
{
    (void)state;
    assert_int_equal(begin_with(9, 0, 0), STATUS_OK);
    assert_int_equal(disk_bytes(), DISK_BYTES);
    return 0;
}

static struct block_request a_write(uint64_t offset, const void *from, size_t bytes)
{
    return (struct block_request){
        .operation = BLOCK_WRITE, .offset = offset, .buffer = from, .bytes = bytes, .done = done};
}

static void fill(uint8_t *bytes, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        bytes[i] = (uint8_t)(i / 512 + i);
    }
}

static void assert_moves_whole_requests(void)
{
    static uint8_t back[MACHINE_REQUEST_BYTES_MAX];
    uint8_t *from = buffer + 1000; /* in the midst of a page */
    fill(from, MACHINE_REQUEST_BYTES_MAX);
    struct block_request request = a_write(8192, from, MACHINE_REQUEST_BYTES_MAX);
    assert_int_equal(disk_submit(&request), STATUS_OK);
    disk_poll();
    assert_int_equal(done_count, 1);
    assert_int_equal(done_status, STATUS_OK);
    assert_memory_equal(controller.disk + 8192, from, MACHINE_REQUEST_BYTES_MAX);
    assert_int_equal(disk_read(8192, back, sizeof back), STATUS_OK);
    assert_memory_equal(back, from, sizeof back);
}

TEST(test_nvme_moves_whole_requests_with_small_and_large_sectors, begin)
{
    assert_moves_whole_requests();
    assert_int_equal(begin_with(12, 0, 0), STATUS_OK);
    assert_moves_whole_requests();
}

TEST(test_nvme_disk_that_takes_little_at_a_time_gets_it_in_parts, begin)
{
    assert_int_equal(begin_with(9, 3, 0), STATUS_OK);
    assert_moves_whole_requests();
    assert_int_equal(controller.longest_bytes, 8 * 4096);
}

TEST(test_nvme_durable_write_ends_with_a_flush, begin)
{
    fill(buffer, 4096);
    unsigned flushes = controller.flushes;
    assert_int_equal(disk_write(0, buffer, 4096), STATUS_OK);
    assert_int_equal(controller.flushes, flushes + 1);
    assert_memory_equal(controller.disk, buffer, 4096);
}

TEST(test_nvme_queues_go_round, begin)
{
    for (unsigned i = 0; i < 1000; i++) {
        struct block_request request = a_write(i % 256 * 4096ull, buffer, 4096);
        assert_int_equal(disk_submit(&request), STATUS_OK);
        disk_poll();
        assert_int_equal(done_count, i + 1);
        assert_int_equal(done_status, STATUS_OK);
    }
}

TEST(test_nvme_failure_is_that_request_s_alone, begin)
{
    controller.with_status = GENERIC_FAILURE;
    struct block_request request = a_write(0, buffer, 4096);
    assert_int_equal(disk_submit(&request), STATUS_OK);
    disk_poll();
    assert_int_equal(done_status, STATUS_IO_ERROR);
    controller.with_status = 0;
    assert_int_equal(disk_read(0, buffer, 4096), STATUS_OK);
}

TEST(test_nvme_failed_command_is_retried_if_it_may_succeed, begin)
{
    enum { DO_NOT_RETRY = 1 << 15, WRITE_FAULT = 0x280 << 1, MOST = NVME_RETRIES_MAX };
    static const struct {
        bool is_flush;
        uint16_t status;
        unsigned failures, commands;
    } cases[] = {
        {false, GENERIC_FAILURE | DO_NOT_RETRY, 1, 1},
        {false, GENERIC_FAILURE, MOST + 1, MOST + 1},
        {false, GENERIC_FAILURE, MOST, MOST + 1},
        {false, WRITE_FAULT, 1, 2},
        {true, GENERIC_FAILURE, 1, 2},
        {true, WRITE_FAULT, 1, 1},
    };
    fill(buffer, 4 * 4096);
    for (unsigned at = 0; at < sizeof cases / sizeof *cases; at++) {
        struct block_request request = a_write(0, buffer, 4 * 4096);
        request.operation = cases[at].is_flush ? BLOCK_FLUSH : BLOCK_WRITE;
        controller.with_status = cases[at].status;
        controller.heals_after = cases[at].failures;
        controller.commands = 0;
        assert_int_equal(disk_submit(&request), STATUS_OK);
        disk_poll();
        assert_int_equal(done_count, at + 1);
        assert_int_equal(controller.commands, cases[at].commands);
        assert_int_equal(done_status,
                         cases[at].commands > cases[at].failures ? STATUS_OK : STATUS_IO_ERROR);
    }
    assert_memory_equal(controller.disk, buffer, 4 * 4096);
    assert_non_null(strstr(fake_board.log, "status 0x4006"));
}

TEST(test_nvme_disk_that_names_another_request_is_stopped_before_buffers_go_back, begin)
{
    controller.other_id = 1;
    struct block_request request = a_write(0, buffer, 4096);
    assert_int_equal(disk_submit(&request), STATUS_OK);
    disk_poll();
    assert_int_equal(done_status, STATUS_IO_ERROR);
    assert_false(was_enabled);
    assert_int_equal(disk_submit(&request), STATUS_IO_ERROR);
}

TEST(test_nvme_disk_that_has_failed_as_a_whole_restarts_the_node, begin)
{
    static struct block_request request; /* the driver keeps it */
    request = a_write(0, buffer, 4096);
    controller.silent = true;
    assert_int_equal(disk_submit(&request), STATUS_OK);
    fake_board.registers[0x1c / 4] = 3;
    fake_board.now_ns += 1000000000;
    if (setjmp(fake_board_restarted) == 0) {
        disk_poll();
        fail_msg("the node goes on");
    }
    assert_non_null(strstr(fake_board.log, "the disk asks for a reset"));
    assert_int_equal(done_count, 0);
}

TEST(test_nvme_disk_that_was_pulled_is_given_up, begin)
{
    struct block_request request = a_write(0, buffer, 4096);
    controller.silent = true;
    assert_int_equal(disk_submit(&request), STATUS_OK);
    fake_board.write = NULL;
    memset(fake_board.registers, 0xff, sizeof fake_board.registers);
    fake_board.now_ns += 1000000000;
    disk_poll();
    assert_int_equal(done_status, STATUS_IO_ERROR);
    assert_false(fake_board.enabled);
}

TEST(test_nvme_sectors_with_more_than_data_are_refused_with_what_to_do, begin)
{
    assert_int_equal(begin_with(9, 0, 8), STATUS_UNSUPPORTED);
    assert_non_null(strstr(fake_board.log, "`nvme format` can change that"));
    assert_int_equal(begin_with(13, 0, 0), STATUS_UNSUPPORTED);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
