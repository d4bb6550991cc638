/* Disks behind virtio-scsi controllers: VIRTIO 1.0, section 5.6, with the commands of SPC-4 and
 * SBC-3. The first start lists the disks of all controllers, targets and LUNs.
 *
 * A disk that was reset may have lost its write cache, and another one may take the address of one
 * that was removed. So both restart the node, which reads the disk again. */
#include "drivers/disk/disk_kind.h"

#include <assert.h>
#include <string.h>

#include "drivers/limits.h"
#include "drivers/platform.h"
#include "drivers/timer.h"
#include "drivers/virtio.h"

enum {
    CONFIG_MAX_SECTORS = 8,
    CONFIG_CMD_PER_LUN = 12,
    CONFIG_SENSE_SIZE = 20,
    CONFIG_CDB_SIZE = 24,
    CONFIG_MAX_TARGET = 30,
    QUEUE_EVENTS = 1,
    QUEUE_REQUESTS = 2,
    CDB_BYTES = 32,
    SENSE_BYTES = 96,
    EVENT_TRANSPORT_RESET = 1,

    RESPONSE_OK = 0,
    RESPONSE_BAD_TARGET = 3,
    RESPONSE_RESET = 4,
    RESPONSE_BUSY = 5,
    RESPONSE_PENDING = 0xff, /* ours: the device has not written one */

    INQUIRY = 0x12,
    MODE_SENSE_6 = 0x1a,
    SYNCHRONIZE_CACHE_10 = 0x35,
    READ_16 = 0x88,
    WRITE_16 = 0x8a,
    SERVICE_ACTION_IN_16 = 0x9e,
    READ_CAPACITY_16 = 0x10,
    REPORT_LUNS = 0xa0,
    TYPE_DISK = 0,
    VPD_SERIAL = 0x80,
    VPD_BLOCK_LIMITS = 0xb0,
    MODE_ALL_PAGES = 0x3f,
    MODE_WRITE_PROTECTED = 0x80,
    LUN_BYTES = 8,
    LUN_FLAT = 0x4000,

    SCSI_GOOD = 0x00,
    SCSI_CHECK_CONDITION = 0x02,
    SCSI_BUSY = 0x08,
    SCSI_TASK_SET_FULL = 0x28,
    SENSE_FIXED = 0x70,
    SENSE_DEFERRED = 1, /* bits that are added to that */
    SENSE_DESCRIPTOR = 2,
    KEY_RECOVERED_ERROR = 0x1,
    KEY_UNIT_ATTENTION = 0x6,
    KEY_ABORTED_COMMAND = 0xb,
    ASC_NO_SUCH_LUN = 0x25,
    ASC_MEDIUM_CHANGED = 0x28,
    ASC_RESET = 0x29,

    REPLY_BYTES = 4096, /* lists 511 LUNs of a target */
    HALT_NS = 1000000,
};

#define FEATURE_HOTPLUG (1ull << 1)
#define EVENTS_MISSED (1u << 31)

struct __attribute__((packed)) request {
    uint8_t lun[LUN_BYTES];
    uint64_t id;
    uint8_t task_attribute, priority, crn;
    uint8_t cdb[CDB_BYTES];
};

struct response {
    uint32_t sense_bytes, residual;
    uint16_t status_qualifier;
    uint8_t status, response;
    uint8_t sense[SENSE_BYTES];
};

struct event {
    uint32_t type;
    uint8_t lun[LUN_BYTES];
    uint32_t reason;
};

static_assert(sizeof(struct request) == 51, "virtio_scsi_req_cmd, read by the device");
static_assert(sizeof(struct response) == 108, "virtio_scsi_req_cmd, written by the device");
static_assert(sizeof(struct event) == 16, "virtio_scsi_event");

struct command {
    _Alignas(16) struct virtio_descriptor parts[3];
    struct response response;
    struct request request;
    uint8_t part_count, retries, busy_retries;
    uint64_t due_ns; /* when it is submitted again; 0: it is not delayed */
};

struct unit {
    uint8_t controller, target;
    uint16_t lun;
};

struct sense {
    uint8_t key, asc, ascq;
    bool is_deferred; /* the error belongs to an earlier command */
};

enum result { RESULT_DONE, RESULT_RETRY, RESULT_BUSY, RESULT_FAILED, RESULT_RESET, RESULT_GONE };

static struct unit units[DISKS_MAX];
static unsigned unit_count;
static bool is_scanned;

