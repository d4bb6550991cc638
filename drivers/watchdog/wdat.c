/* ACPI's Watchdog Action Table: the firmware lists the register accesses that make up each action.
 * The whole table is checked before the first access. */
#include "drivers/acpi.h"
#include "drivers/platform.h"
#include "drivers/processor.h"
#include "drivers/watchdog/device.h"
#include "drivers/watchdog/watchdog.h"

enum {
    TABLE_PERIOD_MS = 48,
    TABLE_COUNT_MAX = 52,
    TABLE_COUNT_MIN = 56,
    TABLE_FLAGS = 60,
    TABLE_ENTRY_COUNT = 64,
    TABLE_ENTRIES = 68,
    FLAG_ENABLED = 1 << 0,

    ENTRY_ACTION = 0,
    ENTRY_INSTRUCTION = 1,
    ENTRY_SPACE = 4,
    ENTRY_BIT_OFFSET = 6,
    ENTRY_ACCESS_SIZE = 7, /* 1, 2, 3: 8, 16, 32 bits */
    ENTRY_ADDRESS = 8,
    ENTRY_VALUE = 16,
    ENTRY_MASK = 20,
    ENTRY_BYTES = 24,
    ENTRIES_MAX = 64, /* there are 14 actions, of a few instructions each */
    PRESERVE_REGISTER = 0x80,
};

enum action {
    ACTION_RESET = 1,
    ACTION_SET_COUNTDOWN = 6,
    ACTION_GET_RUNNING = 8,
    ACTION_SET_RUNNING = 9,
    ACTION_SET_STOPPED = 11,
    ACTION_SET_REBOOT = 17,
    ACTION_GET_STATUS = 32,
    ACTION_SET_STATUS = 33,
};

enum instruction { READ_VALUE, READ_COUNTDOWN, WRITE_VALUE, WRITE_COUNTDOWN };

static struct entry {
    volatile void *memory; /* NULL: `port` */
    uint32_t value, mask;
    uint16_t port;
    uint8_t action, instruction, shift, bytes;
    bool preserves;
} entries[ENTRIES_MAX];
static uint32_t entry_count, period_ms, count_min, count_max;
static uint32_t countdown;

static uint32_t read_entry(const struct entry *entry)
{
    volatile void *at = entry->memory;
    switch (entry->bytes) {
    case 1:
        return at != NULL ? *(volatile uint8_t *)at : port_in8(entry->port);
    case 2:
        return at != NULL ? *(volatile uint16_t *)at : port_in16(entry->port);
    default:
        return at != NULL ? *(volatile uint32_t *)at : port_in32(entry->port);
    }
}

static void write_port(const struct entry *entry, uint32_t value)
{
    if (entry->bytes == 1) {
        port_out8(entry->port, (uint8_t)value);
    } else if (entry->bytes == 2) {
        port_out16(entry->port, (uint16_t)value);
    } else {
        port_out32(entry->port, value);
    }
}

static void write_entry(const struct entry *entry, uint32_t field)
{
    uint32_t value = (field & entry->mask) << entry->shift;
    if (entry->preserves) {
        value |= read_entry(entry) & ~(entry->mask << entry->shift);
    }
    if (entry->memory == NULL) {
        write_port(entry, value);
    } else if (entry->bytes == 1) {
        *(volatile uint8_t *)entry->memory = (uint8_t)value;
    } else if (entry->bytes == 2) {
        *(volatile uint16_t *)entry->memory = (uint16_t)value;
    } else {
        *(volatile uint32_t *)entry->memory = value;
    }
}

/* Returns false if a register lacks the value that the action expects. */
static bool run(enum action action)
{
    bool matches = true;
    for (const struct entry *entry = entries; entry < entries + entry_count; entry++) {
        if (entry->action != action) {
            continue;
        }
        if (entry->instruction >= WRITE_VALUE) {
            write_entry(entry, entry->instruction == WRITE_VALUE ? entry->value : countdown);
        } else if ((read_entry(entry) >> entry->shift & entry->mask) != entry->value &&
                   entry->instruction == READ_VALUE) {
            matches = false;
        }
    }
    return matches;
}

