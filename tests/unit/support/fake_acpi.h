/* A machine's ACPI tables in a small memory. */
#ifndef EIDOLON_TESTS_FAKE_ACPI_H
#define EIDOLON_TESTS_FAKE_ACPI_H

#include <stddef.h>
#include <stdint.h>

enum {
    FAKE_ACPI_MEMORY = 4096,
    FAKE_ACPI_BASE = 0x7f000, /* where it stands for the machine */
    FAKE_ACPI_TIMER = 0x608,
    FAKE_ACPI_EVENTS = 0x600,
    FAKE_ACPI_CONTROLS = 0x604,
};

extern uint8_t fake_acpi_memory[FAKE_ACPI_MEMORY];

/* What platform_map_device has to answer drivers/acpi.c; NULL outside of that memory. */
volatile void *fake_acpi_map(uint64_t physical, size_t bytes);

/* Whole tables: root, both lists, FACP, DSDT with Name(_S5_, Package() {5, 1, 0, 0}). */
void fake_acpi_reset(void);
const uint8_t *fake_acpi_root(void);
/* How many bytes of the memory hold something. */
size_t fake_acpi_bytes(void);
/* As a machine from before 2000 has it: the first list alone. */
void fake_acpi_make_old(void);
/* Let FACP say that it is so long; its checksum fits where that much is there. */
void fake_acpi_set_fixed_length(uint32_t bytes);
/* Let the checksums of root and tables fit what stands there now. */
void fake_acpi_fix_checksums(void);

#endif
