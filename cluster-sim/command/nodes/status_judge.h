/* How a cluster is, from what was collected of it (status.h).
 *
 * It asks nobody and reads no file: the same answers give the same judgement, so a test makes any
 * state that nodes can be in by filling in a struct. */
#ifndef EIDOLON_COMMAND_STATUS_JUDGE_H
#define EIDOLON_COMMAND_STATUS_JUDGE_H

#include "cluster-sim/command/nodes/status.h"
#include "cluster-sim/command/state/cluster.h"

/* May there be a majority that no agent tells of? Then the world itself is to be asked. */
bool status_is_blind(const struct cluster *cluster, const struct cluster_status *status);

/* Set what follows from the answers: `state`, `leader`, `host` and what the world does; of each node
 * `state`, `unknown` and, unless it told one itself, `reason`. */
void status_judge(const struct cluster *cluster, struct cluster_status *status);

#endif
