/* The NVMe driver: NVM Express Base Specification 1.4. Each active namespace is a disk. One I/O
 * queue pair and the admin queue pair.
 *
 * A completion entry is new when its phase bit has flipped, so polling needs no register read.
 * Flush (6.8) covers every write that completed before its submission, with or without a volatile
 * write cache. */
#include "drivers/disk/disk_kind.h"

#include <assert.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "drivers/limits.h"
#include "drivers/pci.h"
#include "drivers/platform.h"
#include "drivers/registers.h"
#include "drivers/timer.h"
#include "drivers/watchdog/watchdog.h"
#include "include/check.h"
#include "include/machine.h"

enum {
    PCI_CLASS_NVME = 0x010802,
    REGISTERS_WINDOW = 0,

    /* 3.1 */
    REGISTER_CAPABILITIES = 0x00,
    REGISTER_CAPABILITIES_HIGH = 0x04,
    REGISTER_VERSION = 0x08,
    REGISTER_CONFIGURATION = 0x14,
    REGISTER_STATUS = 0x1c,
    REGISTER_ADMIN_SIZES = 0x24,
    REGISTER_ADMIN_SUBMISSION = 0x28,
    REGISTER_ADMIN_COMPLETION = 0x30,
    REGISTER_DOORBELLS = 0x1000,
    CAPABILITIES_ENTRIES = 0xffff, /* of a queue, less one */
    CAPABILITIES_TIMEOUT_SHIFT = 24,
    CAPABILITIES_HIGH_STRIDE = 15,
    CAPABILITIES_HIGH_COMMANDS = 1 << 5,   /* those of the NVM command set */
    CAPABILITIES_HIGH_PAGE_MIN = 15 << 16, /* 0: 4096 bytes */
    VERSION_1_1 = 0x10100,
    ENABLE = 1,
    SHUTDOWN_NORMAL = 1 << 14,
    ENTRY_SIZES = 6 << 16 | 4 << 20, /* 64 and 16 bytes; pages of 4096 */
    STATUS_READY = 1,
    STATUS_FATAL = 2,
    STATUS_SHUTDOWN = 3 << 2,
    STATUS_SHUTDOWN_COMPLETE = 2 << 2,
    TIMEOUT_UNIT_MS = 500,

    ADMIN_DELETE_SUBMISSION = 0x00,
    ADMIN_CREATE_SUBMISSION = 0x01,
    ADMIN_GET_LOG = 0x02,
    ADMIN_DELETE_COMPLETION = 0x04,
    ADMIN_CREATE_COMPLETION = 0x05,
    ADMIN_IDENTIFY = 0x06,
    ADMIN_SET_FEATURE = 0x09,
    LOG_SMART = 0x02 | (512 / 4 - 1) << 16, /* with its length */
    FEATURE_QUEUES = 0x07,
    IDENTIFY_NAMESPACE = 0,
    IDENTIFY_CONTROLLER = 1,
    IDENTIFY_ACTIVE_NAMESPACES = 2,
    QUEUE_CONTIGUOUS = 1,
    QUEUE_INTERRUPTS = 2,
    COMMAND_FLUSH = 0x00,
    COMMAND_WRITE = 0x01,
    COMMAND_READ = 0x02,
    COMMAND_DATASET = 0x09,
    DATASET_DEALLOCATE = 4,
    DISCARD_BYTES_MAX = 1 << 30,

    /* A completion's status, without the phase bit */
    COMPLETION_TYPE = 7 << 8,
    COMPLETION_MEDIA_ERROR = 2 << 8,
    COMPLETION_DO_NOT_RETRY = 1 << 14,

    /* 5.15.2, offsets into what Identify returns */
    CONTROLLER_SERIAL = 4,
    CONTROLLER_MODEL = 24,
    SERIAL_BYTES = 20,
    MODEL_BYTES = 40,
    CONTROLLER_TRANSFER_MAX = 77,
    CONTROLLER_COMMANDS = 520,
    HAS_DATASET = 4,
    NAMESPACE_FORMAT = 26,
    NAMESPACE_ATTRIBUTES = 99,
    NAMESPACE_FORMATS = 128,
    FORMAT_BYTES = 4,
    FORMAT_SECTOR_SHIFT = 2,
    READ_ONLY = 1,

