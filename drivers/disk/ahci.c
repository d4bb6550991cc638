/* The SATA disk driver: AHCI 1.3.1, ATA8-ACS. It issues one command at a time, so an error always
 * belongs to that command.
 *
 * The controller writes the disk's response to memory (`received`), so polling for it needs no
 * register read. FLUSH CACHE EXT covers every write that completed before it. */
#include "drivers/disk/disk_kind.h"

#include <assert.h>
#include <stdbool.h>
#include <string.h>

#include "drivers/disk/ahci_handoff.h"
#include "drivers/limits.h"
#include "drivers/pci.h"
#include "drivers/platform.h"
#include "drivers/registers.h"
#include "drivers/timer.h"
#include "drivers/watchdog/watchdog.h"
#include "include/machine.h"

enum {
    /* 3.1, of the controller */
    REGISTER_CAPABILITIES = 0x00,
    REGISTER_CONTROL = 0x04,
    REGISTER_INTERRUPTS = 0x08,
    REGISTER_PORTS = 0x0c,
    CAPABILITIES_64_BIT = 1u << 31,
    CONTROL_INTERRUPTS = 1 << 1,
    CONTROL_AHCI = 1u << 31,

    /* 3.3, of a port */
    PORT_FIRST = 0x100,
    PORT_BYTES = 0x80,
    PORTS_MAX = 32,
    PORT_COMMANDS = 0x00,
    PORT_RECEIVED = 0x08,
    PORT_INTERRUPTS = 0x10,
    PORT_INTERRUPTS_WANTED = 0x14,
    PORT_CONTROL = 0x18,
    PORT_TASK = 0x20,
    PORT_SIGNATURE = 0x24,
    PORT_STATUS = 0x28,
    PORT_STATUS_CONTROL = 0x2c,
    PORT_ERRORS = 0x30,
    PORT_ISSUED = 0x38,
    PORT_DEVICE_SLEEP = 0x44,
    PORT_CONTROL_START = 1 << 0,
    PORT_CONTROL_SPIN_UP = 1 << 1,
    PORT_CONTROL_POWER = 1 << 2,
    PORT_CONTROL_RECEIVE = 1 << 4,
    PORT_CONTROL_RECEIVES = 1 << 14,
    PORT_CONTROL_RUNS = 1 << 15,
    PORT_CONTROL_LINK_SLEEPS = 3 << 26, /* the controller sends it to sleep; how deep */
    PORT_STATUS_DETECTED = 15,
    PORT_STATUS_LINK = 3, /* of PORT_STATUS_DETECTED: a device, and we can speak to it */
    PORT_RESET = 1,       /* into PORT_STATUS_CONTROL for a millisecond */
    PORT_STAY_AWAKE = 3 << 8,
    DEVICE_SLEEP_ALLOWED = 1 << 0,
    INTERRUPT_ANSWER = 1 << 0,
    INTERRUPT_LINK_CHANGED = 1 << 22,
    INTERRUPT_FATAL = 7 << 27,      /* of the wire, of memory */
    INTERRUPT_TASK_ERROR = 1 << 30, /* the disk says that a command has failed */
    TASK_BUSY = 0x80 | 0x08,
    SIGNATURE_DISK = 0x101,

    COMMAND_WORDS = 5, /* of the frame that holds an ATA command */
    COMMAND_WRITE = 1 << 6,
    FRAME_FROM_HOST = 0x27,
    FRAME_IS_COMMAND = 0x80,
    RECEIVED_ANSWER = 0x40, /* where the disk's answer stands */
    DEVICE_LBA = 0x40,
    ATA_READ = 0x25,
    ATA_WRITE = 0x35,
    ATA_STANDBY_IMMEDIATE = 0xe0,
    ATA_FLUSH = 0xea,
    ATA_IDENTIFY = 0xec,
    ATA_SMART = 0xb0,
    SMART_RETURN_STATUS = 0xda, /* its feature */
    SMART_GOOD = 0xc24f,        /* bits 8 to 23 of the LBA, in the command and in its answer */
    SMART_THRESHOLD_EXCEEDED = 0x2cf4,
    ANSWER_LBA_MID = RECEIVED_ANSWER + 5,

