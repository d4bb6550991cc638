/* Builds an installed node's disk (docs/formats.md) as a sequence of writes.
 *
 * The first write marks the disk as unfinished, and only the last one makes it bootable. So an
 * interrupted installation never starts an incomplete node, and can be repeated. */
#ifndef EIDOLON_COMMAND_MEDIA_INSTALLED_DISK_H
#define EIDOLON_COMMAND_MEDIA_INSTALLED_DISK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "cluster-sim/command/base/outcome.h"
#include "cluster-sim/command/disks/bundle.h"
#include "include/agent/disk_info.h"

enum { INSTALLED_EXTENT_BYTES_MAX = 256 << 10 };

/* Everything is borrowed until installed_disk_free. */
struct installed_disk_plan {
    const struct bundle *bundle; /* for the kernel, the sizes, the first disk and the first world */
    const void *module;          /* the boot module, with its boot_owner record */
    size_t module_bytes;
    uint64_t disk_bytes; /* exactly as in struct disk_info */
    uint32_t sector_bytes;
    enum disk_holds holds;
};

/* Offset and length are multiples of 4096, except that an extent may end with the disk. */
struct installed_extent {
    uint64_t offset;
    size_t bytes;      /* at most INSTALLED_EXTENT_BYTES_MAX */
    const void *data;  /* valid until the next call */
    bool needs_flush;  /* this and all before it must be durable before the next is written */
    bool is_committal; /* the disk may boot once such an extent has been sent */
};

struct installed_disk;

/* Are GRUB and mtools installed? FAILED, reported. */
MUST_CHECK enum outcome installed_disk_check_tools(void);

/* The smallest disk for a node of `cluster`. */
uint64_t installed_disk_bytes_min(const struct cluster *cluster);

/* FAILED, reported: the disk is too small, its sector size is not 512 or 4096, the bundle does not
 * fit, or a tool is missing or fails. No key is written to a file. */
MUST_CHECK enum outcome installed_disk_build(const struct installed_disk_plan *plan,
                                             struct installed_disk **disk);

/* The sum of all extents' lengths, for progress. */
uint64_t installed_disk_total_bytes(const struct installed_disk *disk);

/* The next write; later ones may overwrite earlier ones. False: there are no more. */
bool installed_disk_next(struct installed_disk *disk, struct installed_extent *extent);

/* Wipes the keys. Accepts NULL. */
void installed_disk_free(struct installed_disk *disk);

#endif
