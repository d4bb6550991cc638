/* Waits until the cluster has followed a roster: for as long as it makes progress, and
 * COMMAND_UPGRADE_NODE_MS more. Failovers do not end a wait. Each function prints progress, and
 * leaves a current *status with a leader. TIMED_OUT, NO_QUORUM, FAILED: reported. */
#ifndef EIDOLON_COMMAND_FLEET_MEMBERS_WAIT_H
#define EIDOLON_COMMAND_FLEET_MEMBERS_WAIT_H

#include "cluster-sim/command/nodes/status/status.h"

/* `nodes` are up to date, and have their roles, or wait only for other nodes to get votes. */
MUST_CHECK enum outcome wait_ready(const struct cluster *cluster, struct cluster_status *status,
                                   node_set nodes);

/* The wanted voters vote, and the nodes that leave are out of Raft's configuration. */
MUST_CHECK enum outcome wait_settled(const struct cluster *cluster, struct cluster_status *status);

/* Each restore point that one of `departing` has is also on a node that stays. */
MUST_CHECK enum outcome wait_copied(const struct cluster *cluster, struct cluster_status *status,
                                    node_set departing);

/* Most voters are ready. *lack then says what the nodes other than `departing` are not known to
 * hold, or is NULL. */
MUST_CHECK enum outcome wait_inventory(const struct cluster *cluster, struct cluster_status *status,
                                       node_set departing, const char **lack);

#endif