    /* 7.16 of ACS: words of IDENTIFY DEVICE */
    IDENTITY_WORDS = 256,
    IDENTITY_SERIAL = 10,
    IDENTITY_SERIAL_WORDS = 10,
    IDENTITY_MODEL = 27,
    IDENTITY_MODEL_WORDS = 20,
    IDENTITY_ENABLED = 85,
    IDENTITY_ENABLED_SMART = 1 << 0,
    IDENTITY_COMMANDS = 83,
    IDENTITY_48_BIT_AND_FLUSH = 1 << 10 | 1 << 13,
    IDENTITY_SECTORS = 100,
    IDENTITY_SECTOR = 106,
    IDENTITY_SECTOR_VALID = 3 << 14,
    IDENTITY_SECTOR_KNOWN = 1 << 14,
    IDENTITY_SECTOR_LONG = 1 << 12,
    IDENTITY_SECTOR_WORDS = 117,

    STEP_DEADLINE_MS = 1000,  /* for the controller to do what a register asks */
    DISK_DEADLINE_MS = 15000, /* for a disk to turn and to answer */
    DETECT_MS = 20,           /* a disk shows itself within 10 */
    RESET_MS = 2,
    ISSUED_READS = 1000, /* the response reaches memory just before the command completes */
};

/* 4.2.2 and 4.2.3 */
struct command_header {
    uint16_t flags, pieces;
    uint32_t bytes_moved;
    uint64_t table;
    uint32_t reserved[4];
};

struct command_table {
    uint8_t frame[64];
    uint8_t unused[64];
    struct {
        uint64_t address;
        uint32_t reserved;
        uint32_t last_byte;
    } piece;
};

static_assert(sizeof(struct command_header) == 32, "entry of a command list");
static_assert(offsetof(struct command_table, piece) == 0x80, "where pieces of memory are named");

static struct command_header commands[32] __attribute__((aligned(1024)));
static struct command_table table __attribute__((aligned(128)));
static uint8_t received[256] __attribute__((aligned(256)));
static uint16_t identity[IDENTITY_WORDS] __attribute__((aligned(64)));

/* Ports at which something answers, in the order of PCI. Made when the first disk is asked for. */
static struct place {
    struct pci_function *function;
    unsigned port;
} places[DISKS_MAX];
static unsigned place_count;

static struct pci_function *function;
static volatile uint8_t *port;
static unsigned sector_bytes;
static unsigned slot_in_flight;
static bool busy;
static volatile bool interrupted;

static void set_bits(volatile uint8_t *window, unsigned offset, uint32_t bits)
{
    register_write(window, offset, register_read(window, offset) | bits);
}

static void clear_bits(volatile uint8_t *window, unsigned offset, uint32_t bits)
{
    register_write(window, offset, register_read(window, offset) & ~bits);
}

static void write_address(unsigned offset, const void *pointer)
{
    uint64_t physical = platform_physical(pointer);
    register_write(port, offset, (uint32_t)physical);
    register_write(port, offset + 4, (uint32_t)(physical >> 32));
}

static void interrupt(void *context)
{
    (void)context;
    interrupted = true;
}

static void pause_ms(unsigned ms)
{
    uint64_t end_ns = timer_now_ns() + ms * 1000000ull;
    while (timer_now_ns() < end_ns) {
    }
}

/* Wait until the bits `mask` of a register are `wanted`. */
static bool wait_for(volatile uint8_t *window, unsigned offset, uint32_t mask, uint32_t wanted,
                     unsigned ms)
{
    uint64_t deadline_ns = timer_now_ns() + ms * 1000000ull;
    while ((register_read(window, offset) & mask) != wanted) {
        watchdog_feed();
        if (timer_now_ns() > deadline_ns) {
            return false;
        }
    }
    return true;
}

static enum status refuse(const char *why, enum status status)
{
    platform_log(LOG_ERROR, "disk: sata: %s; it is not used", why);
    return status;
}

/* -- finding disks -- */

static volatile uint8_t *port_of(const struct pci_function *of, unsigned number)
{
    return of->windows[AHCI_WINDOW] + PORT_FIRST + number * PORT_BYTES;
}

/* 10.1.2 */
static bool stop_port(void)
{
    clear_bits(port, PORT_CONTROL, PORT_CONTROL_START);
    if (!wait_for(port, PORT_CONTROL, PORT_CONTROL_RUNS, 0, STEP_DEADLINE_MS)) {
        return false;
    }
    clear_bits(port, PORT_CONTROL, PORT_CONTROL_RECEIVE);
    return wait_for(port, PORT_CONTROL, PORT_CONTROL_RECEIVES, 0, STEP_DEADLINE_MS);
}

