/* Writes an existing world to a new cluster's initial disks, so that the cluster resumes it.
 *
 * The pages stream through the nodes' own store code, which encrypts them with that cluster's key.
 * If they do not match the world's digest, no disk results.
 *
 * The nodes' disks differ only in their superblocks. Nodes on hosts get theirs in bundles
 * (bundle.h): nodeN/first-disk has the superblocks, and the file `first-world` all other nonzero
 * blocks, in ascending order. */
#ifndef EIDOLON_COMMAND_FIRST_WORLD_H
#define EIDOLON_COMMAND_FIRST_WORLD_H

#include <assert.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "cluster-sim/command/disks/backup_content.h"
#include "cluster-sim/command/state/cluster.h"
#include "cluster-sim/command/state/disk.h"
#include "include/disk/format.h"
#include "replicate/agent/bundle_format.h"
#include "replicate/world/restore_point_list.h"

#define FIRST_WORLD_FILE "first-world"

/* A cluster that replaces another starts this many Raft terms above the last known one. No node
 * with an old disk can have got that far, as each term takes an election. */
enum { FIRST_WORLD_TERMS_BETWEEN = 1000 };

struct store_file;

/* What `recover` adds. */
struct first_world_survivor {
    unsigned node;                    /* the only initial member, which the others join */
    const struct moment_list *points; /* NULL: none are kept */
    /* Adds their images, once the world is written. Fails as `next` does. */
    enum status (*add_images)(void *context, struct store_file *file);
    void *context;
};

struct first_world {
    const struct world_record *record; /* both are read after the last page */
    const uint64_t *digest;
    uint32_t page_count; /* for progress */
    uint64_t term;       /* initial Raft term: 1, or above all on the old disks */
    const struct first_world_survivor *survivor; /* NULL: all nodes start with the world */
    struct retention retention;                  /* valid, or zeros */
    /* The next page, in ascending order. EMPTY: there are no more. */
    enum status (*next)(void *context, uint32_t *page, uint8_t content[DISK_BLOCK_BYTES]);
    void *context;
};

/* Is it all zeros? Such blocks and pages are not stored. */
bool first_world_is_zero(const uint8_t content[DISK_BLOCK_BYTES]);

/* Fill the initial disks. The working directory is the cluster's, with its boot configurations and,
 * for a local cluster, the disks from disk_write_first. If *error is 0: OK, CORRUPT (digest
 * mismatch) or the status of `next`. Otherwise IO_ERROR, and *error is the errno value. For hosts
 * it names the published ports that will be closed there (published_ports.h). */
MUST_CHECK enum status first_world_put(const struct cluster *cluster,
                                       const struct cluster_secrets *secrets,
                                       const struct first_world *world, int *error);

/* As first_world_put, but returns 0 or an errno value. EIO: the world is unreadable or does not
 * match its digest. ECANCELED: `next` returned CLOSED. */
MUST_CHECK int first_world_write(const struct cluster *cluster,
                                 const struct cluster_secrets *secrets,
                                 const struct first_world *world);

/* Write the blocks in `data`, the content of FIRST_WORLD_FILE, to the disk image `path` and sync
 * it. Returns 0 or an errno value; EINVAL: malformed. */
MUST_CHECK int first_world_unpack(const char *path, const void *data, size_t bytes);

#endif
