/* `eidolon status` in a node's directory on its host: prints the node's state, whether the world
 * answers, and which commands to run here and on the workstation.
 *
 * Only the owner can query the node, through its agent. So its state is taken from the log of its
 * first serial port. */
#ifndef EIDOLON_COMMAND_NODE_STATUS_H
#define EIDOLON_COMMAND_NODE_STATUS_H

#include <stdbool.h>

#include "cluster-sim/command/base/outcome.h"
#include "cluster-sim/command/state/cluster.h"

/* `node` is the directory's node. OK: it runs and the world answers. DEGRADED: the world runs
 * without it. NO_QUORUM: the world does not answer. */
MUST_CHECK enum outcome node_status_print(const struct cluster *cluster, unsigned node, bool json);

/* By the roster that its agent has stored. */
bool node_status_is_removed(unsigned node);

#endif