static struct virtio_device device;
static struct virtqueue queue, event_queue;
static struct command commands[BLOCK_REQUESTS_MAX];
static struct event events[SCSI_EVENTS_MAX];
static uint8_t reply[REPLY_BYTES];
static struct unit unit;
static uint64_t sector_bytes;
static unsigned delayed_count;
static bool is_running; /* the controller */

static uint64_t read_big_endian(const uint8_t *at, unsigned bytes)
{
    uint64_t value = 0;
    for (unsigned i = 0; i < bytes; i++) {
        value = value << 8 | at[i];
    }
    return value;
}

static void write_big_endian(uint8_t *at, unsigned bytes, uint64_t value)
{
    for (; bytes > 0; value >>= 8) {
        at[--bytes] = (uint8_t)value;
    }
}

/* -- commands -- */

static void add_part(struct command *command, uint64_t address, size_t bytes, uint16_t flags)
{
    if (command->part_count > 0) {
        command->parts[command->part_count - 1].flags |= VIRTIO_DESCRIPTOR_NEXT;
        command->parts[command->part_count - 1].next = command->part_count;
    }
    command->parts[command->part_count++] =
        (struct virtio_descriptor){.address = address, .bytes = (uint32_t)bytes, .flags = flags};
}

static void prepare(unsigned slot, const uint8_t cdb[CDB_BYTES], uint64_t address, size_t bytes)
{
    struct command *command = &commands[slot];
    *command = (struct command){.request = {.lun = {1, unit.target}, .id = slot}};
    write_big_endian(command->request.lun + 2, 2, LUN_FLAT | unit.lun);
    memcpy(command->request.cdb, cdb, CDB_BYTES);
    add_part(command, platform_physical(&command->request), sizeof command->request, 0);
    if (cdb[0] == WRITE_16) {
        add_part(command, address, bytes, 0);
    }
    add_part(command, platform_physical(&command->response), sizeof command->response,
             VIRTIO_DESCRIPTOR_WRITE);
    if (cdb[0] != WRITE_16 && bytes > 0) {
        add_part(command, address, bytes, VIRTIO_DESCRIPTOR_WRITE);
    }
}

static void submit(unsigned slot)
{
    struct command *command = &commands[slot];
    command->response = (struct response){.response = RESPONSE_PENDING};
    virtqueue_put(&queue, (uint16_t)slot, platform_physical(command->parts),
                  (uint32_t)(command->part_count * sizeof command->parts[0]),
                  VIRTIO_DESCRIPTOR_INDIRECT);
    virtqueue_notify(&queue);
}

/* What the device has not written is zero. */
static struct sense sense_of(const struct response *response)
{
    const uint8_t *data = response->sense;
    const bool is_deferred = (data[0] & SENSE_DEFERRED) != 0;
    switch (data[0] & 0x7f & ~SENSE_DEFERRED) {
    case SENSE_FIXED:
        return (struct sense){data[2] & 15, data[12], data[13], is_deferred};
    case SENSE_FIXED | SENSE_DESCRIPTOR:
        return (struct sense){data[1] & 15, data[2], data[3], is_deferred};
    default:
        return (struct sense){0};
    }
}

static enum result result_of_sense(struct sense sense, uint8_t opcode)
{
    if (sense.is_deferred) {
        return RESULT_RESET; /* an acknowledged write is lost: no flush may succeed now */
    }
    switch (sense.key) {
    case KEY_RECOVERED_ERROR:
        return RESULT_DONE;
    case KEY_UNIT_ATTENTION:
        return sense.asc == ASC_RESET || sense.asc == ASC_MEDIUM_CHANGED ? RESULT_RESET
                                                                         : RESULT_RETRY;
    case KEY_ABORTED_COMMAND:
        /* QEMU reports a failed fsync so. The next one may succeed, though the data is lost. */
        return opcode == SYNCHRONIZE_CACHE_10 ? RESULT_FAILED : RESULT_RETRY;
    default:
        return sense.asc == ASC_NO_SUCH_LUN ? RESULT_GONE : RESULT_FAILED;
    }
}

static enum result result_of(const struct command *command)
{
    switch (command->response.response) {
    case RESPONSE_OK:
        break;
    case RESPONSE_BAD_TARGET:
        return RESULT_GONE;
    case RESPONSE_RESET:
        return RESULT_RESET;
    case RESPONSE_BUSY:
        return RESULT_BUSY;
    default:
        return RESULT_FAILED;
    }
    switch (command->response.status) {
    case SCSI_GOOD:
        return RESULT_DONE;
    case SCSI_CHECK_CONDITION:
        return result_of_sense(sense_of(&command->response), command->request.cdb[0]);
    case SCSI_BUSY:
    case SCSI_TASK_SET_FULL:
        return RESULT_BUSY;
    default:
        return RESULT_FAILED;
    }
}