    PAGE = 4096,
    PAGES_MAX = MACHINE_REQUEST_BYTES_MAX / PAGE,
    ADMIN_ENTRIES = 2,
    QUEUE_ENTRIES_MAX = BLOCK_REQUESTS_MAX + 1, /* a full queue has one free entry */
    FIRST_NAMESPACE = 1,
    ADMIN_DEADLINE_MS = 5000,
    SHUTDOWN_DEADLINE_MS = 15000,
    LOOK_MS = 100, /* between looks at the status while a transfer is under way */
};

struct command {
    uint8_t code, flags;
    uint16_t id;
    uint32_t namespace_id;
    uint64_t reserved, metadata, page, more_pages;
    uint32_t words[6]; /* command words 10 to 15 */
};

struct completion {
    uint32_t result, reserved;
    uint16_t submission_head, queue, id;
    uint16_t status; /* bit 0: the phase */
};

static_assert(sizeof(struct command) == 64, "entry of a submission queue");
static_assert(sizeof(struct completion) == 16, "entry of a completion queue");

struct queue {
    struct command *commands;
    struct completion *completions;
    unsigned entries;
    unsigned put, taken, taken_reported;
    uint16_t phase;
    unsigned put_doorbell, taken_doorbell; /* registers */
};

static struct command admin_commands[ADMIN_ENTRIES] __attribute__((aligned(PAGE)));
static struct completion admin_completions[ADMIN_ENTRIES] __attribute__((aligned(PAGE)));
static struct command commands[QUEUE_ENTRIES_MAX] __attribute__((aligned(PAGE)));
static struct completion completions[QUEUE_ENTRIES_MAX] __attribute__((aligned(PAGE)));
/* The pages of a transfer behind its first one. A list does not cross a page. */
static uint64_t page_lists[BLOCK_REQUESTS_MAX][PAGES_MAX] __attribute__((aligned(PAGE)));
static uint8_t identity[PAGE] __attribute__((aligned(PAGE)));

static_assert(PAGE % sizeof page_lists[0] == 0, "a list does not cross a page");

/* By slot. One that the device does not have has no retries left. */
static struct submitted {
    struct command command;
    unsigned retries_left;
} submitted[BLOCK_REQUESTS_MAX];

/* The namespaces of the controllers that were tried so far; at least one entry for each. */
static struct namespace_entry {
    struct pci_function *function;
    uint32_t id;
} namespaces[DISKS_MAX];
static unsigned namespace_count, controller_count;

static uint32_t current_namespace;
static struct pci_function *function;
static volatile uint8_t *registers;
static struct queue admin, transfers;
static unsigned sector_shift;
static unsigned under_way;
static uint64_t looked_at_ns;

/* -- registers and queues -- */

static uint32_t read32(unsigned offset)
{
    return register_read(registers, offset);
}

static void write32(unsigned offset, uint32_t value)
{
    register_write(registers, offset, value);
}

static void write_address(unsigned offset, const void *pointer)
{
    uint64_t physical = platform_physical(pointer);
    write32(offset, (uint32_t)physical);
    write32(offset + 4, (uint32_t)(physical >> 32));
}

static void interrupt(void *context)
{
    (void)context;
}

static unsigned doorbell_stride(void)
{
    return 4u << (read32(REGISTER_CAPABILITIES_HIGH) & CAPABILITIES_HIGH_STRIDE);
}

static void queue_begin(struct queue *queue, unsigned number, unsigned entries)
{
    unsigned doorbells = REGISTER_DOORBELLS + 2 * number * doorbell_stride();
    queue->entries = entries;
    queue->put = queue->taken = queue->taken_reported = 0;
    queue->phase = 1;
    queue->put_doorbell = doorbells;
    queue->taken_doorbell = doorbells + doorbell_stride();
    memset(queue->completions, 0, entries * sizeof queue->completions[0]);
}

static void queue_put(struct queue *queue, const struct command *command)
{
    queue->commands[queue->put] = *command;
    queue->put = (queue->put + 1) % queue->entries;
    __atomic_thread_fence(__ATOMIC_RELEASE);
    write32(queue->put_doorbell, queue->put);
}

