/* The list of processors, from correct and from wrong tables. */
#include <stdlib.h>
#include <string.h>

/* NOLINTBEGIN(bugprone-suspicious-include): metal code is in no host library */
#include "drivers/acpi.c"
#include "drivers/madt.c"

#include "tests/unit/support/test.h"
/* NOLINTEND(bugprone-suspicious-include) */

#define WORD(n) (n) & 255, (n) >> 8 & 255, (n) >> 16 & 255, (n) >> 24 & 255
#define XAPIC(id, flags) 0, 8, 77, id, WORD(flags)
#define X2APIC(id, flags) 9, 16, 0, 0, WORD(id), WORD(flags), WORD(77)
#define IO_APIC 1, 12, 5, 5, WORD(1), WORD(1)
#define EXPECT(...) expect((uint32_t[]){__VA_ARGS__}, sizeof(uint32_t[]){__VA_ARGS__})

static struct madt_cores listed;

volatile void *platform_map_device(uint64_t physical, size_t bytes)
{
    (void)physical, (void)bytes;
    return NULL;
}

/* The table has its exact size, so ASan sees an overrun. */
static void parse(const void *entries, uint32_t bytes, uint32_t own, unsigned bits, bool is_x2apic)
{
    uint8_t *table = calloc(1, 44 + bytes);
    if (table == NULL) {
        abort();
    }
    memcpy(table + 44, entries, bytes);
    madt_list_cores(&(struct acpi_table){table, 44 + bytes}, own, bits, is_x2apic, &listed);
    free(table);
}

static void expect(const uint32_t *ids, size_t bytes)
{
    assert_int_equal(listed.count, bytes / sizeof *ids);
    assert_memory_equal(listed.ids, ids, bytes);
}

TEST(test_madt_absent_lists_the_caller)
{
    madt_list_cores(&(struct acpi_table){0}, 7, 0, false, &listed);
    EXPECT(7);
}

TEST(test_madt_disabled_repeated_and_other_entries_are_skipped)
{
    const uint8_t entries[] = {XAPIC(0, 1),  XAPIC(1, 0),  XAPIC(2, 2), IO_APIC,    XAPIC(3, 1),
                               X2APIC(0, 1), X2APIC(4, 0), XAPIC(6, 1), XAPIC(6, 1)};
    parse(entries, sizeof entries, 3, 0, false);
    EXPECT(3, 0, 6);
}

TEST(test_madt_ids_must_be_addressable_and_no_broadcast)
{
    const uint8_t entries[] = {XAPIC(255, 1), X2APIC(UINT32_MAX, 1), X2APIC(256, 1), X2APIC(255, 1),
                               X2APIC(254, 1)};
    parse(entries, sizeof entries, 0, 0, false);
    EXPECT(0, 254);
    parse(entries, sizeof entries, 0, 0, true);
    EXPECT(0, 256, 255, 254);
}

TEST(test_madt_siblings_come_last)
{
    const uint8_t entries[] = {XAPIC(0, 1), XAPIC(1, 1), XAPIC(2, 1),
                               XAPIC(3, 1), XAPIC(4, 0), XAPIC(5, 1)};
    parse(entries, sizeof entries, 1, 1, false);
    EXPECT(1, 2, 5, 0, 3);
}

TEST(test_madt_wrong_lengths_add_no_core)
{
    const uint8_t empty[] = {XAPIC(1, 1), 0, 0, XAPIC(2, 1)}, shortened[] = {0, 4, 0, 1, IO_APIC};
    parse(empty, sizeof empty, 0, 0, false);
    EXPECT(0, 1);
    parse(shortened, sizeof shortened, 0, 0, false);
    EXPECT(0);
    const uint8_t whole[] = {X2APIC(1, 1)};
    for (uint32_t bytes = 0; bytes < sizeof whole; bytes++) {
        parse(whole, bytes, 0, 0, true);
        EXPECT(0);
    }
}

TEST(test_madt_list_is_bounded)
{
    static uint32_t entries[2 * MADT_CORES_MAX][4];
    for (uint32_t i = 0; i < 2 * MADT_CORES_MAX; i++) {
        memcpy(entries[i], (uint32_t[]){16 << 8 | 9, i, 1, i}, sizeof entries[i]);
    }
    parse(entries, sizeof entries, 0, 0, true);
    assert_int_equal(listed.count, MADT_CORES_MAX);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