static bool has(enum action action)
{
    for (unsigned i = 0; i < entry_count; i++) {
        if (entries[i].action == action) {
            return true;
        }
    }
    return false;
}

static bool parse_entry(const struct acpi_table *table, uint32_t at, struct entry *entry)
{
    const uint64_t instruction = acpi_get(table, at + ENTRY_INSTRUCTION, 1);
    const uint64_t space = acpi_get(table, at + ENTRY_SPACE, 1);
    const uint64_t size = acpi_get(table, at + ENTRY_ACCESS_SIZE, 1);
    const uint64_t address = acpi_get(table, at + ENTRY_ADDRESS, 8);
    if (at + ENTRY_BYTES > table->bytes || size < 1 || size > 3 || address == 0) {
        return false;
    }
    *entry = (struct entry){
        .value = (uint32_t)acpi_get(table, at + ENTRY_VALUE, 4),
        .mask = (uint32_t)acpi_get(table, at + ENTRY_MASK, 4),
        .port = (uint16_t)address,
        .action = (uint8_t)acpi_get(table, at + ENTRY_ACTION, 1),
        .instruction = instruction & (PRESERVE_REGISTER - 1),
        .shift = (uint8_t)acpi_get(table, at + ENTRY_BIT_OFFSET, 1),
        .bytes = (uint8_t)(1u << (size - 1)),
        .preserves = (instruction & PRESERVE_REGISTER) != 0,
    };
    if (space == ACPI_SPACE_MEMORY && address % entry->bytes == 0) {
        entry->memory = platform_map_device(address, entry->bytes);
    }
    return entry->instruction <= WRITE_COUNTDOWN && entry->shift < 8 * entry->bytes &&
           (entry->memory != NULL || (space == ACPI_SPACE_PORTS && address <= UINT16_MAX));
}

/* A watchdog with a shorter or unknown timeout could reset a healthy node. */
static bool parse_table(const struct acpi_table *table)
{
    period_ms = (uint32_t)acpi_get(table, TABLE_PERIOD_MS, 4);
    count_max = (uint32_t)acpi_get(table, TABLE_COUNT_MAX, 4);
    count_min = (uint32_t)acpi_get(table, TABLE_COUNT_MIN, 4);
    entry_count = (uint32_t)acpi_get(table, TABLE_ENTRY_COUNT, 4);
    bool is_valid = entry_count <= ENTRIES_MAX && count_min <= count_max &&
                    (uint64_t)period_ms * count_max >= WATCHDOG_TIMEOUT_S * 1000;
    for (unsigned i = 0; is_valid && i < entry_count; i++) {
        is_valid = parse_entry(table, TABLE_ENTRIES + i * ENTRY_BYTES, &entries[i]);
    }
    return is_valid && has(ACTION_RESET) && has(ACTION_SET_COUNTDOWN) && has(ACTION_SET_RUNNING) &&
           has(ACTION_SET_STOPPED);
}

static bool wdat_probe(bool *has_fired)
{
    struct acpi_table table;
    if (!acpi_find_table("WDAT", &table) ||
        (acpi_get(&table, TABLE_FLAGS, 1) & FLAG_ENABLED) == 0) {
        return false;
    }
    if (!parse_table(&table)) {
        platform_log(LOG_WARNING, "watchdog: the firmware's WDAT is invalid or unsupported");
        return false;
    }
    *has_fired = has(ACTION_GET_STATUS) && run(ACTION_GET_STATUS);
    run(ACTION_SET_STATUS);
    return true;
}

static void wdat_feed(void)
{
    run(ACTION_RESET);
}

static bool wdat_start(unsigned timeout_s)
{
    const uint32_t count = (timeout_s * 1000 - 1) / period_ms + 1;
    countdown = count < count_min ? count_min : count;
    run(ACTION_SET_COUNTDOWN);
    run(ACTION_RESET);
    run(ACTION_SET_REBOOT);
    run(ACTION_SET_RUNNING);
    run(ACTION_RESET); /* some devices begin to count only now */
    return run(ACTION_GET_RUNNING);
}

static void wdat_stop(void)
{
    run(ACTION_SET_STOPPED);
}

const struct watchdog_device watchdog_wdat = {"wdat", wdat_probe, wdat_start, wdat_feed, wdat_stop};
