/* SMBIOS tables, valid and damaged. test_metal_check.py reads those of SeaBIOS and OVMF. */
#include <stdio.h>
#include <string.h>

/* NOLINTNEXTLINE(bugprone-suspicious-include): metal code is in no host library */
#include "drivers/smbios.c"

#include "tests/unit/support/test.h"

static uint8_t tables[] = "\0\x09..\1\2..\3Acme\0v1\0May\0\0"
                          "\1\x08..\3\2\0\1SERIAL\0Box\0Maker\0\0"
                          "\2\x05..\1\2Short\0Hidden\0";
static uint8_t entry_point[ENTRY_BYTES];
static struct smbios_names found;

volatile void *platform_map_device(uint64_t physical, size_t bytes)
{
    if (physical == 1) {
        return bytes <= sizeof tables ? tables : NULL;
    }
    return physical == BIOS_START + 16 ? entry_point : NULL;
}

static void read_with(size_t table_bytes, uint8_t checksum_error)
{
    strcpy((char *)entry_point, "_SM3_");
    entry_point[6] = 24;
    entry_point[12] = (uint8_t)table_bytes;
    entry_point[16] = 1;
    for (size_t i = 0; i < sizeof entry_point; i++) {
        checksum_error = (uint8_t)(checksum_error - entry_point[i]);
    }
    entry_point[5] = checksum_error;
    smbios_read(0, &found);
}

TEST(test_smbios_names_omit_the_serial_and_fields_beyond_a_structure)
{
    read_with(sizeof tables, 0);
    assert_string_equal(found.firmware, "Acme v1 May");
    assert_string_equal(found.system, "Maker Box");
    assert_string_equal(found.board, "\2Short");
}

TEST(test_smbios_wrong_checksum_or_truncation_gives_no_name)
{
    read_with(sizeof tables, 1);
    assert_string_equal(found.firmware, "");
    read_with(sizeof tables - 1, 0);
    assert_string_equal(found.board, "");
}

TEST(test_smbios_any_altered_byte_stays_in_bounds)
{
    for (size_t at = 0; at < sizeof tables; at++) {
        for (unsigned step = 0; step < 256; step++) {
            tables[at]++;
            read_with(sizeof tables, 0);
            assert_true(strlen(found.system) < sizeof found.system);
        }
    }
}

int main(void)
{
    return tests_run(NULL, NULL);
}