static void list_ports(struct pci_function *of)
{
    if (pci_map_window(of, AHCI_WINDOW) != STATUS_OK ||
        of->window_bytes[AHCI_WINDOW] < PORT_FIRST) {
        refuse("the controller's registers cannot be reached", STATUS_INVALID);
        return;
    }
    pci_enable_registers(of);
    volatile uint8_t *registers = of->windows[AHCI_WINDOW];
    ahci_handoff(of);
    register_write(registers, REGISTER_CONTROL, CONTROL_AHCI);
    uint64_t room = (of->window_bytes[AHCI_WINDOW] - PORT_FIRST) / PORT_BYTES;
    uint32_t there = register_read(registers, REGISTER_PORTS);
    there &= room < PORTS_MAX ? (1u << room) - 1 : UINT32_MAX;
    for (unsigned i = 0; i < PORTS_MAX; i++) {
        if ((there >> i & 1) != 0) {
            /* It may still write to the firmware's buffers, in memory that we reuse. */
            port = port_of(of, i);
            register_write(port, PORT_INTERRUPTS_WANTED, 0);
            (void)stop_port();
            set_bits(port, PORT_CONTROL, PORT_CONTROL_POWER | PORT_CONTROL_SPIN_UP);
        }
    }
    pause_ms(DETECT_MS);
    for (unsigned i = 0; i < PORTS_MAX && place_count < DISKS_MAX; i++) {
        if ((there >> i & 1) != 0 &&
            (register_read(port_of(of, i), PORT_STATUS) & PORT_STATUS_DETECTED) != 0) {
            places[place_count++] = (struct place){of, i};
        }
    }
}

/* -- starting one -- */

/* It may need long to stop, or be gone. Cut off from memory it harms nobody meanwhile. */
static void stop(void)
{
    pci_disable(function);
    register_write(port, PORT_INTERRUPTS_WANTED, 0);
    clear_bits(port, PORT_CONTROL, PORT_CONTROL_START);
    (void)register_read(port, PORT_STATUS); /* what it has written arrives before the answer */
}

/* 10.4.2: reset the port, whatever state firmware left. Link power management is disabled, as it
 * would look like a removed disk (3.3.5). */
static enum status reset_disk(void)
{
    clear_bits(port, PORT_CONTROL, PORT_CONTROL_LINK_SLEEPS);
    clear_bits(port, PORT_DEVICE_SLEEP, DEVICE_SLEEP_ALLOWED);
    set_bits(port, PORT_CONTROL, PORT_CONTROL_RECEIVE);
    register_write(port, PORT_STATUS_CONTROL, PORT_STAY_AWAKE | PORT_RESET);
    pause_ms(RESET_MS);
    register_write(port, PORT_STATUS_CONTROL, PORT_STAY_AWAKE);
    if (!wait_for(port, PORT_STATUS, PORT_STATUS_DETECTED, PORT_STATUS_LINK, STEP_DEADLINE_MS)) {
        return refuse("it does not come back from a reset", STATUS_IO_ERROR);
    }
    register_write(port, PORT_ERRORS, UINT32_MAX);
    if (!wait_for(port, PORT_TASK, TASK_BUSY, 0, DISK_DEADLINE_MS)) {
        return refuse("it stays busy after a reset", STATUS_IO_ERROR);
    }
    /* Drives for discs, and what multiplies ports. */
    return register_read(port, PORT_SIGNATURE) == SIGNATURE_DISK ? STATUS_OK : STATUS_EMPTY;
}

/* Hand the one command over. `address` 0: without data. */
static void issue(uint8_t command, uint64_t sector, uint64_t address, size_t bytes,
                  unsigned sectors)
{
    uint8_t frame[] = {
        FRAME_FROM_HOST,
        FRAME_IS_COMMAND,
        command,
        command == ATA_SMART ? SMART_RETURN_STATUS : 0,
        (uint8_t)sector,
        (uint8_t)(sector >> 8),
        (uint8_t)(sector >> 16),
        DEVICE_LBA,
        (uint8_t)(sector >> 24),
        (uint8_t)(sector >> 32),
        (uint8_t)(sector >> 40),
        0,
        (uint8_t)sectors,
        (uint8_t)(sectors >> 8),
    };
    memset(table.frame, 0, sizeof table.frame);
    memcpy(table.frame, frame, sizeof frame);
    table.piece.address = address;
    table.piece.last_byte = (uint32_t)bytes - 1;
    commands[0] = (struct command_header){
        .flags = (uint16_t)(COMMAND_WORDS | (command == ATA_WRITE ? COMMAND_WRITE : 0)),
        .pieces = bytes > 0,
        .table = platform_physical(&table),
    };
    received[RECEIVED_ANSWER] = 0;
    __atomic_thread_fence(__ATOMIC_RELEASE);
    register_write(port, PORT_ISSUED, 1);
}

