/* A bundle: one file with all that a host needs to run its node of a cluster.
 *
 *   eidolon-node 1          lines, up to an empty one
 *   node N
 *   part NAME BYTES         for each part; they stand behind the empty line in this order
 *   checksum HEX            BLAKE2b, 16 bytes, of the lines before and all parts
 *
 * Parts: `cluster` and `boot.conf` as in the cluster's folder, `kernel.elf`, and `first-disk`, with
 * which the node's first disk begins; beside it `first-world`, if the cluster goes on with a world
 * (first_world.h). These two are left out as soon as the node was seen alive: a cluster must never
 * get a second first disk of one node, as who lost a disk would go on as if it had promised nothing
 * (NO-AMNESIA). Without them the host makes a blank disk, which joins by itself.
 *
 * A bundle holds the cluster's keys: mode 0600. Where it comes from is not trusted: all lengths and
 * the checksum are verified before anything is used. */
#ifndef EIDOLON_COMMAND_BUNDLE_H
#define EIDOLON_COMMAND_BUNDLE_H

#include <stddef.h>
#include <stdint.h>

#include "cluster-sim/command/base/outcome.h"
#include "cluster-sim/command/state/cluster.h"

enum bundle_part {
    BUNDLE_CLUSTER,
    BUNDLE_BOOT_CONFIGURATION,
    BUNDLE_FIRST_DISK,  /* may be missing: 0 bytes */
    BUNDLE_FIRST_WORLD, /* the same; never without the one before */
    BUNDLE_KERNEL,
    BUNDLE_PARTS,
};

enum { BUNDLE_CHECKSUM_BYTES = 16 };
#define BUNDLE_BYTES_MAX                                           \
    (COMMAND_KERNEL_BYTES_MAX + 3 * COMMAND_SMALL_FILE_BYTES_MAX + \
     ((size_t)COMMAND_FIRST_WORLD_MIB_MAX << 20))

struct bundle {
    struct cluster cluster; /* as the part `cluster` says */
    unsigned node;
    uint8_t checksum[BUNDLE_CHECKSUM_BYTES];
    uint8_t cluster_checksum[BUNDLE_CHECKSUM_BYTES]; /* the same of the part `cluster` alone */
    struct {
        const char *data; /* in `memory` */
        size_t bytes;
    } parts[BUNDLE_PARTS];
    char *memory;
    size_t memory_bytes;
};

/* Write the bundle of `node` from what the folder holds, in which we work; `kernel` is a path.
 * Returns 0 or an errno value; an older bundle stands then. */
MUST_CHECK int bundle_write(const struct cluster *cluster, unsigned node, const char *kernel);

/* Was the node of a cluster on hosts ever seen? */
MUST_CHECK bool bundle_node_is_known(unsigned node);

/* The node was seen alive: its disk is made, so no bundle makes that one again. Cheap when it is
 * done already. What fails is told and tried again at the next call. */
void bundle_node_was_seen(const struct cluster *cluster, unsigned node);

/* Read and check the bundle at `path`. FAILED: it cannot be read, or is none; said. Free it in any
 * case. */
MUST_CHECK enum outcome bundle_read(const char *path, struct bundle *bundle);
void bundle_free(struct bundle *bundle);

#endif
