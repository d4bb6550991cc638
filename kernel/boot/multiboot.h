/* Parses the Multiboot2 boot information (Multiboot2 Specification 2.0, 3.6), a table of tags. The
 * Multiboot2 header is in kernel/boot/boot.S. */
#ifndef EIDOLON_KERNEL_MULTIBOOT_H
#define EIDOLON_KERNEL_MULTIBOOT_H

#include "kernel/boot/boot_info.h"

/* The table's total size, from its first 8 bytes; 0: invalid. */
size_t multiboot_bytes(const uint8_t *table);

/* Parse the memory map, modules, RSDP and framebuffer into *info. Unknown tags are skipped.
 * CORRUPT: a tag overruns the table or is truncated; *info is then undefined. */
MUST_CHECK enum status multiboot_read(const uint8_t *table, size_t bytes, struct boot_info *info);

#endif
