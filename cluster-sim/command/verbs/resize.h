/* Other sizes for a running world of Linux programs and its nodes: `eidolon resize`.
 *
 * The folder is told the new sizes first. Then node after node restarts with its new memory and
 * disk (rolling.h), and at last the host gives the world what all nodes have room for. A disk grows
 * where it is. One that is too small for a whole log cannot, as its page store would have to move:
 * its node gets a blank one and joins anew. Whatever ends this, the same command finishes it. */
#ifndef EIDOLON_COMMAND_RESIZE_H
#define EIDOLON_COMMAND_RESIZE_H

#include "cluster-sim/command/state/cluster.h"

#define RESIZE_KEEP UINT_MAX

/* The options of the command; RESIZE_KEEP: not given. */
struct resize_request {
    unsigned size_mib, memory_mib, world_memory_mib, disk_mib;
};

/* USAGE: no such size, or less than the world has. NO_QUORUM: the cluster is stopped. DEGRADED: a
 * node is not well. FAILED: this world or its nodes cannot grow, or it was interrupted. All said. */
MUST_CHECK enum outcome resize_cluster(struct cluster *cluster,
                                       const struct resize_request *request);

#endif
