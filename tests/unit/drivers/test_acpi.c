/* What firmware tells of power and time (drivers/acpi.c): found if it is whole, never believed if
 * it is not. */
#include <string.h>

/* NOLINTNEXTLINE(bugprone-suspicious-include): metal code is in no host library */
#include "drivers/acpi.c"
#include "tests/unit/support/fake_acpi.h"
#include "tests/unit/support/test.h"

static struct acpi_power power;

volatile void *platform_map_device(uint64_t physical, size_t bytes)
{
    return fake_acpi_map(physical, bytes);
}

static int set_up(void **state)
{
    (void)state;
    fake_acpi_reset();
    return 0;
}

TEST(test_acpi_whole_tables_tell_timer_button_and_end, set_up)
{
    assert_true(acpi_read(fake_acpi_root(), &power));
    assert_int_equal(power.timer, FAKE_ACPI_TIMER);
    assert_int_equal(power.events[0], FAKE_ACPI_EVENTS);
    assert_int_equal(power.controls[0], FAKE_ACPI_CONTROLS);
    assert_true(power.button);
    assert_true(power.can_end);
    assert_int_equal(power.end[0], 5);
    assert_int_equal(power.end[1], 1);
}

TEST(test_acpi_old_root_without_the_second_list_does, set_up)
{
    fake_acpi_make_old();
    assert_true(acpi_read(fake_acpi_root(), &power));
    assert_int_equal(power.timer, FAKE_ACPI_TIMER);
}

TEST(test_acpi_no_root_is_said, set_up)
{
    const uint8_t none[ACPI_ROOT_BYTES] = {0};
    assert_false(acpi_read(none, &power));
    assert_int_equal(power.timer, 0);
}

/* Whatever byte of root or tables is wrong: a checksum is, too. */
TEST(test_acpi_any_altered_byte_is_found, set_up)
{
    for (size_t at = 0; at < fake_acpi_bytes(); at++) {
        fake_acpi_memory[at] ^= 1;
        if (acpi_read(fake_acpi_root(), &power)) {
            /* Only the code may be the damaged one, or a table that nobody needs. */
            assert_int_equal(power.timer, FAKE_ACPI_TIMER);
            assert_true(!power.can_end || (power.end[0] == 5 && power.end[1] == 1));
        } else {
            assert_false(power.can_end);
        }
        fake_acpi_memory[at] ^= 1;
    }
}

TEST(test_acpi_table_longer_than_memory_is_refused, set_up)
{
    fake_acpi_set_fixed_length(ACPI_TABLE_BYTES_MAX + 1);
    assert_false(acpi_read(fake_acpi_root(), &power));
    fake_acpi_set_fixed_length(HEADER_BYTES - 1);
    assert_false(acpi_read(fake_acpi_root(), &power));
}

TEST(test_acpi_lists_iommus_up_to_a_block_with_a_wrong_length, set_up)
{
    struct acpi_iommu iommus[3] = {0};
    assert_int_equal(acpi_list_iommus(fake_acpi_root(), iommus, 1), 1);
    assert_int_equal(acpi_list_iommus(fake_acpi_root(), iommus, 3), 2);
    assert_int_equal(iommus[1].registers, 0xfed92000);
    for (uint8_t length = 0; length < 32; length++) {
        fake_acpi_memory[fake_acpi_bytes() - 16 + BLOCK_LENGTH] = length;
        fake_acpi_fix_checksums();
        assert_int_equal(acpi_list_iommus(fake_acpi_root(), iommus, 3), length == 16 ? 2 : 1);
    }
}

int main(void)
{
    return tests_run(NULL, NULL);
}
