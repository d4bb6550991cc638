/* Builds GRUB for an installed disk, for BIOS and UEFI, with the distribution's tools. It holds no
 * keys. A BIOS boots only disks with 512-byte sectors. */
#ifndef EIDOLON_COMMAND_MEDIA_BOOT_LOADER_H
#define EIDOLON_COMMAND_MEDIA_BOOT_LOADER_H

#include <stddef.h>
#include <stdint.h>

#include "cluster-sim/command/base/outcome.h"

struct boot_loader {
    struct boot_loader_image {
        char *data;
        size_t bytes;
    } mbr,                       /* one sector, without partitions */
        core,                    /* the start of the BIOS boot partition */
        esp;                     /* the ESP up to its last used cluster */
    uint64_t environment_offset; /* in the ESP */
};

/* For a boot module of `module_bytes`. FAILED, reported. Free *loader in any case. */
MUST_CHECK enum outcome boot_loader_build(uint32_t sector_bytes, size_t module_bytes,
                                          struct boot_loader *loader);
void boot_loader_free(struct boot_loader *loader);

#endif
