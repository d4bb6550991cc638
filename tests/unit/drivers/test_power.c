/* ACPI's reset register, from the FADT to the write. */
#include <stdio.h>
#include <string.h>

#include "drivers/processor.h"
#include "tests/unit/support/fake_acpi.h"
#include "tests/unit/support/test.h"

static char writes[64];
static uint64_t tsc;

static void record(unsigned port, unsigned value)
{
    snprintf(writes + strlen(writes), sizeof writes - strlen(writes), "%x=%x ", port, value);
}

#define port_out8 record
#define port_out32 record
#define read_tsc() (tsc += 1000000)
/* NOLINTBEGIN(bugprone-suspicious-include): metal code is in no host library */
#include "drivers/acpi.c"
#include "drivers/power.c"
/* NOLINTEND(bugprone-suspicious-include) */

volatile void *platform_map_device(uint64_t physical, size_t bytes)
{
    return fake_acpi_map(physical, bytes);
}

void platform_log(enum log_level level, const char *format, ...)
{
    (void)level, (void)format;
}

uint64_t timer_now_ns(void)
{
    return 0;
}

static const char *reset_with(bool is_supported, uint8_t space, uint64_t address)
{
    fake_acpi_reset();
    uint8_t *fadt = memmem(fake_acpi_memory, FAKE_ACPI_MEMORY, "FACP", 4);
    fadt[113] = is_supported ? 4 : 0;
    fadt[116] = space;
    memcpy(fadt + 120, &address, sizeof address);
    fadt[128] = 0x0e;
    fake_acpi_fix_checksums();
    writes[0] = '\0';
    power_start(fake_acpi_root());
    power_reset();
    return writes;
}

TEST(test_power_reset_writes_to_each_address_space)
{
    assert_string_equal(reset_with(true, 1, 0xb2), "b2=e ");
    assert_string_equal(reset_with(true, 2, 0x001f00020045), "cf8=8000fa44 cfd=e ");
    assert_string_equal(reset_with(true, 0, FAKE_ACPI_BASE + 4000), "");
    assert_int_equal(fake_acpi_memory[4000], 0x0e);
}

TEST(test_power_reset_ignores_an_invalid_register)
{
    assert_string_equal(reset_with(false, 1, 0xb2), "");
    assert_string_equal(reset_with(true, 1, 0x100b2), "");
    assert_string_equal(reset_with(true, 2, 0x002000000044), "");
    assert_string_equal(reset_with(true, 3, 0xb2), "");
    assert_string_equal(reset_with(true, 0, 1), "");
}

int main(void)
{
    return tests_run(NULL, NULL);
}
