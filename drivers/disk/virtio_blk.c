/* A virtio block device: VIRTIO 1.0, section 5.2. A transfer is an indirect table of header, data and
 * status byte. One without a flush command (VIRTIO_BLK_F_FLUSH) is refused: durability would be a
 * guess. */
#include "drivers/disk/disk_kind.h"

#include <string.h>

#include "drivers/limits.h"
#include "drivers/platform.h"
#include "drivers/timer.h"
#include "drivers/virtio.h"

enum {
    CONFIG_CAPACITY = 0,
    CONFIG_SIZE_MAX = 8,
    CONFIG_BLK_SIZE = 20,
    CONFIG_MAX_DISCARD_SECTORS = 36,
    TYPE_READ = 0,
    TYPE_WRITE = 1,
    TYPE_FLUSH = 4,
    TYPE_GET_ID = 8,
    TYPE_DISCARD = 11,
    ID_BYTES = 20,
    HALT_NS = 1000000,
    DEVICE_OK = 0,
    DEVICE_PENDING = 0xff, /* ours: the device has not written the status yet */
    PARTS_MAX = 3,
};

#define FEATURE_SIZE_MAX (1ull << 1)
#define FEATURE_READ_ONLY (1ull << 5)
#define FEATURE_BLK_SIZE (1ull << 6)
#define FEATURE_FLUSH (1ull << 9)
#define FEATURE_DISCARD (1ull << 13) /* VIRTIO 1.1 */

struct request_header {
    uint32_t type;
    uint32_t reserved;
    uint64_t sector;
};

struct discard_range {
    uint64_t sector;
    uint32_t sectors, flags;
};

struct table {
    struct virtio_descriptor parts[PARTS_MAX];
    struct request_header header;
    struct discard_range range;
    uint8_t status;
};

static struct virtio_device device;
static struct virtqueue queue;
static bool has_large_sectors;
static struct table tables[BLOCK_REQUESTS_MAX] __attribute__((aligned(64)));

static void interrupt(void *context)
{
    (void)context;
}

static enum status refuse(const char *why, enum status status)
{
    platform_log(LOG_ERROR, "disk: virtio: %s; it is not used", why);
    return status;
}

/* A transfer's data is one segment. Some devices offer the feature with 0, for no limit. */
static size_t transfer_bytes_max(uint64_t features)
{
    const uint32_t size_max =
        (features & FEATURE_SIZE_MAX) != 0 ? virtio_config_read32(&device, CONFIG_SIZE_MAX) : 0;
    return size_max == 0 || size_max > MACHINE_REQUEST_BYTES_MAX
               ? MACHINE_REQUEST_BYTES_MAX
               : size_max - size_max % MACHINE_BLOCK_BYTES;
}

/* As in Linux, a limit of 0 means none. */
static size_t discard_bytes_max(uint64_t features)
{
    if ((features & FEATURE_DISCARD) == 0) {
        return 0;
    }
    const uint32_t sectors = virtio_config_read32(&device, CONFIG_MAX_DISCARD_SECTORS);
    const size_t bytes = (size_t)(sectors != 0 ? sectors : UINT32_MAX) * MACHINE_SECTOR_BYTES;
    return bytes - bytes % MACHINE_BLOCK_BYTES;
}

static enum status start(unsigned n, struct disk_shape *shape)
{
    uint64_t features;
    enum status status = virtio_open(&device, VIRTIO_BLOCK, n);
    if (status == STATUS_NOT_FOUND) {
        return status;
    }
    if (status != STATUS_OK) {
        return refuse("it is broken, or older than version 1", status);
    }
    status = virtio_negotiate(
        &device, FEATURE_FLUSH | VIRTIO_FEATURE_INDIRECT,
        FEATURE_READ_ONLY | FEATURE_SIZE_MAX | FEATURE_BLK_SIZE | FEATURE_DISCARD, &features);
    if (status != STATUS_OK) {
        return refuse("it has no command to flush, or no indirect tables", status);
    }
    if ((features & FEATURE_READ_ONLY) != 0) {
        return refuse("it cannot be written", STATUS_UNSUPPORTED);
    }
    const size_t bytes_max = transfer_bytes_max(features);
    if (bytes_max == 0) {
        return refuse("its size_max is below 4096 bytes", STATUS_UNSUPPORTED);
    }
    status = virtio_start_queue(&device, 0, &queue, interrupt, NULL);
    if (status != STATUS_OK || queue.size < BLOCK_REQUESTS_MAX) {
        return refuse("its queue is too short, or has no interrupt",
                      status != STATUS_OK ? status : STATUS_UNSUPPORTED);
    }
    uint64_t sectors = virtio_config_read64(&device, CONFIG_CAPACITY);
    if (sectors > UINT64_MAX / MACHINE_SECTOR_BYTES) {
        return refuse("it reports a size that no disk has", STATUS_INVALID);
    }
    *shape = (struct disk_shape){.bytes = sectors * MACHINE_SECTOR_BYTES,
                                 .transfers_max = BLOCK_REQUESTS_MAX,
                                 .transfer_bytes_max = bytes_max,
                                 .discard_bytes_max = discard_bytes_max(features)};
    has_large_sectors = (features & FEATURE_BLK_SIZE) != 0 &&
                        virtio_config_read32(&device, CONFIG_BLK_SIZE) == MACHINE_BLOCK_BYTES;
    virtio_start(&device);
    return STATUS_OK;
}

