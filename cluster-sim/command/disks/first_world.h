/* A world on the first disks of a cluster, which goes on with it instead of giving birth to one.
 *
 * The pages stream through the nodes' own store code, which seals them with that cluster's key. If
 * they do not add up to the world's digest, no disk results.
 *
 * All nodes have the same blocks, and each its own superblocks. Nodes on hosts get both with their
 * bundles (bundle.h): nodeN/first-disk has the superblocks, and the file `first-world` all other
 * blocks that are not zeros, in ascending order. */
#ifndef EIDOLON_COMMAND_FIRST_WORLD_H
#define EIDOLON_COMMAND_FIRST_WORLD_H

#include <assert.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "cluster-sim/command/disks/backup_content.h"
#include "cluster-sim/command/state/cluster.h"
#include "cluster-sim/command/state/disk.h"
#include "include/disk_format.h"

#define FIRST_WORLD_FILE "first-world"

/* A cluster that takes the place of another one begins so far above the last term that is known of
 * there. No node of the old disks has come so far: a term costs an election. */
enum { FIRST_WORLD_TERMS_BETWEEN = 1000 };

struct first_world_block {
    uint64_t number; /* of the disk */
    uint8_t content[DISK_BLOCK_BYTES];
};

static_assert(sizeof(struct first_world_block) == 4104, "layout of the file");

struct first_world {
    const struct world_record *record; /* both are read after the last page */
    const uint64_t *digest;
    uint32_t page_count; /* for progress */
    uint64_t
        term; /* the cluster begins with it: 1, or above all that its nodes' disks had before */
    unsigned alone; /* 0: all nodes begin with the world; otherwise only this one does, as the first
                     * member, and the others join */
    /* The next page, in ascending order. EMPTY: there are no more. */
    enum status (*next)(void *context, uint32_t *page, uint8_t content[DISK_BLOCK_BYTES]);
    void *context;
};

/* A block of zeros is none on a disk, and a page of zeros none of a world. */
bool first_world_is_zero(const uint8_t content[DISK_BLOCK_BYTES]);

/* Fill the first disks of the cluster, in whose folder we work, and which has its boot
 * configurations and, if its nodes stand on this machine, the disks that disk_write_first made.
 * *error 0: the status is OK, CORRUPT (the image is not what the digest says) or what `next` said.
 * Otherwise IO_ERROR, for that errno value. */
MUST_CHECK enum status first_world_put(const struct cluster *cluster,
                                       const struct cluster_secrets *secrets,
                                       const struct first_world *world, int *error);

/* The same. Returns 0 or an errno value; EIO: it cannot be read, or its pages do not give its image.
 * ECANCELED: `next` said CLOSED. */
MUST_CHECK int first_world_write(const struct cluster *cluster,
                                 const struct cluster_secrets *secrets,
                                 const struct first_world *world);

/* Write the blocks that `data`, the content of such a file, has into the disk image `path`. Durable.
 * Returns 0 or an errno value; EINVAL: they are not what first_world_put writes. */
MUST_CHECK int first_world_unpack(const char *path, const void *data, size_t bytes);

#endif
