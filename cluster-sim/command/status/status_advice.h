/* What to do about a cluster that is not well: the last lines of `eidolon status`.
 *
 * It follows from what was collected and judged alone (status_judge.h), so tests see it without nodes.
 * It promises that no advice costs data:
 *   - A blank disk is advised only where a majority of the other nodes is well, as they have all that
 *     the old one was for; what is removed by that is said.
 *   - No cluster is advised to be destroyed: another one has room beside it.
 *   - What removes a world says so, and first how to keep it. */
#ifndef EIDOLON_COMMAND_STATUS_ADVICE_H
#define EIDOLON_COMMAND_STATUS_ADVICE_H

#include <stdio.h>

#include "cluster-sim/command/nodes/status.h"
#include "cluster-sim/command/state/cluster.h"

/* Write it to `to`; nothing if all is well. */
void status_advise(const struct cluster *cluster, const struct cluster_status *status, FILE *to);

#endif