/* Take the next completion. False: there is none, and the device knows that all places are free. */
static bool queue_take(struct queue *queue, uint16_t *id, uint16_t *status)
{
    struct completion *entry = &queue->completions[queue->taken];
    uint16_t word = __atomic_load_n(&entry->status, __ATOMIC_ACQUIRE);
    if ((word & 1) != queue->phase) {
        if (queue->taken != queue->taken_reported) {
            queue->taken_reported = queue->taken;
            write32(queue->taken_doorbell, queue->taken);
        }
        return false;
    }
    *id = *(volatile uint16_t *)&entry->id;
    *status = word >> 1;
    queue->taken++;
    if (queue->taken == queue->entries) {
        queue->taken = 0;
        queue->phase ^= 1;
    }
    return true;
}

/* -- the start -- */

static enum status refuse(const char *why, enum status status)
{
    platform_log(LOG_ERROR, "disk: nvme: %s; it is not used", why);
    return status;
}

/* 3.1.1: the device says how long it needs at most. */
static bool wait_ready(uint32_t wanted)
{
    uint64_t units = (read32(REGISTER_CAPABILITIES) >> CAPABILITIES_TIMEOUT_SHIFT) + 1;
    uint64_t deadline_ns = timer_now_ns() + units * TIMEOUT_UNIT_MS * 1000000ull;
    while ((read32(REGISTER_STATUS) & STATUS_READY) != wanted) {
        watchdog_feed();
        if (timer_now_ns() > deadline_ns) {
            return false;
        }
    }
    return true;
}

static enum status admin_do(struct command command)
{
    uint16_t id, status;
    uint64_t deadline_ns = timer_now_ns() + ADMIN_DEADLINE_MS * 1000000ull;
    queue_put(&admin, &command);
    while (!queue_take(&admin, &id, &status)) {
        watchdog_feed();
        if (timer_now_ns() > deadline_ns) {
            return STATUS_TIMED_OUT;
        }
    }
    return status == 0 ? STATUS_OK : STATUS_IO_ERROR;
}

static enum status identify(uint32_t what, uint32_t namespace_id)
{
    return admin_do((struct command){.code = ADMIN_IDENTIFY,
                                     .namespace_id = namespace_id,
                                     .page = platform_physical(identity),
                                     .words = {what}});
}

static enum status create_queues(void)
{
    /* 7.6.1: first set the number of queue pairs, minus one. */
    if (admin_do((struct command){.code = ADMIN_SET_FEATURE, .words = {FEATURE_QUEUES}}) !=
        STATUS_OK) {
        return STATUS_IO_ERROR;
    }
    uint32_t size = (transfers.entries - 1) << 16 | 1;
    enum status status =
        admin_do((struct command){.code = ADMIN_CREATE_COMPLETION,
                                  .page = platform_physical(completions),
                                  .words = {size, QUEUE_CONTIGUOUS | QUEUE_INTERRUPTS}});
    if (status != STATUS_OK) {
        return status;
    }
    return admin_do((struct command){.code = ADMIN_CREATE_SUBMISSION,
                                     .page = platform_physical(commands),
                                     .words = {size, 1 << 16 | QUEUE_CONTIGUOUS}});
}

/* List those of the current controller from entry `first` on. Version 1.0 has no such list. */
static void list_namespaces(unsigned first)
{
    uint32_t ids[DISKS_MAX + 1];
    if (read32(REGISTER_VERSION) < VERSION_1_1 ||
        identify(IDENTIFY_ACTIVE_NAMESPACES, 0) != STATUS_OK) {
        return;
    }
    memcpy(ids, identity, sizeof ids);
    unsigned later = 0; /* controllers, each of which keeps room for one namespace */
    for (struct pci_function *other;
         pci_find_class(PCI_CLASS_NVME, controller_count + later, &other) == STATUS_OK;) {
        later++;
    }
    for (unsigned i = 0; ids[i] != 0 && ids[i] != UINT32_MAX; i++) {
        if (first + i + later >= DISKS_MAX) {
            platform_log(LOG_WARNING, "disk: nvme: namespaces beyond %d are not used", DISKS_MAX);
            return;
        }
        namespaces[first + i] = (struct namespace_entry){function, ids[i]};
        namespace_count = first + i + 1;
    }
}

