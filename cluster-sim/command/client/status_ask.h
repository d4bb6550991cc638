/* Asks a world's Python about the nodes whose agents do not answer. */
#ifndef EIDOLON_COMMAND_CLIENT_STATUS_ASK_H
#define EIDOLON_COMMAND_CLIENT_STATUS_ASK_H

#include "cluster-sim/command/nodes/status.h"
#include "cluster-sim/command/state/cluster.h"

/* Ask a world that answers which nodes take part and which of them runs it, and note that of
 * those whose agent is silent. Takes COMMAND_WORLD_TELLS_S at most, and some more to reach it.
 * If it does not tell, they stay unknown. */
void status_world_ask(const struct cluster *cluster, struct cluster_status *status);

#endif
