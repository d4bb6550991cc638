#include "drivers/acpi.h"

#include <stddef.h>
#include <string.h>

#include "drivers/limits.h"
#include "drivers/platform.h"

enum {
    HEADER_BYTES = 36, /* of every table; the length stands at 4 */
    HEADER_LENGTH = 4,

    ROOT_OLD_BYTES = 20,
    ROOT_REVISION = 15,
    ROOT_TABLE_32 = 16,
    ROOT_TABLE_64 = 24,

    /* The fixed description table: old places, and where a newer one has the same with 64 bits. */
    FIXED_CODE = 40,
    FIXED_CODE_64 = 140,
    FIXED_MODE_PORT = 48,
    FIXED_MODE_ENABLE = 52,
    FIXED_EVENTS_A = 56,
    FIXED_EVENTS_B = 60,
    FIXED_CONTROLS_A = 64,
    FIXED_CONTROLS_B = 68,
    FIXED_TIMER = 76,
    FIXED_EVENT_BYTES = 88,
    FIXED_FLAGS = 112,
    FIXED_RESET = 116,
    FIXED_RESET_VALUE = 128,
    FIXED_EVENTS_A_64 = 148,
    FIXED_EVENTS_B_64 = 160,
    FIXED_CONTROLS_A_64 = 172,
    FIXED_CONTROLS_B_64 = 184,
    FIXED_TIMER_64 = 208,
    FLAG_BUTTON_IS_A_DEVICE = 1 << 4,
    FLAG_HAS_RESET = 1 << 10,

    /* A register's address in the newer form: kind of space, three bytes of widths, address. */
    ADDRESS_VALUE = 4,

    /* PCI Firmware Specification 3.0, 4.1.2. */
    MCFG_ENTRIES = 44,
    MCFG_ENTRY_BYTES = 16,
    MCFG_SEGMENT = 8,

    /* DMAR (VT-d, 8.3) and IVRS (AMD IOMMU, 5.2) are lists of blocks that begin alike. */
    BLOCKS_START = 48,
    BLOCK_LENGTH = 2,
    BLOCK_REGISTERS = 8,
    BLOCK_HEADER_BYTES = 4,
    DMAR_DRHD = 0,
    IVRS_IVHD_FIXED = 0x10,
    IVRS_IVHD_EXTENDED = 0x11,
    IVRS_IVHD_MIXED = 0x40,

    /* The language of the tables: Name(_S5_, Package() {a, b, ...}) */
    CODE_NAME = 0x08,
    CODE_PACKAGE = 0x12,
    CODE_ZERO = 0x00,
    CODE_ONE = 0x01,
    CODE_BYTE = 0x0a,
    SLEEP_TYPE_MAX = 7,
};

static uint8_t known_root[ACPI_ROOT_BYTES];

uint64_t acpi_get(const struct acpi_table *table, uint32_t offset, unsigned width)
{
    uint64_t value = 0;
    for (unsigned at = width; at > 0 && offset + width <= table->bytes; at--) {
        value = value << 8 | table->at[offset + at - 1];
    }
    return value;
}

static uint8_t sum(const volatile uint8_t *at, uint32_t bytes)
{
    uint8_t all = 0;
    for (uint32_t i = 0; i < bytes; i++) {
        all = (uint8_t)(all + at[i]);
    }
    return all;
}

/* The table at `physical`, if it has this name and is whole. */
static bool open_table(uint64_t physical, const char name[4], struct acpi_table *table)
{
    struct acpi_table header = {physical != 0 ? platform_map_device(physical, HEADER_BYTES) : NULL,
                                HEADER_BYTES};
    uint32_t wanted;
    memcpy(&wanted, name, sizeof wanted);
    if (header.at == NULL || acpi_get(&header, 0, sizeof wanted) != wanted) {
        return false;
    }
    uint32_t bytes = (uint32_t)acpi_get(&header, HEADER_LENGTH, 4);
    if (bytes < HEADER_BYTES || bytes > ACPI_TABLE_BYTES_MAX) {
        return false;
    }
    *table = (struct acpi_table){platform_map_device(physical, bytes), bytes};
    return table->at != NULL && sum(table->at, bytes) == 0;
}

