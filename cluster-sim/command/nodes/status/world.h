/* Probes the world of a cluster on hosts when too few agents answer, as when all nodes boot from
 * media. A world's output is committed by a majority, so any reply proves a quorum. */
#ifndef EIDOLON_COMMAND_STATUS_WORLD_H
#define EIDOLON_COMMAND_STATUS_WORLD_H

#include "cluster-sim/command/nodes/status/status.h"
#include "cluster-sim/command/state/cluster.h"

/* Probe the world's own address for at most COMMAND_STATUS_DEADLINE_MS. Sets world_answers, or
 * world_reason if the result is unknown. */
void status_world_knock(const struct cluster *cluster, struct cluster_status *status);

#endif
