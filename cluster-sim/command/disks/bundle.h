/* A bundle: one file with all that a host needs to run its node of a cluster.
 *
 *   eidolon-node 1       header lines, up to an empty one
 *   node N
 *   part NAME BYTES      for each part; the parts follow the empty line in this order
 *   checksum HEX         BLAKE2b, 16 bytes, of the preceding lines and all parts
 *
 * Parts: `cluster` and `boot.conf` from the cluster's directory, `kernel.elf`, `first-disk` (the
 * start of the node's initial disk), and `first-world` if the cluster starts with an existing world
 * (first_world.h). The last two are omitted once the node has been seen running: with a second
 * initial disk, a node that lost its disk would vote as if it had promised nothing (NO-AMNESIA).
 * Without them the host creates a blank disk, and the node rejoins.
 *
 * A bundle holds the cluster's keys, so its mode is 0600. It is untrusted input: all lengths and
 * the checksum are verified before anything is used. */
#ifndef EIDOLON_COMMAND_BUNDLE_H
#define EIDOLON_COMMAND_BUNDLE_H

#include <stddef.h>
#include <stdint.h>

#include "cluster-sim/command/base/outcome.h"
#include "cluster-sim/command/state/cluster.h"
#include "replicate/agent/bundle_format.h"

#define BUNDLE_BYTES_MAX                                           \
    (COMMAND_KERNEL_BYTES_MAX + 3 * COMMAND_SMALL_FILE_BYTES_MAX + \
     ((size_t)COMMAND_FIRST_WORLD_MIB_MAX << 20))

struct bundle {
    struct cluster cluster; /* parsed from the part `cluster` */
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

/* Write the bundle of `node` from the cluster's files in the working directory; `kernel` is a path.
 * Returns 0 or an errno value; after an error the old bundle is intact. */
MUST_CHECK int bundle_write(const struct cluster *cluster, unsigned node, const char *kernel);

/* Was the node of a cluster on hosts ever seen? */
MUST_CHECK bool bundle_node_is_known(unsigned node);

/* Has `recover` left a blank first disk for this lost node? It replaces the disk of its host. */
MUST_CHECK bool bundle_replaces_disk(unsigned node);

/* Record that the node has run, so that no bundle creates its initial disk again. Cheap if already
 * done. A failure is reported, and the next call retries. */
void bundle_node_was_seen(const struct cluster *cluster, unsigned node);

/* Read and verify a bundle. FAILED, reported: unreadable or invalid. Free it in any case. */
MUST_CHECK enum outcome bundle_read(const char *path, struct bundle *bundle);
void bundle_free(struct bundle *bundle);

#endif