static enum status find_shape(struct disk_shape *shape)
{
    if (identify(IDENTIFY_CONTROLLER, 0) != STATUS_OK) {
        return refuse("it does not identify itself", STATUS_IO_ERROR);
    }
    const bool can_discard = (identity[CONTROLLER_COMMANDS] & HAS_DATASET) != 0;
    unsigned transfer_shift = identity[CONTROLLER_TRANSFER_MAX];
    size_t transfer_bytes_max = MACHINE_REQUEST_BYTES_MAX;
    if (transfer_shift != 0 && transfer_shift < 8 &&
        (size_t)PAGE << transfer_shift < transfer_bytes_max) {
        transfer_bytes_max = (size_t)PAGE << transfer_shift;
    }
    if (identify(IDENTIFY_NAMESPACE, current_namespace) != STATUS_OK) {
        return refuse("it does not identify its namespace", STATUS_UNSUPPORTED);
    }
    uint64_t sectors;
    uint16_t metadata_bytes;
    const uint8_t *format =
        identity + NAMESPACE_FORMATS + FORMAT_BYTES * (identity[NAMESPACE_FORMAT] & 15);
    memcpy(&sectors, identity, sizeof sectors);
    memcpy(&metadata_bytes, format, sizeof metadata_bytes);
    sector_shift = format[FORMAT_SECTOR_SHIFT];
    if (sectors == 0) {
        return refuse("it has no active namespace (`nvme create-ns` makes one)",
                      STATUS_UNSUPPORTED);
    }
    if (sector_shift < 9 || sector_shift > 12 || metadata_bytes != 0) {
        return refuse(
            "its sectors are neither 512 nor 4096 plain bytes (`nvme format` can change that)",
            STATUS_UNSUPPORTED);
    }
    if ((identity[NAMESPACE_ATTRIBUTES] & READ_ONLY) != 0) {
        return refuse("it cannot be written", STATUS_UNSUPPORTED);
    }
    if (sectors > UINT64_MAX >> sector_shift) {
        return refuse("its namespace has a size that no disk has", STATUS_INVALID);
    }
    *shape = (struct disk_shape){.bytes = sectors << sector_shift,
                                 .transfers_max = transfers.entries - 1,
                                 .transfer_bytes_max = transfer_bytes_max,
                                 .discard_bytes_max = can_discard ? DISCARD_BYTES_MAX : 0};
    return STATUS_OK;
}

/* The device forgets what it was given, and then works with our admin queue. */
static enum status enable(void)
{
    uint32_t high = read32(REGISTER_CAPABILITIES_HIGH);
    if ((high & CAPABILITIES_HIGH_COMMANDS) == 0 || (high & CAPABILITIES_HIGH_PAGE_MIN) != 0) {
        return refuse("it does not take pages of 4096 bytes", STATUS_UNSUPPORTED);
    }
    if (REGISTER_DOORBELLS + 4ull * doorbell_stride() > function->window_bytes[REGISTERS_WINDOW]) {
        return refuse("its registers lie outside of their window", STATUS_INVALID);
    }
    write32(REGISTER_CONFIGURATION, 0);
    if (!wait_ready(0)) {
        return refuse("it does not answer to a reset", STATUS_IO_ERROR);
    }
    uint32_t entries = (read32(REGISTER_CAPABILITIES) & CAPABILITIES_ENTRIES) + 1;
    admin = (struct queue){.commands = admin_commands, .completions = admin_completions};
    transfers = (struct queue){.commands = commands, .completions = completions};
    queue_begin(&admin, 0, ADMIN_ENTRIES);
    queue_begin(&transfers, 1, entries < QUEUE_ENTRIES_MAX ? entries : QUEUE_ENTRIES_MAX);
    if (transfers.entries < 2) {
        return refuse("it has no room for a command", STATUS_INVALID);
    }
    write32(REGISTER_ADMIN_SIZES, (ADMIN_ENTRIES - 1) << 16 | (ADMIN_ENTRIES - 1));
    write_address(REGISTER_ADMIN_SUBMISSION, admin_commands);
    write_address(REGISTER_ADMIN_COMPLETION, admin_completions);
    pci_enable(function);
    write32(REGISTER_CONFIGURATION, ENTRY_SIZES | ENABLE);
    return wait_ready(STATUS_READY) ? STATUS_OK
                                    : refuse("it does not become ready", STATUS_IO_ERROR);
}

/* It may need long for a reset, or be gone. Cut off from memory it harms nobody meanwhile. */
static void stop(void)
{
    pci_disable(function);
    write32(REGISTER_CONFIGURATION, 0);
    (void)read32(REGISTER_STATUS); /* what it has written before arrives before the answer */
}

