/* Asks a world's Python about the nodes whose agents do not answer. */
#ifndef EIDOLON_COMMAND_CLIENT_STATUS_ASK_H
#define EIDOLON_COMMAND_CLIENT_STATUS_ASK_H

#include "cluster-sim/command/nodes/status/status.h"
#include "cluster-sim/command/state/cluster.h"

/* Ask a reachable world for its active nodes and leader, and record that for nodes whose agent is
 * silent. Takes at most COMMAND_WORLD_TELLS_S after connecting; without a reply they stay
 * unknown. */
void status_world_ask(const struct cluster *cluster, struct cluster_status *status);

#endif
