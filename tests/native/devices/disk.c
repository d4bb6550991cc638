#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <sys/statfs.h>
#include <unistd.h>

#include "drivers/disk/disk_kind.h"
#include "drivers/limits.h"
#include "tests/native/devices/devices.h"
#include "tests/native/devices/nbd.h"
#include "tests/native/host.h"
#include "tests/native/interrupts.h"

enum { READ_END, WRITE_END, DISCARD_BYTES_MAX = 1 << 30 };

struct request {
    unsigned slot;
    struct disk_transfer transfer;
};

struct completion {
    unsigned slot;
    enum status outcome;
};

static PERSISTENT long disk = -1;
static PERSISTENT bool is_nbd;
static PERSISTENT bool is_in_ram; /* nothing blocks, so the kernel executes the transfers itself */
static PERSISTENT uint64_t disk_bytes;
static PERSISTENT int requests[2], completions[2]; /* pipes */

static unsigned in_flight;

/* --- In the first process --- */

long drive_open(const struct options *options)
{
    is_nbd = options->nbd_socket[0] != 0;
    if (is_nbd) {
        disk = nbd_connect(options->nbd_socket, &disk_bytes);
    } else if (options->disk[0] != 0) {
        disk = host_require(HOST(open, options->disk, O_RDWR), "open", options->disk);
        disk_bytes = (uint64_t)host_require(HOST(lseek, disk, 0, SEEK_END), "seek", options->disk);
        struct statfs file_system = {0};
        is_in_ram = HOST(fstatfs, disk, &file_system) == 0 && file_system.f_type == TMPFS_MAGIC;
    } else {
        return -1;
    }
    host_require(HOST(pipe, requests), "create", "a pipe");
    host_require(HOST(pipe, completions), "create", "a pipe");
    interrupts_watch(completions[READ_END]);
    return requests[READ_END];
}

static bool execute_on_file(const struct disk_transfer *transfer)
{
    if (transfer->command == DISK_FLUSH) {
        return HOST(fdatasync, disk) == 0;
    }
    if (transfer->command == DISK_DISCARD) {
        const long result = HOST(fallocate, disk, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE,
                                 transfer->offset, transfer->bytes);
        return result == 0 || result == -EOPNOTSUPP;
    }
    return HOST_PADDED(transfer->command == DISK_READ ? SYS_pread64 : SYS_pwrite64, disk,
                       transfer->address, transfer->bytes, transfer->offset, 0, 0,
                       0) == (long)transfer->bytes;
}

static void execute(unsigned slot, const struct disk_transfer *transfer)
{
    /* Nothing on that server is durable, so it has no flush. */
    const bool is_done = is_nbd ? transfer->command == DISK_FLUSH || nbd_transfer(disk, transfer)
                                : execute_on_file(transfer);
    const struct completion completion = {slot, is_done ? STATUS_OK : STATUS_IO_ERROR};
    host_require(HOST(write, completions[WRITE_END], &completion, sizeof completion), "complete",
                 "a request");
}

void drive_serve(void)
{
    struct request request = {0};
    host_require(HOST(read, requests[READ_END], &request, sizeof request), "read", "a request");
    execute(request.slot, &request.transfer);
}

/* --- In the kernel --- */

static bool read_completion(struct completion *completion)
{
    return HOST(read, completions[READ_END], completion, sizeof *completion) > 0;
}

static enum status file_start(unsigned n, struct disk_shape *shape)
{
    if (n > 0 || disk < 0) {
        return STATUS_NOT_FOUND;
    }
    struct completion of_last_boot;
    while (read_completion(&of_last_boot)) {
    }
    *shape = (struct disk_shape){
        .bytes = disk_bytes,
        .transfers_max = BLOCK_REQUESTS_MAX,
        .transfer_bytes_max = MACHINE_REQUEST_BYTES_MAX,
        .discard_bytes_max = is_nbd ? 0 : DISCARD_BYTES_MAX,
    };
    return STATUS_OK;
}

static void file_put(unsigned slot, const struct disk_transfer *transfer)
{
    in_flight++;
    if (is_in_ram) {
        execute(slot, transfer);
        return;
    }
    const struct request request = {slot, *transfer};
    host_require(HOST(write, requests[WRITE_END], &request, sizeof request), "submit", "a request");
}

static enum status file_take(unsigned *slot, enum status *outcome)
{
    struct completion completion = {0};
    if (in_flight == 0 || !read_completion(&completion)) {
        return STATUS_EMPTY;
    }
    in_flight--;
    *slot = completion.slot;
    *outcome = completion.outcome;
    return STATUS_OK;
}

static void file_stop(void)
{
    while (in_flight > 0) {
        struct completion dropped;
        if (file_take(&dropped.slot, &dropped.outcome) == STATUS_EMPTY) {
            host_sleep_ms(1);
        }
    }
}

const struct disk_kind virtio_blk_kind = {
    .name = "native",
    .start = file_start,
    .stop = file_stop,
    .put = file_put,
    .take = file_take,
};
