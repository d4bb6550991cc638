/* Derives a cluster's health from the collected replies (status.h). It does no I/O, so a test can
 * produce any state by filling in a struct. */
#ifndef EIDOLON_COMMAND_STATUS_JUDGE_H
#define EIDOLON_COMMAND_STATUS_JUDGE_H

#include "cluster-sim/command/nodes/status/status.h"
#include "cluster-sim/command/state/cluster.h"

/* Could there be a quorum that no agent reports? Then the caller should query the world itself. */
bool status_is_blind(const struct cluster *cluster, const struct cluster_status *status);

/* Set `state`, `leader`, `host` and the world's activity; and each node's `state`, `unknown` and,
 * unless the node reported one, `reason`. */
void status_judge(const struct cluster *cluster, struct cluster_status *status);

#endif
