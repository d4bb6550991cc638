/* Disables the IOMMUs that firmware with pre-boot DMA protection leaves on: our drivers give devices
 * physical addresses, and their interrupts are not remapped. */
#ifndef EIDOLON_DRIVERS_IOMMU_H
#define EIDOLON_DRIVERS_IOMMU_H

#include "drivers/acpi.h"

/* Call after pci_start, which stops the firmware's DMA. An IOMMU that is off is not written to. One
 * that stays on is logged. */
void iommu_disable_all(const uint8_t root[ACPI_ROOT_BYTES]);

/* What that call found: of several IOMMUs, the highest value. */
enum iommu_state { IOMMU_NONE, IOMMU_OFF, IOMMU_DISABLED, IOMMU_STAYS_ON };
enum iommu_state iommu_state(void);

#endif