static void resubmit_due(void)
{
    for (unsigned slot = 0; delayed_count > 0 && slot < BLOCK_REQUESTS_MAX; slot++) {
        if (commands[slot].due_ns != 0 && commands[slot].due_ns <= timer_now_ns()) {
            commands[slot].due_ns = 0;
            delayed_count--;
            submit(slot);
        }
    }
}

/* As virtqueue_take, but a command for which the disk is busy is delayed and repeated. */
static enum status take_command(uint16_t *slot)
{
    uint32_t bytes;
    enum status status;
    resubmit_due();
    while ((status = virtqueue_take(&queue, slot, &bytes)) == STATUS_OK) {
        struct command *command = &commands[*slot];
        if (result_of(command) != RESULT_BUSY || command->busy_retries == SCSI_BUSY_RETRIES_MAX) {
            break;
        }
        command->due_ns =
            timer_now_ns() + (SCSI_BUSY_DELAY_MS * 1000000ull << command->busy_retries++);
        delayed_count++;
    }
    return status;
}

static void log_failure(const struct command *command)
{
    const struct response *response = &command->response;
    const struct sense sense = sense_of(response);
    platform_log(LOG_ERROR,
                 "disk: virtio-scsi: command 0x%02x failed: response %u, status 0x%02x, "
                 "sense %x/%02x/%02x, residual %u",
                 command->request.cdb[0], response->response, response->status, sense.key,
                 sense.asc, sense.ascq, (unsigned)response->residual);
}

/* -- start and stop -- */

static void interrupt(void *context)
{
    (void)context;
}

static void stop(void)
{
    if (is_running) {
        virtio_reset(&device);
    }
    is_running = false;
}

static enum status refuse(const char *why, enum status status)
{
    platform_log(LOG_ERROR, "disk: virtio-scsi %u:%u:%u: %s; it is not used", unit.controller,
                 unit.target, unit.lun, why);
    stop();
    return status;
}

static bool wait_for_command(void)
{
    const uint64_t deadline_ns = timer_now_ns() + BLOCK_SYNC_DEADLINE_MS * 1000000ull;
    uint16_t slot;
    enum status status;
    while ((status = take_command(&slot)) == STATUS_EMPTY && timer_now_ns() < deadline_ns) {
        timer_arm(timer_now_ns() + HALT_NS);
        platform_idle();
    }
    return status == STATUS_OK;
}

/* Run a command that reads up to `bytes` into `reply`. This also consumes the unit attention that
 * follows the controller's reset. A controller that does not answer is stopped. */
static bool query(const uint8_t cdb[CDB_BYTES], size_t bytes)
{
    for (unsigned retries = 0; is_running && retries <= SCSI_RETRIES_MAX; retries++) {
        memset(reply, 0, bytes);
        prepare(0, cdb, platform_physical(reply), bytes);
        submit(0);
        if (!wait_for_command()) {
            refuse("the controller does not answer", STATUS_IO_ERROR);
            break;
        }
        const enum result result = result_of(&commands[0]);
        if (result != RESULT_RETRY && result != RESULT_RESET) {
            return result == RESULT_DONE;
        }
    }
    return false;
}

static void give_event_buffer(uint16_t entry)
{
    virtqueue_put(&event_queue, entry, platform_physical(&events[entry]), sizeof events[entry],
                  VIRTIO_DESCRIPTOR_WRITE);
}

static enum status start_controller(void)
{
    uint64_t features;
    enum status status = virtio_open(&device, VIRTIO_SCSI, unit.controller);
    if (status != STATUS_OK) {
        return refuse("the controller is broken, or older than version 1", status);
    }
    is_running = true;
    memset(commands, 0, sizeof commands);
    delayed_count = 0;
    if (virtio_negotiate(&device, VIRTIO_FEATURE_INDIRECT, FEATURE_HOTPLUG, &features) !=
            STATUS_OK ||
        virtio_config_read32(&device, CONFIG_SENSE_SIZE) != SENSE_BYTES ||
        virtio_config_read32(&device, CONFIG_CDB_SIZE) != CDB_BYTES) {
        return refuse("the controller lacks indirect descriptors or the default request size",
                      STATUS_UNSUPPORTED);
    }
    if (virtio_start_queue(&device, QUEUE_EVENTS, &event_queue, interrupt, NULL) != STATUS_OK ||
        virtio_start_queue(&device, QUEUE_REQUESTS, &queue, interrupt, NULL) != STATUS_OK ||
        queue.size < BLOCK_REQUESTS_MAX) {
        return refuse("the controller's queue is too short, or has no interrupt",
                      STATUS_UNSUPPORTED);
    }
    virtio_start(&device);
    for (unsigned i = 0; i < SCSI_EVENTS_MAX && i < event_queue.size; i++) {
        give_event_buffer((uint16_t)i);
    }
    virtqueue_notify(&event_queue);
    return STATUS_OK;
}

