/* The processors in ACPI's MADT (ACPI 6.4, 5.2.12). The table is not trusted. */
#ifndef EIDOLON_DRIVERS_MADT_H
#define EIDOLON_DRIVERS_MADT_H

#include <stdbool.h>
#include <stdint.h>

#include "drivers/acpi.h"

enum { MADT_CORES_MAX = 256 };

struct madt_cores {
    uint32_t ids[MADT_CORES_MAX]; /* APIC ids */
    unsigned count;
};

/* List `own_id`, then each other enabled processor that the APIC's mode can address, once. One
 * thread of each physical core comes before any sibling, whose id differs only in the low
 * `thread_bits` (0 to 31). A malformed entry ends the table. */
void madt_list_cores(const struct acpi_table *madt, uint32_t own_id, unsigned thread_bits,
                     bool is_x2apic, struct madt_cores *cores);

#endif
