/* Parses the ACPI tables for power management, the PM timer and IOMMUs (ACPI 6.4, 4.8 and 5.2).
 *
 * Firmware is not trusted: each table's length, checksum and address are checked before use.
 * Missing features are tolerated. AML is never executed, only searched for the power-off value. */
#ifndef EIDOLON_DRIVERS_ACPI_H
#define EIDOLON_DRIVERS_ACPI_H

#include <stdbool.h>
#include <stdint.h>

enum {
    ACPI_ROOT_BYTES = 36,
    ACPI_TIMER_HZ = 3579545,
    ACPI_TIMER_MASK = 0xffffff, /* every PM timer has at least 24 bits */
};

enum acpi_space { ACPI_SPACE_MEMORY, ACPI_SPACE_PORTS, ACPI_SPACE_PCI };

/* RESET_REG: writing the byte `value` resets the machine. */
struct acpi_reset {
    uint64_t address; /* 0: absent. PCI: bus 0; device, function and offset in 16 bits each */
    enum acpi_space space;
    uint8_t value;
};

/* I/O ports from the FADT; 0: absent. */
struct acpi_power {
    uint16_t timer;
    uint16_t events[2];   /* PM1a and PM1b event blocks: status, then enable */
    uint16_t controls[2]; /* PM1a and PM1b control blocks; PM1b is optional */
    uint16_t mode;        /* SMI_CMD: writing `enable` selects ACPI mode */
    uint8_t enable;
    uint8_t event_bytes; /* size of one event block */
    bool button;         /* `events` reports the power button */
    bool can_end;        /* `end` is known */
    uint8_t end[2];      /* SLP_TYP values for S5 (power off) */
    struct acpi_reset reset;
};

/* Parse the tables below `root`, the boot loader's copy of the RSDP (zeros: none). Returns false
 * and zeroes *power if they are missing or corrupt. During boot only. */
bool acpi_read(const uint8_t root[ACPI_ROOT_BYTES], struct acpi_power *power);

/* A table with a valid length and checksum, including its header. It stays mapped. */
struct acpi_table {
    const volatile uint8_t *at;
    uint32_t bytes;
};

/* Find the first table with this signature, below the root that acpi_read was given. During boot
 * only. */
bool acpi_find_table(const char name[4], struct acpi_table *table);

/* The `width` (1 to 8) bytes at `offset`. Beyond the table's end, fields are zero. */
uint64_t acpi_get(const struct acpi_table *table, uint32_t offset, unsigned width);

/* The number of MCFG entries for PCI segments other than 0. As acpi_find_table. */
unsigned acpi_count_other_segments(void);

struct acpi_iommu {
    uint64_t registers; /* physical, aligned to a page */
    bool is_amd;
};

/* List up to `count_max` IOMMUs of the DMAR and IVRS tables, and return how many. IVRS may list one
 * several times. During boot only. */
unsigned acpi_list_iommus(const uint8_t root[ACPI_ROOT_BYTES], struct acpi_iommu *iommus,
                          unsigned count_max);

#endif