static uint16_t lun_at(const uint8_t *at)
{
    return (uint16_t)(read_big_endian(at, 2) % LUN_FLAT);
}

/* A failure hides a disk, which may be the node's own. */
static bool probe(const uint8_t cdb[CDB_BYTES], size_t bytes)
{
    const bool is_done = query(cdb, bytes);
    if (!is_done && is_running && result_of(&commands[0]) != RESULT_GONE) {
        log_failure(&commands[0]);
    }
    return is_done;
}

/* A target answers REPORT LUNS at LUN 0, even if it has no device there. */
static void scan_target(void)
{
    static const uint8_t report_luns[CDB_BYTES] = {REPORT_LUNS, [8] = REPLY_BYTES >> 8};
    static const uint8_t inquiry[CDB_BYTES] = {INQUIRY, [4] = 36};
    uint16_t luns[REPLY_BYTES / LUN_BYTES - 1];
    unsigned count = 0;
    if (!probe(report_luns, REPLY_BYTES)) {
        return;
    }
    const uint64_t listed = read_big_endian(reply, 4) / LUN_BYTES;
    for (; count < listed && count < sizeof luns / sizeof luns[0]; count++) {
        luns[count] = lun_at(reply + LUN_BYTES * (count + 1));
    }
    for (unsigned i = 0; i < count && unit_count < DISKS_MAX; i++) {
        unit.lun = luns[i];
        if (probe(inquiry, inquiry[4]) && reply[0] == TYPE_DISK) {
            units[unit_count++] = unit;
        }
    }
}

static void scan(void)
{
    for (unsigned controller = 0; controller < virtio_count(VIRTIO_SCSI); controller++) {
        unit = (struct unit){.controller = (uint8_t)controller};
        if (start_controller() != STATUS_OK) {
            continue;
        }
        const unsigned last = virtio_config_read16(&device, CONFIG_MAX_TARGET);
        for (unsigned target = 0; target <= last && target <= UINT8_MAX; target++) {
            unit = (struct unit){.controller = (uint8_t)controller, .target = (uint8_t)target};
            scan_target();
        }
        stop();
    }
    is_scanned = true;
}

/* A limit of 0 is none. */
static uint64_t limited(uint64_t value, uint64_t limit)
{
    return limit != 0 && limit < value ? limit : value;
}

static size_t transfer_bytes_max(void)
{
    static const uint8_t block_limits[CDB_BYTES] = {INQUIRY, 1, VPD_BLOCK_LIMITS, [4] = 64};
    const uint64_t max_sectors = virtio_config_read32(&device, CONFIG_MAX_SECTORS);
    uint64_t bytes = limited(MACHINE_REQUEST_BYTES_MAX, max_sectors * MACHINE_SECTOR_BYTES);
    if (query(block_limits, block_limits[4]) && reply[1] == VPD_BLOCK_LIMITS) {
        bytes = limited(bytes, read_big_endian(reply + 8, 4) * sector_bytes);
    }
    return bytes - bytes % MACHINE_BLOCK_BYTES;
}

static enum status find_shape(struct disk_shape *shape)
{
    static const uint8_t capacity[CDB_BYTES] = {SERVICE_ACTION_IN_16, READ_CAPACITY_16, [13] = 32};
    static const uint8_t mode_sense[CDB_BYTES] = {MODE_SENSE_6, [2] = MODE_ALL_PAGES, [4] = 4};
    if (!query(capacity, capacity[13])) {
        log_failure(&commands[0]);
        return refuse("it does not report its size", STATUS_IO_ERROR);
    }
    const uint64_t last_sector = read_big_endian(reply, 8);
    sector_bytes = read_big_endian(reply + 8, 4);
    if (sector_bytes != MACHINE_SECTOR_BYTES && sector_bytes != MACHINE_BLOCK_BYTES) {
        return refuse("its sectors have neither 512 nor 4096 bytes", STATUS_UNSUPPORTED);
    }
    if (last_sector >= UINT64_MAX / sector_bytes) {
        return refuse("it reports an impossible size", STATUS_INVALID);
    }
    if (query(mode_sense, mode_sense[4]) && (reply[2] & MODE_WRITE_PROTECTED) != 0) {
        return refuse("it is read-only", STATUS_UNSUPPORTED);
    }
    const size_t bytes_max = transfer_bytes_max();
    if (bytes_max == 0) {
        return refuse("its largest transfer is below 4096 bytes", STATUS_UNSUPPORTED);
    }
    if (!is_running) {
        return STATUS_IO_ERROR;
    }
    const uint32_t cmd_per_lun = virtio_config_read32(&device, CONFIG_CMD_PER_LUN);
    *shape =
        (struct disk_shape){.bytes = (last_sector + 1) * sector_bytes,
                            .transfers_max = (unsigned)limited(BLOCK_REQUESTS_MAX, cmd_per_lun),
                            .transfer_bytes_max = bytes_max};
    return STATUS_OK;
}

