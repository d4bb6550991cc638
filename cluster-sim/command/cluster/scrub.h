/* `eidolon scrub`, for some nodes. */
#ifndef EIDOLON_COMMAND_CLUSTER_SCRUB_H
#define EIDOLON_COMMAND_CLUSTER_SCRUB_H

#include "cluster-sim/command/state/cluster.h"

/* DEGRADED: a node did not finish, or could not repair a block. Every failure is reported. */
MUST_CHECK enum outcome scrub_nodes(const struct cluster *cluster, node_set nodes, bool is_json);

#endif
