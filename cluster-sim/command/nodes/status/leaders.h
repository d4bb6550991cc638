/* Which node leads, if several claim a majority, and whether one will, if none does.
 *
 * After a failover, a deposed leader may not know it yet; most of its voters have left its term.
 * Any other rival has a majority of its own, so it runs a second world: its disk has gone back to a
 * time when the cluster had other voters. */
#ifndef EIDOLON_COMMAND_NODES_STATUS_LEADERS_H
#define EIDOLON_COMMAND_NODES_STATUS_LEADERS_H

#include "cluster-sim/command/nodes/status/status.h"

/* The nodes that report that they lead, and hear a majority. */
node_set status_leader_claims(const struct cluster *cluster, const struct cluster_status *status);

/* No node claims to lead, but most voters answer and are linked, so one should soon. */
bool status_is_electing(const struct cluster *cluster, const struct cluster_status *status);

/* The claimant that has the current world. 0: there is none. */
unsigned status_find_leader(const struct cluster *cluster, const struct cluster_status *status);

/* Give each rival of `status->leader` a reason, and an old copy also its condition. */
void status_judge_rivals(const struct cluster *cluster, struct cluster_status *status);

#endif
