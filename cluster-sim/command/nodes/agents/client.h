/* A direct connection to the agent of a cluster's node, for bulk transfers. */
#ifndef EIDOLON_COMMAND_AGENT_CLIENT_H
#define EIDOLON_COMMAND_AGENT_CLIENT_H

#include "cluster-sim/command/network/owner_client.h"
#include "cluster-sim/command/state/cluster.h"

/* An unconnected client, with the keys in the working directory, which is the cluster's.
 * NULL: `reason` says why. */
struct owner_client *agent_client_new(const struct cluster *cluster, unsigned node,
                                      char reason[REASON_BYTES_MAX]);

#endif
