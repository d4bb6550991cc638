/* The interface between drivers/nic/intel.c, which owns rings and interrupts, and Intel's two
 * libraries (dpdk.mk), which own reset, NVM, PHY and the semaphores shared with firmware.
 *
 * A family runs one NIC at a time. Its functions busy-wait. They never write to the NVM. */
#ifndef EIDOLON_DRIVERS_INTEL_FAMILY_H
#define EIDOLON_DRIVERS_INTEL_FAMILY_H

#include <stdbool.h>
#include <stdint.h>

#include "drivers/pci.h"

struct intel_model {
    char name[12];
    bool has_advanced_descriptors;
    bool needs_ring_flush; /* before a reset */
};

struct intel_family {
    /* The model with this PCI device id, or NULL if it is unsupported. No I/O. */
    const struct intel_model *(*identify)(uint16_t device);

    /* Reset the NIC, whose first BAR is mapped, load its address and begin autonegotiation, without
     * flow control or EEE. Returns NULL, or what failed. */
    const char *(*start)(struct pci_function *function);

    /* Adapt the started NIC to the negotiated speed. Call it whenever the link has come up. */
    void (*link_up)(void);

    /* Reset the started NIC. */
    void (*stop)(void);

    unsigned icr, ims, imc; /* offsets of the interrupt registers */
};

extern const struct intel_family intel_e1000_family, intel_igc_family;

#endif
