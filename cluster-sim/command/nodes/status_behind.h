/* How far nodes are behind, and when that is not well: part of the judgement of status_judge.h. */
#ifndef EIDOLON_COMMAND_STATUS_BEHIND_H
#define EIDOLON_COMMAND_STATUS_BEHIND_H

#include "cluster-sim/command/nodes/status.h"
#include "cluster-sim/command/state/cluster.h"

/* A node that still reads its image or applies its log after a start: `reason` says how far it is,
 * unless one stands there already. */
void status_judge_start(struct node_status *node);

/* Set each node's `behind_ms`, the larger of what it tells itself and what `leader` (0: none) tells of
 * it, and `reason` where that is too much. */
void status_judge_behind(const struct cluster *cluster, struct cluster_status *status,
                         unsigned leader);

#endif
