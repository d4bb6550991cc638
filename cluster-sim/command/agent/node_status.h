/* What `eidolon status` tells on a host, in the folder of its node: how that node is, whether the world
 * answers, and what to type here and on the machine that made the cluster.
 *
 * The node itself is asked by its agent, for the owner alone. So what it does is taken from its log,
 * which it writes by its first serial line. */
#ifndef EIDOLON_COMMAND_NODE_STATUS_H
#define EIDOLON_COMMAND_NODE_STATUS_H

#include <stdbool.h>

#include "cluster-sim/command/base/outcome.h"
#include "cluster-sim/command/state/cluster.h"

/* Print it; `node` is the folder's. OK: the node runs and the world answers. DEGRADED: the world does
 * without it. NO_QUORUM: no world answers. */
MUST_CHECK enum outcome node_status_print(const struct cluster *cluster, unsigned node, bool json);

#endif
