#include "drivers/dpdk.h"

#include "drivers/pci.h"
#include "drivers/timer.h"

enum { CAPABILITY_EXPRESS = 0x10, CONFIGURATION_BYTES = 256 };

void dpdk_delay_us(unsigned delay_us)
{
    const uint64_t deadline_ns = timer_now_ns() + delay_us * 1000ull;
    while (timer_now_ns() < deadline_ns) {
    }
}

uint16_t dpdk_read_config(const struct pci_function *function, unsigned offset)
{
    return (uint16_t)(pci_read32(function, offset & ~3u) >> 8 * (offset & 2));
}

/* The register's offset in configuration space, or 0. */
static unsigned find_express(const struct pci_function *function, unsigned offset)
{
    const unsigned capability = pci_next_capability(function, CAPABILITY_EXPRESS, 0);
    return capability != 0 && capability + offset < CONFIGURATION_BYTES ? capability + offset : 0;
}

bool dpdk_read_express(const struct pci_function *function, unsigned offset, uint16_t *value)
{
    const unsigned at = find_express(function, offset);
    if (at != 0) {
        *value = dpdk_read_config(function, at);
    }
    return at != 0;
}

bool dpdk_write_express(struct pci_function *function, unsigned offset, uint16_t value)
{
    const unsigned at = find_express(function, offset);
    if (at != 0) {
        pci_write16(function, at, value);
    }
    return at != 0;
}