static enum status find_shape(struct disk_shape *shape)
{
    issue(ATA_IDENTIFY, 0, platform_physical(identity), sizeof identity, 0);
    if (!wait_for(port, PORT_ISSUED, 1, 0, DISK_DEADLINE_MS)) {
        return refuse("it does not identify itself", STATUS_IO_ERROR);
    }
    __atomic_thread_fence(__ATOMIC_ACQUIRE);
    if ((identity[IDENTITY_COMMANDS] & IDENTITY_48_BIT_AND_FLUSH) != IDENTITY_48_BIT_AND_FLUSH) {
        return refuse("it has no command to flush, or none for large disks", STATUS_UNSUPPORTED);
    }
    uint64_t sectors;
    uint32_t sector_words = MACHINE_SECTOR_BYTES / 2;
    memcpy(&sectors, identity + IDENTITY_SECTORS, sizeof sectors);
    if ((identity[IDENTITY_SECTOR] & IDENTITY_SECTOR_VALID) == IDENTITY_SECTOR_KNOWN &&
        (identity[IDENTITY_SECTOR] & IDENTITY_SECTOR_LONG) != 0) {
        memcpy(&sector_words, identity + IDENTITY_SECTOR_WORDS, sizeof sector_words);
    }
    sector_bytes = sector_words * 2;
    if (sector_bytes != MACHINE_SECTOR_BYTES && sector_bytes != MACHINE_BLOCK_BYTES) {
        return refuse("its sectors have neither 512 nor 4096 bytes", STATUS_UNSUPPORTED);
    }
    if (sectors == 0 || sectors >> 48 != 0) {
        return refuse("it reports a size that no disk has", STATUS_INVALID);
    }
    *shape = (struct disk_shape){.bytes = sectors * sector_bytes,
                                 .transfers_max = 1,
                                 .transfer_bytes_max = MACHINE_REQUEST_BYTES_MAX};
    return STATUS_OK;
}

static enum status start_port(struct disk_shape *shape)
{
    if (!stop_port()) {
        return refuse("the controller does not stop", STATUS_IO_ERROR);
    }
    write_address(PORT_COMMANDS, commands);
    write_address(PORT_RECEIVED, received);
    enum status status = reset_disk();
    if (status != STATUS_OK) {
        return status;
    }
    register_write(port, PORT_INTERRUPTS, UINT32_MAX);
    set_bits(port, PORT_CONTROL, PORT_CONTROL_START);
    status = find_shape(shape);
    if (status != STATUS_OK) {
        return status;
    }
    register_write(port, PORT_INTERRUPTS, UINT32_MAX);
    register_write(port, PORT_INTERRUPTS_WANTED,
                   INTERRUPT_ANSWER | INTERRUPT_LINK_CHANGED | INTERRUPT_FATAL |
                       INTERRUPT_TASK_ERROR);
    return STATUS_OK;
}

static enum status start(unsigned n, struct disk_shape *shape)
{
    if (n == 0) {
        place_count = 0;
        for (unsigned i = 0; pci_find_class(PCI_CLASS_AHCI, i, &function) == STATUS_OK; i++) {
            list_ports(function);
        }
    }
    if (n >= place_count) {
        return STATUS_NOT_FOUND;
    }
    function = places[n].function;
    port = port_of(function, places[n].port);
    busy = interrupted = false;
    pci_enable(function);
    volatile uint8_t *registers = function->windows[AHCI_WINDOW];
    if ((register_read(registers, REGISTER_CAPABILITIES) & CAPABILITIES_64_BIT) == 0) {
        return refuse("its controller reaches only 4 GiB of memory", STATUS_UNSUPPORTED);
    }
    if (pci_set_only_message(function, interrupt, NULL) != STATUS_OK) {
        return refuse("its controller's MSI capability is invalid", STATUS_UNSUPPORTED);
    }
    enum status status = start_port(shape);
    if (status != STATUS_OK) {
        stop();
        return status;
    }
    register_write(registers, REGISTER_INTERRUPTS, UINT32_MAX);
    register_write(registers, REGISTER_CONTROL, CONTROL_AHCI | CONTROL_INTERRUPTS);
    return STATUS_OK;
}

/* -- transfers -- */

static void put(unsigned slot, const struct disk_transfer *transfer)
{
    static const uint8_t codes[] = {
        [DISK_READ] = ATA_READ, [DISK_WRITE] = ATA_WRITE, [DISK_FLUSH] = ATA_FLUSH};
    slot_in_flight = slot;
    busy = true;
    issue(codes[transfer->command], transfer->offset / sector_bytes, transfer->address,
          transfer->bytes, (unsigned)(transfer->bytes / sector_bytes));
}