static enum status start(unsigned n, struct disk_shape *shape)
{
    if (n == 0) {
        namespace_count = controller_count = 0;
    }
    CHECK(n <= namespace_count);
    const bool is_new = n == namespace_count;
    if (is_new) {
        if (n == DISKS_MAX ||
            pci_find_class(PCI_CLASS_NVME, controller_count, &function) != STATUS_OK) {
            return STATUS_NOT_FOUND;
        }
        controller_count++;
        namespaces[namespace_count++] = (struct namespace_entry){function, FIRST_NAMESPACE};
    }
    function = namespaces[n].function;
    enum status status = pci_map_window(function, REGISTERS_WINDOW);
    if (status != STATUS_OK || function->window_bytes[REGISTERS_WINDOW] < REGISTER_DOORBELLS) {
        return refuse("its registers cannot be reached", STATUS_INVALID);
    }
    registers = function->windows[REGISTERS_WINDOW];
    under_way = 0;
    memset(submitted, 0, sizeof submitted);
    looked_at_ns = timer_now_ns();
    pci_enable_registers(function);
    if (pci_set_only_message(function, interrupt, NULL) != STATUS_OK) {
        return refuse("its MSI capability is invalid", STATUS_UNSUPPORTED);
    }
    status = enable();
    if (status != STATUS_OK) {
        return status;
    }
    if (is_new) {
        list_namespaces(n);
    }
    current_namespace = namespaces[n].id;
    status = find_shape(shape);
    if (status == STATUS_OK && create_queues() != STATUS_OK) {
        status = refuse("it refuses a queue", STATUS_IO_ERROR);
    }
    if (status != STATUS_OK) {
        stop();
    }
    return status;
}

/* 5.14.1.2: the bits of Critical Warning. Bit 1, the temperature, is not a lasting fault. */
static void set_health(struct disk_info *disk, uint8_t warnings)
{
    static const char *const reasons[] = {"its spare blocks are nearly used up", NULL,
                                          "its reliability is degraded", "it has become read-only",
                                          "its power-loss protection has failed"};
    disk->health = DISK_HEALTH_GOOD;
    for (unsigned bit = 0; bit < sizeof reasons / sizeof reasons[0]; bit++) {
        if ((warnings >> bit & 1) != 0 && reasons[bit] != NULL) {
            disk->health = DISK_HEALTH_FAILING;
            disk->health_reason = reasons[bit];
        }
    }
}

static bool describe(struct disk_info *disk)
{
    disk->sector_bytes = 1u << sector_shift;
    if (identify(IDENTIFY_CONTROLLER, 0) != STATUS_OK) {
        return false;
    }
    memcpy(disk->serial, identity + CONTROLLER_SERIAL, SERIAL_BYTES);
    memcpy(disk->model, identity + CONTROLLER_MODEL, MODEL_BYTES);
    if (current_namespace != FIRST_NAMESPACE) {
        snprintf(disk->serial + SERIAL_BYTES, sizeof disk->serial - SERIAL_BYTES, " %u",
                 (unsigned)current_namespace);
    }
    const enum status status = admin_do((struct command){.code = ADMIN_GET_LOG,
                                                         .namespace_id = UINT32_MAX,
                                                         .page = platform_physical(identity),
                                                         .words = {LOG_SMART}});
    if (status == STATUS_OK) {
        set_health(disk, identity[0]);
    }
    return status != STATUS_TIMED_OUT;
}

/* -- transfers -- */

/* 4.3: the first page from where the memory begins, then one whole page, or a list of them. */
static void list_pages(unsigned slot, struct command *command, const struct disk_transfer *transfer)
{
    uint64_t *list = page_lists[slot];
    uint64_t end = transfer->address + transfer->bytes;
    unsigned count = 0;
    command->page = transfer->address;
    for (uint64_t at = (transfer->address | (PAGE - 1)) + 1; at < end; at += PAGE) {
        CHECK(count < PAGES_MAX);
        list[count++] = at;
    }
    command->more_pages = count > 1 ? platform_physical(list) : count == 1 ? list[0] : 0;
}

