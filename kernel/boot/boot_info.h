/* Boot information in a loader-independent form: from PVH (QEMU and other hypervisors) or
 * Multiboot2 (GRUB; kernel/boot/multiboot.h).
 *
 * It is read once, while the tables of kernel/boot/boot.S map the first 4 GiB. Everything needed
 * later is copied, as loaders may leave it in memory that firmware uses. */
#ifndef EIDOLON_KERNEL_BOOT_INFO_H
#define EIDOLON_KERNEL_BOOT_INFO_H

#include <stddef.h>
#include <stdint.h>

#include "drivers/acpi.h"
#include "drivers/display.h"
#include "include/status.h"
#include "kernel/limits.h"

/* Physical addresses [start, end). */
struct boot_range {
    uint64_t start, end;
};

/* In this order on the loader's command line. */
enum boot_module {
    BOOT_MODULE_CONFIGURATION, /* include/disk/boot_config.h, and its extensions */
    BOOT_MODULE_FIRST,         /* include/disk/boot_first.h: a person chose the first start */
    BOOT_MODULES,
};

enum { BOOT_COMMAND_LINE_BYTES = 256 };

struct boot_info {
    struct boot_range ram[BOOT_RAM_RANGES_MAX]; /* disjoint and not adjacent */
    unsigned ram_count;
    struct boot_range modules[BOOT_MODULES]; /* empty: there is none */
    unsigned module_count;
    uint8_t acpi_root[ACPI_ROOT_BYTES]; /* the RSDP; zeros: none */
    uint64_t efi_system_table;          /* physical; 0: booted by BIOS or PVH */
    struct display_mode display;
    char command_line[BOOT_COMMAND_LINE_BYTES]; /* cut to fit */
};

/* Add usable RAM, merging adjacent and overlapping ranges. Empty ranges are ignored, and the
 * smallest are dropped if there are too many. */
void boot_info_add_ram(struct boot_info *info, uint64_t start, uint64_t end);

/* Add the next module. Those beyond BOOT_MODULES are ignored. */
void boot_info_add_module(struct boot_info *info, uint64_t start, uint64_t end);

/* Parse the data at physical address `told` into *info (zeroed), and copy the modules. INVALID:
 * unknown loader. CORRUPT: inconsistent data. */
MUST_CHECK enum status boot_info_read(uint64_t reported, struct boot_info *info);

/* A module's first BOOT_MODULE_BYTES_MAX bytes, borrowed for ever. NOT_FOUND: there is none. */
MUST_CHECK enum status boot_info_module(enum boot_module which, const void **bytes, size_t *count);

/* The kernel's command line, borrowed for ever. It may be empty. */
const char *boot_info_command_line(void);

/* That field of what boot_info_read has parsed. */
uint64_t boot_info_efi_system_table(void);

#endif