/* The table of all tables; *width: bytes of its entries. */
static bool open_list(const uint8_t root[ACPI_ROOT_BYTES], struct acpi_table *list, unsigned *width)
{
    const struct acpi_table whole = {root, ACPI_ROOT_BYTES};
    if (memcmp(root, "RSD PTR ", 8) != 0 || sum(root, ROOT_OLD_BYTES) != 0) {
        return false;
    }
    *width = 8;
    if (root[ROOT_REVISION] >= 2 && sum(root, ACPI_ROOT_BYTES) == 0 &&
        open_table(acpi_get(&whole, ROOT_TABLE_64, 8), "XSDT", list)) {
        return true;
    }
    *width = 4;
    return open_table(acpi_get(&whole, ROOT_TABLE_32, 4), "RSDT", list);
}

/* The next table of this name in the list, from entry *next on. */
static bool next_table(const struct acpi_table *list, unsigned width, const char name[4],
                       unsigned *next, struct acpi_table *table)
{
    while (*next < ACPI_TABLES_MAX && HEADER_BYTES + (*next + 1) * width <= list->bytes) {
        uint64_t physical = acpi_get(list, HEADER_BYTES + (*next)++ * width, width);
        if (open_table(physical, name, table)) {
            return true;
        }
    }
    return false;
}

static uint16_t port_of(const struct acpi_table *fixed, uint32_t old, uint32_t newer)
{
    uint64_t port = acpi_get(fixed, old, 4);
    if (port == 0 && acpi_get(fixed, newer, 1) == ACPI_SPACE_PORTS) {
        port = acpi_get(fixed, newer + ADDRESS_VALUE, 8);
    }
    return port <= UINT16_MAX ? (uint16_t)port : 0;
}

static struct acpi_reset read_reset(const struct acpi_table *fixed)
{
    static const uint64_t valid_bits[] = {
        [ACPI_SPACE_MEMORY] = UINT64_MAX,
        [ACPI_SPACE_PORTS] = UINT16_MAX,
        [ACPI_SPACE_PCI] = 0x001f000700ff,
    };
    const uint64_t space = acpi_get(fixed, FIXED_RESET, 1);
    const uint64_t address = acpi_get(fixed, FIXED_RESET + ADDRESS_VALUE, 8);
    if (fixed->bytes <= FIXED_RESET_VALUE ||
        (acpi_get(fixed, FIXED_FLAGS, 4) & FLAG_HAS_RESET) == 0 || space > ACPI_SPACE_PCI ||
        (address & ~valid_bits[space]) != 0) {
        return (struct acpi_reset){0};
    }
    return (struct acpi_reset){address, (enum acpi_space)space, fixed->at[FIXED_RESET_VALUE]};
}

static void read_fixed(const struct acpi_table *fixed, struct acpi_power *power)
{
    power->reset = read_reset(fixed);
    power->timer = port_of(fixed, FIXED_TIMER, FIXED_TIMER_64);
    power->events[0] = port_of(fixed, FIXED_EVENTS_A, FIXED_EVENTS_A_64);
    power->events[1] = port_of(fixed, FIXED_EVENTS_B, FIXED_EVENTS_B_64);
    power->controls[0] = port_of(fixed, FIXED_CONTROLS_A, FIXED_CONTROLS_A_64);
    power->controls[1] = port_of(fixed, FIXED_CONTROLS_B, FIXED_CONTROLS_B_64);
    uint64_t mode = acpi_get(fixed, FIXED_MODE_PORT, 4);
    power->mode = mode <= UINT16_MAX ? (uint16_t)mode : 0;
    power->enable = (uint8_t)acpi_get(fixed, FIXED_MODE_ENABLE, 1);
    power->event_bytes = (uint8_t)acpi_get(fixed, FIXED_EVENT_BYTES, 1);
    power->button = power->events[0] != 0 && power->event_bytes >= 4 &&
                    (acpi_get(fixed, FIXED_FLAGS, 4) & FLAG_BUTTON_IS_A_DEVICE) == 0;
}

/* A constant at *at, which moves behind it. */
static bool take_constant(const struct acpi_table *code, uint32_t *at, uint8_t *value)
{
    uint8_t first = (uint8_t)acpi_get(code, (*at)++, 1);
    *value = first == CODE_BYTE ? (uint8_t)acpi_get(code, (*at)++, 1) : first;
    return *at <= code->bytes && *value <= SLEEP_TYPE_MAX &&
           (first == CODE_BYTE || first == CODE_ZERO || first == CODE_ONE);
}

