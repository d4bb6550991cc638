/* Intel Virtualization Technology for Directed I/O (VT-d), "Register Descriptions"; AMD I/O
 * Virtualization Technology, "IOMMU Control Register". */
#include "drivers/iommu.h"

#include "drivers/limits.h"
#include "drivers/platform.h"
#include "drivers/registers.h"
#include "drivers/timer.h"

enum {
    REGISTERS_BYTES = 4096,

    VTD_GCMD = 0x18,
    VTD_GSTS = 0x1c,
    VTD_PMEN = 0x64,
    VTD_TRANSLATION = 1u << 31,
    VTD_INTERRUPT_REMAPPING = 1 << 25,
    VTD_ONE_SHOT = 0x69000000, /* bits of GSTS that would repeat a command in GCMD */
    VTD_PROTECTED_REGIONS = 1 << 0,

    AMD_CONTROL = 0x18,
    AMD_ENABLE = 1 << 0,
    AMD_QUEUES = 3 << 2 | 7 << 12 | 3 << 28, /* commands; event, PPR and GA logs, with interrupts */
};

static enum iommu_state state;

static void raise_state(enum iommu_state to)
{
    state = to > state ? to : state;
}

/* If `bit` of the register `status` is set, write that register's bits `keep` without it to
 * `command`, and wait until it is clear. */
static void disable(volatile uint8_t *unit, unsigned status, unsigned command, uint32_t bit,
                    uint32_t keep, const char *what)
{
    const uint32_t before = register_read(unit, status);
    if (before == UINT32_MAX || (before & bit) == 0) {
        return;
    }
    register_write(unit, command, before & keep & ~bit);
    const uint64_t deadline_ns = timer_now_ns() + IOMMU_WAIT_MS * 1000000ull;
    while ((register_read(unit, status) & bit) != 0) {
        if (timer_now_ns() > deadline_ns) {
            platform_log(LOG_WARNING,
                         "iommu: %s stays on, so devices may fail; disable DMA protection in the "
                         "firmware's setup",
                         what);
            raise_state(IOMMU_STAYS_ON);
            return;
        }
    }
    raise_state(IOMMU_DISABLED);
    platform_log(LOG_INFO, "iommu: %s was on, and is disabled", what);
}

void iommu_disable_all(const uint8_t root[ACPI_ROOT_BYTES])
{
    struct acpi_iommu iommus[IOMMUS_MAX];
    const unsigned count = acpi_list_iommus(root, iommus, IOMMUS_MAX);
    for (unsigned i = 0; i < count; i++) {
        volatile uint8_t *unit = platform_map_device(iommus[i].registers, REGISTERS_BYTES);
        if (unit == NULL) {
            continue;
        }
        raise_state(IOMMU_OFF);
        if (iommus[i].is_amd) {
            disable(unit, AMD_CONTROL, AMD_CONTROL, AMD_ENABLE, ~(uint32_t)AMD_QUEUES, "AMD-Vi");
        } else {
            const uint32_t keep = ~(uint32_t)VTD_ONE_SHOT;
            disable(unit, VTD_GSTS, VTD_GCMD, VTD_TRANSLATION, keep, "DMA remapping");
            disable(unit, VTD_GSTS, VTD_GCMD, VTD_INTERRUPT_REMAPPING, keep, "interrupt remapping");
            disable(unit, VTD_PMEN, VTD_PMEN, VTD_PROTECTED_REGIONS, 0, "memory protection");
        }
    }
}

enum iommu_state iommu_state(void)
{
    return state;
}
