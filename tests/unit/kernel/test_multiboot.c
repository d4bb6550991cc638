/* What a boot loader tells (kernel/boot/boot_info.h, kernel/boot/multiboot.h): taken if it is
 * whole, refused if it reaches out of its table. */
#include <string.h>

/* NOLINTBEGIN(bugprone-suspicious-include): metal code is in no host library */
#include "kernel/boot/boot_info.c"
#include "kernel/boot/multiboot.c"

#include "tests/unit/support/test.h"
/* NOLINTEND(bugprone-suspicious-include) */

static uint8_t table[512];
static size_t table_end;
static struct boot_info info;

static int set_up(void **state)
{
    (void)state;
    memset(table, 0, sizeof table);
    info = (struct boot_info){0};
    table_end = HEADER_BYTES;
    return 0;
}

static void tag(uint32_t type, const void *content, uint32_t bytes)
{
    uint32_t front[2] = {type, HEADER_BYTES + bytes};
    memcpy(table + table_end, front, sizeof front);
    memcpy(table + table_end + HEADER_BYTES, content, bytes);
    table_end += (HEADER_BYTES + bytes + 7) / 8 * 8;
}

static enum status read_table(void)
{
    tag(TAG_END, "", 0);
    uint32_t bytes = (uint32_t)table_end;
    memcpy(table, &bytes, sizeof bytes);
    assert_int_equal(multiboot_bytes(table), table_end);
    return multiboot_read(table, table_end, &info);
}

TEST(test_multiboot_memory_module_root_and_screen_are_taken, set_up)
{
    const struct {
        struct memory_map_tag front;
        struct memory_entry entries[3];
    } map = {{sizeof(struct memory_entry), 0},
             {{0x100000, 0x700000, MEMORY_USABLE, 0},
              {0x800000, 0x8000, 4, 0},
              {0x808000, 0x10000000, MEMORY_USABLE, 0}}};
    const uint32_t module[] = {0x5000, 0x51c8, 0};
    const struct display_tag screen = {0xc0000000, 4096, 1024, 768, 32, DISPLAY_OF_COLOURS};
    tag(1, "eidolon", 8); /* the command line: nobody's */
    tag(TAG_MODULE, module, sizeof module);
    tag(TAG_MEMORY_MAP, &map, sizeof map);
    tag(TAG_DISPLAY, &screen, sizeof screen);
    tag(TAG_ACPI_ROOT, "RSD PTR new                         ", 36);
    tag(TAG_ACPI_ROOT_OLD, "RSD PTR old         ", 20);
    assert_int_equal(read_table(), STATUS_OK);
    assert_int_equal(info.module_count, 1);
    assert_int_equal(info.modules[0].start, 0x5000);
    assert_int_equal(info.modules[0].end, 0x51c8);
    assert_int_equal(info.ram_count, 2);
    assert_int_equal(info.ram[1].end, 0x10808000);
    assert_int_equal(info.display.kind, DISPLAY_PIXELS);
    assert_int_equal(info.display.width, 1024);
    assert_memory_equal(info.acpi_root, "RSD PTR new", 11);
}

/* Firmware's map may have holes, overlaps and any order. */
TEST(test_multiboot_memory_that_touches_is_joined, set_up)
{
    boot_info_add_ram(&info, 0x1000, 0x2000);
    boot_info_add_ram(&info, 0x4000, 0x5000);
    boot_info_add_ram(&info, 0x9000, 0x8000);
    assert_int_equal(info.ram_count, 2);
    boot_info_add_ram(&info, 0x1800, 0x4000);
    assert_int_equal(info.ram_count, 1);
    assert_int_equal(info.ram[0].start, 0x1000);
    assert_int_equal(info.ram[0].end, 0x5000);
}

TEST(test_multiboot_of_too_many_pieces_the_largest_stay, set_up)
{
    for (uint64_t at = 0; at < BOOT_RAM_RANGES_MAX; at++) {
        boot_info_add_ram(&info, at << 20, (at << 20) + 0x2000);
    }
    boot_info_add_ram(&info, 1ull << 40, (1ull << 40) + 0x1000);
    boot_info_add_ram(&info, 1ull << 41, 1ull << 42);
    assert_int_equal(info.ram_count, BOOT_RAM_RANGES_MAX);
    assert_int_equal(info.ram[BOOT_RAM_RANGES_MAX - 1].end, 1ull << 42);
}

TEST(test_multiboot_tag_that_reaches_out_is_refused, set_up)
{
    const uint32_t module[] = {0x5000, 0x51c8, 0};
    tag(TAG_MODULE, module, sizeof module);
    uint32_t bytes = sizeof table;
    memcpy(table + HEADER_BYTES + 4, &bytes, sizeof bytes);
    assert_int_equal(read_table(), STATUS_CORRUPT);
}

TEST(test_multiboot_tag_too_short_for_its_content_is_refused, set_up)
{
    static const uint32_t types[] = {TAG_MODULE, TAG_MEMORY_MAP, TAG_DISPLAY};
    for (unsigned at = 0; at < sizeof types / sizeof types[0]; at++) {
        set_up(state);
        tag(types[at], "four", 4);
        assert_int_equal(read_table(), STATUS_CORRUPT);
    }
}

TEST(test_multiboot_table_without_an_end_is_refused, set_up)
{
    tag(1, "eidolon", 8);
    assert_int_equal(multiboot_read(table, table_end, &info), STATUS_CORRUPT);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