static void stop(void)
{
    virtio_reset(&device);
}

static void put_request(unsigned slot, uint32_t type, const struct disk_transfer *transfer)
{
    struct table *table = &tables[slot];
    table->header =
        (struct request_header){.type = type, .sector = transfer->offset / MACHINE_SECTOR_BYTES};
    table->status = DEVICE_PENDING;

    uint16_t count = 0;
    table->parts[count++] = (struct virtio_descriptor){.address = platform_physical(&table->header),
                                                       .bytes = sizeof table->header,
                                                       .flags = VIRTIO_DESCRIPTOR_NEXT,
                                                       .next = 1};
    if (transfer->bytes > 0) {
        uint16_t direction = transfer->command == DISK_READ ? VIRTIO_DESCRIPTOR_WRITE : 0;
        table->parts[count++] =
            (struct virtio_descriptor){.address = transfer->address,
                                       .bytes = (uint32_t)transfer->bytes,
                                       .flags = (uint16_t)(VIRTIO_DESCRIPTOR_NEXT | direction),
                                       .next = 2};
    }
    table->parts[count++] = (struct virtio_descriptor){
        .address = platform_physical(&table->status), .bytes = 1, .flags = VIRTIO_DESCRIPTOR_WRITE};
    virtqueue_put(&queue, (uint16_t)slot, platform_physical(table->parts),
                  (uint32_t)(count * sizeof table->parts[0]), VIRTIO_DESCRIPTOR_INDIRECT);
    virtqueue_notify(&queue);
}

static void put(unsigned slot, const struct disk_transfer *transfer)
{
    static const uint32_t types[] = {
        [DISK_READ] = TYPE_READ, [DISK_WRITE] = TYPE_WRITE, [DISK_FLUSH] = TYPE_FLUSH};
    if (transfer->command != DISK_DISCARD) {
        put_request(slot, types[transfer->command], transfer);
        return;
    }
    struct discard_range *range = &tables[slot].range;
    *range = (struct discard_range){.sector = transfer->offset / MACHINE_SECTOR_BYTES,
                                    .sectors = (uint32_t)(transfer->bytes / MACHINE_SECTOR_BYTES)};
    put_request(slot, TYPE_DISCARD,
                &(struct disk_transfer){DISK_WRITE, 0, platform_physical(range), sizeof *range});
}

static enum status take(unsigned *slot, enum status *outcome)
{
    uint16_t number;
    uint32_t bytes;
    if (virtio_wants_reset(&device)) {
        platform_restart(disk_wants_reset);
    }
    enum status status = virtqueue_take(&queue, &number, &bytes);
    if (status != STATUS_OK) {
        return status;
    }
    if (number >= BLOCK_REQUESTS_MAX) {
        return STATUS_CORRUPT;
    }
    *slot = number;
    *outcome =
        *(volatile uint8_t *)&tables[number].status == DEVICE_OK ? STATUS_OK : STATUS_IO_ERROR;
    return STATUS_OK;
}

static bool describe(struct disk_info *disk)
{
    static char id[ID_BYTES];
    const uint64_t deadline_ns = timer_now_ns() + BLOCK_SYNC_DEADLINE_MS * 1000000ull;
    unsigned slot;
    enum status status, outcome = STATUS_IO_ERROR;
    disk->sector_bytes = has_large_sectors ? MACHINE_BLOCK_BYTES : MACHINE_SECTOR_BYTES;
    memset(id, 0, sizeof id);
    put_request(0, TYPE_GET_ID,
                &(struct disk_transfer){DISK_READ, 0, platform_physical(id), sizeof id});
    while ((status = take(&slot, &outcome)) == STATUS_EMPTY && timer_now_ns() < deadline_ns) {
        timer_arm(timer_now_ns() + HALT_NS);
        platform_idle();
    }
    if (outcome == STATUS_OK) {
        memcpy(disk->serial, id, sizeof id);
    }
    return status == STATUS_OK;
}

const struct disk_kind virtio_blk_kind = {
    .name = "virtio", .start = start, .describe = describe, .stop = stop, .put = put, .take = take};
