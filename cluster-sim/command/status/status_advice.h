/* Advice for an unhealthy cluster: the last lines of `eidolon status`.
 *
 * It depends only on the judged status (nodes/status/judge.h), so tests need no nodes. No advice
 * loses data:
 * - A blank disk is advised only if a majority of the other nodes is healthy, and so has all the
 *   data. The advice names what is erased.
 * - Destroying a cluster is never advised: a new one can be created beside it.
 * - Advice that removes a world says so, and first how to save it. */
#ifndef EIDOLON_COMMAND_STATUS_ADVICE_H
#define EIDOLON_COMMAND_STATUS_ADVICE_H

#include <stdio.h>

#include "cluster-sim/command/nodes/status/status.h"
#include "cluster-sim/command/state/cluster.h"

/* Print the advice to `to`; nothing if the cluster is healthy. */
void status_advise(const struct cluster *cluster, const struct cluster_status *status, FILE *to);

/* Only the advice for `node`, which is suspended. */
void status_advise_suspended(const struct cluster *cluster, const struct cluster_status *status,
                             unsigned node, FILE *to);

#endif
