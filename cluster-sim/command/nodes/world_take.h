/* Reads a whole world, current or at a restore point, while nodes run and may fail.
 *
 * The current state is read from a temporary restore point (restore_point_hold.h); if none can be
 * taken, one node pins a checkpoint instead. Each block is authenticated. A follower's disk is read
 * first, to spare the leader; if that fails, the next. A stopped cluster's disks are read without
 * starting it. Works in the cluster's directory, or in a node's on its host with that disk alone. */
#ifndef EIDOLON_COMMAND_WORLD_TAKE_H
#define EIDOLON_COMMAND_WORLD_TAKE_H

#include <stdbool.h>
#include <stdint.h>

#include "cluster-sim/command/nodes/world_source.h"
#include "cluster-sim/command/state/cluster.h"

struct world_taker {
    const char *what; /* the command, for messages */
    uint64_t point;   /* a restore point; 0: all that was committed when the command began */
    /* Read `source` from its start and return its status; on an error, this is called again with
     * another source. Sets *failed after reporting a failure of its own. */
    enum status (*read)(void *context, struct world_source *source, bool *failed);
    void *context;
    unsigned after_node; /* a restore point is taken from a node with a higher number */
};

/* All failures are reported. */
MUST_CHECK enum outcome world_take(struct cluster *cluster, const struct world_taker *taker);

#endif