/* 6.2.2.1: a failed command halts the port until it is restarted. */
static void start_again(void)
{
    clear_bits(port, PORT_CONTROL, PORT_CONTROL_START);
    bool stopped = wait_for(port, PORT_CONTROL, PORT_CONTROL_RUNS, 0, STEP_DEADLINE_MS);
    register_write(port, PORT_ERRORS, UINT32_MAX);
    register_write(port, PORT_INTERRUPTS, UINT32_MAX);
    if (!stopped || (register_read(port, PORT_TASK) & TASK_BUSY) != 0) {
        platform_restart(disk_wants_reset);
    }
    set_bits(port, PORT_CONTROL, PORT_CONTROL_START);
}

static enum status take(unsigned *slot, enum status *outcome)
{
    bool answered = __atomic_load_n(&received[RECEIVED_ANSWER], __ATOMIC_ACQUIRE) != 0;
    if (!interrupted && !(busy && answered)) {
        return STATUS_EMPTY;
    }
    interrupted = false; /* before the look: what comes behind it interrupts again */
    uint32_t causes = register_read(port, PORT_INTERRUPTS);
    register_write(port, PORT_INTERRUPTS, causes);
    register_write(function->windows[AHCI_WINDOW], REGISTER_INTERRUPTS, UINT32_MAX);
    if (causes == UINT32_MAX || (register_read(port, PORT_STATUS) & PORT_STATUS_DETECTED) == 0) {
        return STATUS_CORRUPT; /* it was pulled */
    }
    if ((causes & (INTERRUPT_FATAL | INTERRUPT_LINK_CHANGED)) != 0) {
        platform_restart(disk_wants_reset);
    }
    bool refused = (causes & INTERRUPT_TASK_ERROR) != 0;
    unsigned reads = answered ? ISSUED_READS : 1;
    while (busy && !refused && reads > 0 && (register_read(port, PORT_ISSUED) & 1) != 0) {
        reads--;
    }
    if (!busy || reads == 0) {
        return STATUS_EMPTY;
    }
    if (refused) {
        start_again();
    }
    busy = false;
    *slot = slot_in_flight;
    *outcome = refused ? STATUS_IO_ERROR : STATUS_OK;
    return STATUS_OK;
}

/* A failed command stays issued. */
static bool run_without_data(uint8_t command, uint64_t lba)
{
    const uint64_t deadline_ns = timer_now_ns() + DISK_DEADLINE_MS * 1000000ull;
    bool is_done, has_failed;
    issue(command, lba, 0, 0, 0);
    do {
        watchdog_feed();
        is_done = (register_read(port, PORT_ISSUED) & 1) == 0;
        has_failed = (register_read(port, PORT_INTERRUPTS) & INTERRUPT_TASK_ERROR) != 0;
    } while (!is_done && !has_failed && timer_now_ns() < deadline_ns);
    return is_done && !has_failed;
}

static void copy_string(char *text, const uint16_t *words, size_t count)
{
    for (size_t at = 0; at < count; at++) {
        text[2 * at] = (char)(words[at] >> 8);
        text[2 * at + 1] = (char)words[at];
    }
}

static bool describe(struct disk_info *disk)
{
    copy_string(disk->serial, identity + IDENTITY_SERIAL, IDENTITY_SERIAL_WORDS);
    copy_string(disk->model, identity + IDENTITY_MODEL, IDENTITY_MODEL_WORDS);
    disk->sector_bytes = sector_bytes;
    if ((identity[IDENTITY_ENABLED] & IDENTITY_ENABLED_SMART) == 0) {
        return true;
    }
    if (!run_without_data(ATA_SMART, SMART_GOOD << 8)) {
        return false;
    }
    uint16_t verdict;
    __atomic_thread_fence(__ATOMIC_ACQUIRE);
    memcpy(&verdict, received + ANSWER_LBA_MID, sizeof verdict);
    if (verdict == SMART_THRESHOLD_EXCEEDED) {
        disk->health = DISK_HEALTH_FAILING;
        disk->health_reason = "a SMART threshold is exceeded";
    } else if (verdict == SMART_GOOD) {
        disk->health = DISK_HEALTH_GOOD;
    }
    return true;
}

static bool shut_down(void)
{
    return !busy && run_without_data(ATA_FLUSH, 0) && run_without_data(ATA_STANDBY_IMMEDIATE, 0);
}

const struct disk_kind ahci_kind = {
    .name = "SATA",
    .start = start,
    .describe = describe,
    .stop = stop,
    .put = put,
    .take = take,
    .shut_down = shut_down,
    .has_timeout = true,
};
