/* The two copies of the roster on a node's disk. Used by the node, and by the command on files.
 *
 * A stored copy has a keyed hash in place of its checksum, under the cluster's first key. So a disk
 * cannot forge one, and those of another cluster or lineage do not verify. A superblock for which
 * disk_has_roster holds promises a copy: if none verifies then, the disk is damaged. */
#ifndef EIDOLON_REPLICATE_ROSTER_DISK_H
#define EIDOLON_REPLICATE_ROSTER_DISK_H

#include "crypto/seal.h"
#include "include/disk/roster.h"
#include "include/machine.h"

#define ROSTER_DISK_OFFSET ((uint64_t)DISK_ROSTER_BLOCK_FIRST * DISK_BLOCK_BYTES)

/* What the disk has at ROSTER_DISK_OFFSET. */
struct roster_disk {
    struct roster copies[DISK_ROSTER_COPIES];
};

/* The newest copy that verifies, as an ordinary roster. False: there is none. */
MUST_CHECK bool roster_disk_decode(const struct seal_keys *keys, const struct roster_disk *disk,
                                   struct roster *out);
/* Fill both copies with a committed roster. */
void roster_disk_encode(const struct seal_keys *keys, const struct roster *roster,
                        struct roster_disk *out);

/* Synchronous. A copy that cannot be read becomes zeros. `out` is aligned to a block. */
void roster_disk_read(const struct machine *machine, struct roster_disk *out);
/* Synchronous and durable. The worse copy is replaced first, so a power cut leaves the old roster
 * or the new one. `scratch` is aligned to a block. IO_ERROR. */
MUST_CHECK enum status roster_disk_write(const struct machine *machine,
                                         const struct seal_keys *keys, const struct roster *roster,
                                         struct roster_disk *scratch);

#endif