static void put(unsigned slot, const struct disk_transfer *transfer)
{
    static const uint8_t codes[] = {[DISK_READ] = COMMAND_READ,
                                    [DISK_WRITE] = COMMAND_WRITE,
                                    [DISK_FLUSH] = COMMAND_FLUSH,
                                    [DISK_DISCARD] = COMMAND_DATASET};
    struct command command = {
        .code = codes[transfer->command], .id = (uint16_t)slot, .namespace_id = current_namespace};
    if (transfer->command == DISK_DISCARD) { /* 6.7, with one range */
        page_lists[slot][0] = (uint64_t)(transfer->bytes >> sector_shift) << 32;
        page_lists[slot][1] = transfer->offset >> sector_shift;
        command.page = platform_physical(page_lists[slot]);
        /* Some controllers fetch 4 KiB whatever the number of ranges. */
        command.more_pages = command.page % PAGE != 0 ? platform_physical(identity) : 0;
        command.words[1] = DATASET_DEALLOCATE;
    } else if (transfer->bytes > 0) {
        uint64_t sector = transfer->offset >> sector_shift;
        list_pages(slot, &command, transfer);
        command.words[0] = (uint32_t)sector;
        command.words[1] = (uint32_t)(sector >> 32);
        command.words[2] = (uint32_t)(transfer->bytes >> sector_shift) - 1;
    }
    under_way++;
    submitted[slot] = (struct submitted){command, NVME_RETRIES_MAX};
    queue_put(&transfers, &command);
}

/* A failed or removed controller signals nothing, so its status must be polled. */
static enum status look_at_status(void)
{
    uint64_t now_ns = timer_now_ns();
    if (under_way == 0 || now_ns - looked_at_ns < LOOK_MS * 1000000ull) {
        return STATUS_EMPTY;
    }
    looked_at_ns = now_ns;
    uint32_t status = read32(REGISTER_STATUS);
    if (status == UINT32_MAX) {
        return STATUS_CORRUPT;
    }
    if ((status & STATUS_FATAL) != 0) {
        platform_restart(disk_wants_reset);
    }
    return STATUS_EMPTY;
}

/* Submit a failed command again if it may succeed then. A flush with a media error may have lost
 * cached writes, which a second flush would not report. */
static bool retry(struct submitted *failed, uint16_t status)
{
    const bool is_loss = failed->command.code == COMMAND_FLUSH &&
                         (status & COMPLETION_TYPE) == COMPLETION_MEDIA_ERROR;
    const bool is_final =
        failed->retries_left == 0 || (status & COMPLETION_DO_NOT_RETRY) != 0 || is_loss;
    if (is_final || failed->retries_left == NVME_RETRIES_MAX) {
        platform_log(is_final ? LOG_ERROR : LOG_WARNING, "disk: nvme: opcode %u: status 0x%x%s",
                     (unsigned)failed->command.code, (unsigned)status,
                     is_final ? "" : "; retrying");
    }
    if (!is_final) {
        failed->retries_left--;
        queue_put(&transfers, &failed->command);
    }
    return !is_final;
}

static enum status take(unsigned *slot, enum status *outcome)
{
    uint16_t id, status;
    do {
        if (!queue_take(&transfers, &id, &status)) {
            return look_at_status();
        }
        if (id >= BLOCK_REQUESTS_MAX) {
            return STATUS_CORRUPT;
        }
    } while (status != 0 && retry(&submitted[id], status));
    submitted[id].retries_left = 0;
    under_way -= under_way > 0;
    *slot = id;
    *outcome = status == 0 ? STATUS_OK : STATUS_IO_ERROR;
    return STATUS_OK;
}

/* 7.6.2. The notification also follows if the queues cannot be deleted. */
static bool shut_down(void)
{
    if (admin_do((struct command){.code = ADMIN_DELETE_SUBMISSION, .words = {1}}) == STATUS_OK) {
        (void)admin_do((struct command){.code = ADMIN_DELETE_COMPLETION, .words = {1}});
    }
    write32(REGISTER_CONFIGURATION, ENTRY_SIZES | ENABLE | SHUTDOWN_NORMAL);
    const uint64_t deadline_ns = timer_now_ns() + SHUTDOWN_DEADLINE_MS * 1000000ull;
    while ((read32(REGISTER_STATUS) & STATUS_SHUTDOWN) != STATUS_SHUTDOWN_COMPLETE) {
        watchdog_feed();
        if (timer_now_ns() > deadline_ns) {
            return false;
        }
    }
    return true;
}

const struct disk_kind nvme_kind = {
    .name = "NVMe",
    .start = start,
    .describe = describe,
    .stop = stop,
    .put = put,
    .take = take,
    .shut_down = shut_down,
    .has_timeout = true,
};
