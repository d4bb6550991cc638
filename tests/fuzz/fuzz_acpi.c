/* What firmware tells (drivers/acpi.h). Input: whether the checksums are mended, then changes to
 * whole tables: a place in two bytes, and what stands there. */

/* NOLINTNEXTLINE(bugprone-suspicious-include): metal code is in no host library */
#include "drivers/acpi.c"
#include "tests/fuzz/support/fuzz.h"
#include "tests/unit/support/fake_acpi.h"

volatile void *platform_map_device(uint64_t physical, size_t bytes)
{
    return fake_acpi_map(physical, bytes);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes)
{
    struct fuzz_input input = {data, bytes};
    struct acpi_power power;
    bool mend = fuzz_byte(&input) % 2 != 0;
    fake_acpi_reset();
    while (input.left >= 3) {
        size_t at = fuzz_short(&input) % fake_acpi_bytes();
        fake_acpi_memory[at] = fuzz_byte(&input);
    }
    if (mend) {
        fake_acpi_fix_checksums();
    }
    if (acpi_read(fake_acpi_root(), &power)) {
        CHECK(power.end[0] <= SLEEP_TYPE_MAX);
        CHECK(power.end[1] <= SLEEP_TYPE_MAX);
    } else {
        CHECK(power.timer == 0);
        CHECK(!power.can_end);
    }
    struct acpi_iommu iommus[2];
    CHECK(acpi_list_iommus(fake_acpi_root(), iommus, 2) <= 2);
    (void)acpi_count_other_segments();
    return 0;
}
