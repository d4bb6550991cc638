/* What the world itself tells of a cluster on hosts, where too few agents can be asked: as where all
 * nodes boot from media. What a world says has a majority, so one that answers proves a quorum. */
#ifndef EIDOLON_COMMAND_STATUS_WORLD_H
#define EIDOLON_COMMAND_STATUS_WORLD_H

#include "cluster-sim/command/nodes/status.h"
#include "cluster-sim/command/state/cluster.h"

/* Does it answer at its own address? Sets world_answers, or world_reason: why nobody knows. Takes
 * COMMAND_STATUS_DEADLINE_MS at most. */
void status_world_knock(const struct cluster *cluster, struct cluster_status *status);

#endif
