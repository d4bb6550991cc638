#include "tests/unit/support/fake_acpi.h"

#include <string.h>

enum {
    HEADER = 36,
    ROOT = 0,
    LIST_32 = 64,
    LIST_64 = 128,
    FIXED = 256,
    FIXED_BYTES = 276,
    CODE = 576,
    CODE_BYTES = 64,
    DMAR = CODE + CODE_BYTES,
    DMAR_BYTES = 48 + 3 * 16,
    END = DMAR + DMAR_BYTES,
};

uint8_t fake_acpi_memory[FAKE_ACPI_MEMORY];

volatile void *fake_acpi_map(uint64_t physical, size_t bytes)
{
    uint64_t at = physical - FAKE_ACPI_BASE;
    return at < FAKE_ACPI_MEMORY && bytes <= FAKE_ACPI_MEMORY - at ? fake_acpi_memory + at : NULL;
}

static void put(size_t at, uint64_t value, unsigned width)
{
    memcpy(fake_acpi_memory + at, &value, width);
}

static void seal(size_t from, size_t bytes, size_t checksum)
{
    uint8_t sum = 0;
    fake_acpi_memory[checksum] = 0;
    for (size_t at = from; at < from + bytes && at < FAKE_ACPI_MEMORY; at++) {
        sum = (uint8_t)(sum + fake_acpi_memory[at]);
    }
    fake_acpi_memory[checksum] = (uint8_t)-sum;
}

static void seal_table(size_t at)
{
    uint32_t bytes;
    memcpy(&bytes, fake_acpi_memory + at + 4, sizeof bytes);
    seal(at, bytes, at + 9);
}

void fake_acpi_fix_checksums(void)
{
    seal_table(LIST_32);
    seal_table(LIST_64);
    seal_table(FIXED);
    seal_table(CODE);
    seal_table(DMAR);
    seal(ROOT, 20, ROOT + 8);
    seal(ROOT, 36, ROOT + 32);
}

static void begin(size_t at, const char *name, uint32_t bytes)
{
    memcpy(fake_acpi_memory + at, name, 4);
    put(at + 4, bytes, 4);
}

void fake_acpi_reset(void)
{
    static const uint8_t end[] = {0x08, '_', 'S', '5', '_', 0x12, 8, 4, 0x0a, 5, 0x01, 0, 0};
    memset(fake_acpi_memory, 0, sizeof fake_acpi_memory);
    put(ROOT, 0x2052545020445352, 8); /* "RSD PTR " */
    fake_acpi_memory[ROOT + 15] = 2;
    put(ROOT + 16, FAKE_ACPI_BASE + LIST_32, 4);
    put(ROOT + 20, HEADER, 4);
    put(ROOT + 24, FAKE_ACPI_BASE + LIST_64, 8);
    begin(LIST_32, "RSDT", HEADER + 4);
    put(LIST_32 + HEADER, FAKE_ACPI_BASE + FIXED, 4);
    begin(LIST_64, "XSDT", HEADER + 16);
    put(LIST_64 + HEADER + 8, FAKE_ACPI_BASE + DMAR, 8);
    put(LIST_64 + HEADER, FAKE_ACPI_BASE + FIXED, 8);
    begin(FIXED, "FACP", FIXED_BYTES);
    put(FIXED + 40, FAKE_ACPI_BASE + CODE, 4);
    put(FIXED + 56, FAKE_ACPI_EVENTS, 4);
    put(FIXED + 64, FAKE_ACPI_CONTROLS, 4);
    put(FIXED + 76, FAKE_ACPI_TIMER, 4);
    put(FIXED + 88, 4, 1);
    begin(CODE, "DSDT", CODE_BYTES);
    memcpy(fake_acpi_memory + CODE + HEADER + 3, end, sizeof end);
    begin(DMAR, "DMAR", DMAR_BYTES);
    for (size_t block = 0; block < 3; block++) { /* the second is no IOMMU */
        put(DMAR + 48 + 16 * block, 16 << 16 | block % 2, 4);
        put(DMAR + 56 + 16 * block, 0xfed90000 + 0x1000 * block, 8);
    }
    fake_acpi_fix_checksums();
}

const uint8_t *fake_acpi_root(void)
{
    return fake_acpi_memory + ROOT;
}

size_t fake_acpi_bytes(void)
{
    return END;
}

void fake_acpi_make_old(void)
{
    fake_acpi_memory[ROOT + 15] = 0;
    put(ROOT + 20, 0, 8);
    put(ROOT + 28, 0, 8);
    seal(ROOT, 20, ROOT + 8);
}

void fake_acpi_set_fixed_length(uint32_t bytes)
{
    put(FIXED + 4, bytes, 4);
    fake_acpi_fix_checksums();
}