static enum status start(unsigned n, struct disk_shape *shape)
{
    stop();
    if (!is_scanned) {
        scan();
    }
    if (n >= unit_count) {
        return STATUS_NOT_FOUND;
    }
    unit = units[n];
    const enum status status = start_controller();
    return status == STATUS_OK ? find_shape(shape) : status;
}

static bool describe(struct disk_info *disk)
{
    static const uint8_t inquiry[CDB_BYTES] = {INQUIRY, [4] = 36};
    static const uint8_t serial[CDB_BYTES] = {INQUIRY, 1, VPD_SERIAL, [4] = 4 + DISK_NAME_BYTES};
    disk->sector_bytes = (uint32_t)sector_bytes;
    if (query(inquiry, inquiry[4])) {
        memcpy(disk->model, reply + 8, 8 + 16); /* vendor and product */
    }
    if (query(serial, serial[4]) && reply[1] == VPD_SERIAL) {
        memcpy(disk->serial, reply + 4, limited(reply[3], DISK_NAME_BYTES));
    }
    return is_running;
}

/* -- transfers -- */

static void put(unsigned slot, const struct disk_transfer *transfer)
{
    uint8_t cdb[CDB_BYTES] = {SYNCHRONIZE_CACHE_10};
    if (transfer->command != DISK_FLUSH) {
        cdb[0] = transfer->command == DISK_READ ? READ_16 : WRITE_16;
        write_big_endian(cdb + 2, 8, transfer->offset / sector_bytes);
        write_big_endian(cdb + 10, 4, transfer->bytes / sector_bytes);
    }
    prepare(slot, cdb, transfer->address, transfer->bytes);
    submit(slot);
}

static _Noreturn void restart_node(void)
{
    stop();
    platform_restart("the disk was reset or removed, and must be read again");
}

/* A unit attention fails only one command, so it would not keep all writes from a new disk. */
static enum status take_event(void)
{
    uint16_t entry;
    uint32_t bytes;
    const enum status status = virtqueue_take(&event_queue, &entry, &bytes);
    if (status != STATUS_OK) {
        return status;
    }
    const struct event *event = &events[entry];
    const bool is_ours = event->lun[1] == unit.target && lun_at(event->lun + 2) == unit.lun;
    if ((event->type & EVENTS_MISSED) != 0 || (event->type == EVENT_TRANSPORT_RESET && is_ours)) {
        restart_node();
    }
    give_event_buffer(entry);
    return STATUS_OK;
}

static enum status take(unsigned *slot, enum status *outcome)
{
    if (virtio_wants_reset(&device)) {
        platform_restart(disk_wants_reset);
    }
    for (unsigned i = 0; i < SCSI_EVENTS_MAX && take_event() == STATUS_OK; i++) {
        virtqueue_notify(&event_queue);
    }
    if (event_queue.broken) {
        return STATUS_CORRUPT;
    }
    uint16_t entry;
    enum status status;
    while ((status = take_command(&entry)) == STATUS_OK) {
        struct command *command = &commands[entry];
        const enum result result = result_of(command);
        if (result == RESULT_RETRY && command->retries++ < SCSI_RETRIES_MAX) {
            submit(entry);
            continue;
        }
        const bool is_complete = result == RESULT_DONE && command->response.residual == 0;
        if (!is_complete) {
            log_failure(command);
        }
        if (result == RESULT_RESET || result == RESULT_GONE) {
            restart_node();
        }
        *slot = entry;
        *outcome = is_complete ? STATUS_OK : STATUS_IO_ERROR;
        break;
    }
    return status;
}

const struct disk_kind virtio_scsi_kind = {.name = "virtio-scsi",
                                           .start = start,
                                           .describe = describe,
                                           .stop = stop,
                                           .put = put,
                                           .take = take};
