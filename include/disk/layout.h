/* The regions of a bare-metal node's disk. Found by drivers/disk/, and used by the built-in agent
 * (replicate/agent/). A node on a host has only `data`, which is its whole disk.
 *
 * An installed disk has a GPT, and all regions. A node that boots from its own ISO has no GPT: its
 * store begins at byte 0, and `state` is the end of the disk, unless the store reaches that far. */
#ifndef EIDOLON_DISK_LAYOUT_H
#define EIDOLON_DISK_LAYOUT_H

#include <stdbool.h>
#include <stdint.h>

enum {
    DISK_KERNEL_SLOTS = 2,
    DISK_KERNEL_SLOT_BYTES = 32 << 20,
    DISK_STATE_BYTES = 8 << 20,
    DISK_CONFIGURATION_BYTES = 1 << 20,
};

/* From the start of the disk, in multiples of MACHINE_BLOCK_BYTES. 0 bytes: no such region. */
struct disk_extent {
    uint64_t offset, bytes;
};

struct disk_layout {
    struct disk_extent data;  /* the store at its start; a bundle is staged in the rest */
    struct disk_extent state; /* the agent's settings, log and events, encrypted */
    struct disk_extent kernels[DISK_KERNEL_SLOTS];
    struct disk_extent configuration; /* the boot module, as it was installed */
    struct disk_extent environment;   /* GRUB's environment, which selects the kernel slot */
    struct disk_extent end; /* the node's label, or the backup GPT; a blank disk has zeros here */
};

/* The room behind the store that the bundle of a full world needs. */
static inline uint64_t disk_staging_bytes(uint64_t world_bytes)
{
    return world_bytes + world_bytes / 16 + DISK_KERNEL_SLOT_BYTES;
}

static inline bool disk_layout_is_installed(const struct disk_layout *layout)
{
    return layout->environment.bytes != 0;
}

#endif
