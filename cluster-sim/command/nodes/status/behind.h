/* Detects nodes with too much replication lag, for judge.h. */
#ifndef EIDOLON_COMMAND_STATUS_BEHIND_H
#define EIDOLON_COMMAND_STATUS_BEHIND_H

#include "cluster-sim/command/nodes/status/status.h"
#include "cluster-sim/command/state/cluster.h"

/* While a node loads its image or replays its log, put the progress in `reason`, if empty. */
void status_judge_start(struct node_status *node);

/* Set each node's `behind_ms` to the larger of the lags that it and `leader` (0: none) report, and
 * set `reason` if that is excessive. */
void status_judge_behind(const struct cluster *cluster, struct cluster_status *status,
                         unsigned leader);

#endif
