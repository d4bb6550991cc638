/* `eidolon resize`: changes the sizes of a running Linux world and its nodes.
 *
 * The new sizes are first saved in the cluster's directory. A rolling restart (rolling.h) applies
 * them to the nodes, then the leader grows the world as far as all nodes allow. A disk grows in
 * place, unless it is too small for a full log: its page store would have to move, so its node
 * rejoins with a blank disk. After an interruption, the same command finishes the resize. */
#ifndef EIDOLON_COMMAND_RESIZE_H
#define EIDOLON_COMMAND_RESIZE_H

#include "cluster-sim/command/state/cluster.h"

#define RESIZE_KEEP UINT_MAX

/* The options of the command; RESIZE_KEEP: not given. */
struct resize_request {
    unsigned size_mib, memory_mib, world_memory_mib, disk_mib;
    unsigned cores;  /* 0: not given */
    const char *cpu; /* NULL: not given */
};

/* USAGE: an invalid size, or less than the world has. NO_QUORUM: the cluster is stopped. DEGRADED:
 * a node is unhealthy. FAILED: the world or its nodes cannot grow, or interrupted. All reported. */
MUST_CHECK enum outcome resize_cluster(struct cluster *cluster,
                                       const struct resize_request *request);

#endif