/* The AML object _S5_ holds the values that power the machine off. */
static bool find_end(const struct acpi_table *code, uint8_t end[2])
{
    uint32_t name;
    memcpy(&name, "_S5_", sizeof name);
    for (uint32_t at = HEADER_BYTES; at + sizeof name < code->bytes; at++) {
        if (code->at[at] != '_' || acpi_get(code, at, sizeof name) != name) {
            continue;
        }
        bool named = code->at[at - 1] == CODE_NAME ||
                     (code->at[at - 1] == '\\' && code->at[at - 2] == CODE_NAME);
        uint32_t inside = at + sizeof name;
        if (!named || acpi_get(code, inside, 1) != CODE_PACKAGE) {
            continue;
        }
        inside += 1;
        inside += 1 + (uint32_t)(acpi_get(code, inside, 1) >> 6); /* how long the package is */
        inside += 1;                                              /* how many elements it has */
        uint8_t found[2];
        if (take_constant(code, &inside, &found[0]) && take_constant(code, &inside, &found[1])) {
            memcpy(end, found, sizeof found);
            return true;
        }
    }
    return false;
}

bool acpi_read(const uint8_t root[ACPI_ROOT_BYTES], struct acpi_power *power)
{
    struct acpi_table list;
    struct acpi_table fixed;
    struct acpi_table code;
    unsigned width;
    unsigned next = 0;
    memset(power, 0, sizeof *power);
    memcpy(known_root, root, sizeof known_root);
    if (!open_list(root, &list, &width) || !next_table(&list, width, "FACP", &next, &fixed)) {
        return false;
    }
    read_fixed(&fixed, power);
    uint64_t place = acpi_get(&fixed, FIXED_CODE_64, 8);
    if (open_table(place != 0 ? place : acpi_get(&fixed, FIXED_CODE, 4), "DSDT", &code)) {
        power->can_end = find_end(&code, power->end);
    }
    next = 0;
    while (!power->can_end && next_table(&list, width, "SSDT", &next, &code)) {
        power->can_end = find_end(&code, power->end);
    }
    return true;
}

bool acpi_find_table(const char name[4], struct acpi_table *table)
{
    struct acpi_table list;
    unsigned width;
    return open_list(known_root, &list, &width) &&
           next_table(&list, width, name, &(unsigned){0}, table);
}

unsigned acpi_count_other_segments(void)
{
    struct acpi_table list, mcfg;
    unsigned width, next = 0, count = 0;
    if (!open_list(known_root, &list, &width)) {
        return 0;
    }
    while (next_table(&list, width, "MCFG", &next, &mcfg)) {
        for (uint32_t at = MCFG_ENTRIES; at + MCFG_ENTRY_BYTES <= mcfg.bytes;
             at += MCFG_ENTRY_BYTES) {
            count += acpi_get(&mcfg, at + MCFG_SEGMENT, 2) != 0;
        }
    }
    return count;
}

static bool is_iommu(const struct acpi_table *block, bool is_amd)
{
    const uint64_t type = acpi_get(block, 0, is_amd ? 1 : 2);
    return is_amd ? type == IVRS_IVHD_FIXED || type == IVRS_IVHD_EXTENDED || type == IVRS_IVHD_MIXED
                  : type == DMAR_DRHD;
}

unsigned acpi_list_iommus(const uint8_t root[ACPI_ROOT_BYTES], struct acpi_iommu *iommus,
                          unsigned count_max)
{
    struct acpi_table list, table;
    unsigned width, count = 0;
    if (!open_list(root, &list, &width)) {
        return 0;
    }
    const bool is_amd = next_table(&list, width, "IVRS", &(unsigned){0}, &table);
    if (!is_amd && !next_table(&list, width, "DMAR", &(unsigned){0}, &table)) {
        return 0;
    }
    for (uint32_t at = BLOCKS_START; at < table.bytes && count < count_max;) {
        const struct acpi_table block = {table.at + at,
                                         (uint32_t)acpi_get(&table, at + BLOCK_LENGTH, 2)};
        if (block.bytes < BLOCK_HEADER_BYTES || block.bytes > table.bytes - at) {
            break;
        }
        const uint64_t registers = acpi_get(&block, BLOCK_REGISTERS, 8);
        if (is_iommu(&block, is_amd) && registers != 0 && registers % 4096 == 0) {
            iommus[count++] = (struct acpi_iommu){registers, is_amd};
        }
        at += block.bytes;
    }
    return count;
}
