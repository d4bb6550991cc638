/* What becomes of moments when a running cluster gets another kernel (verbs/upgrade.h).
 *
 * Before one that knows moments, the present is kept as one. Releases 0.1 and 0.2 know none, and stand
 * aside on a disk that has any: so all are dropped before such a kernel, and the disks are of the
 * older format again. Works in the cluster's folder. */
#ifndef EIDOLON_COMMAND_PAST_RELEASES_H
#define EIDOLON_COMMAND_PAST_RELEASES_H

#include <stdbool.h>

#include "cluster-sim/command/nodes/status.h"
#include "cluster-sim/command/state/cluster.h"

/* Before the first node gets `kernel`; `status` is of now. A moment that cannot be kept is told, and
 * hinders nothing. FAILED: moments with names are in the way, a node is missing whose disk has
 * some, or that kernel could not run the world anyway; said, and all are still there. TIMED_OUT: said. */
MUST_CHECK enum outcome releases_prepare(const struct cluster *cluster,
                                         const struct cluster_status *status, const char *kernel);

/* Could nodes with `kernel` use the disks as they are? */
bool releases_may_run(const struct cluster *cluster, const char *kernel);

#endif
