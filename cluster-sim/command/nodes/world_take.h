/* A cluster's world, of now or of a moment, for who reads all of it while nodes run and die.
 *
 * The present is kept as a temporary restore point (restore_point_hold.h), which is then read here, block
 * by block, each verified by its seal. A follower's disk is read first, to spare the leader; if that
 * fails, the next. Where no restore point can be kept, one node is asked to keep a checkpoint
 * instead. A stopped cluster stays stopped: its disks are read.
 * Works in the cluster's folder. */
#ifndef EIDOLON_COMMAND_WORLD_TAKE_H
#define EIDOLON_COMMAND_WORLD_TAKE_H

#include <stdbool.h>
#include <stdint.h>

#include "cluster-sim/command/nodes/world_source.h"
#include "cluster-sim/command/state/cluster.h"

struct world_taker {
    const char *what; /* the command, for messages */
    uint64_t point;   /* its number; 0: all that was committed when the command began */
    /* Read `source`, from its beginning. Returns what the source said, and is called again with
     * another one then. Sets *failed where it has failed itself, and said so. */
    enum status (*read)(void *context, struct world_source *source, bool *failed);
    void *context;
    unsigned after_node; /* a restore point is taken from a node with a higher number */
};

/* Whatever fails is said. */
MUST_CHECK enum outcome world_take(struct cluster *cluster, const struct world_taker *taker);

#endif
