/* Handles restore points when a running cluster changes its kernel (upgrade/upgrade.h).
 *
 * If the new kernel supports them, one is created first. Releases 0.1 and 0.2 do not, and refuse a
 * disk that has any: before such a downgrade all are dropped, which returns the disks to the older
 * format. Works in the cluster's directory. */
#ifndef EIDOLON_COMMAND_PAST_RELEASES_H
#define EIDOLON_COMMAND_PAST_RELEASES_H

#include <stdbool.h>

#include "cluster-sim/command/nodes/status/status.h"
#include "cluster-sim/command/state/cluster.h"

/* Call it before the first node gets `kernel`, with a current `status`. Failure to create a restore
 * point is only a notice. FAILED, with none dropped: some are named, a node that has some is down,
 * or that kernel could not run the world or keep the retention. TIMED_OUT. Both are reported. */
MUST_CHECK enum outcome releases_prepare(const struct cluster *cluster,
                                         const struct cluster_status *status, const char *kernel);

/* Could nodes with `kernel` use the disks as they are? */
bool releases_may_run(const struct cluster *cluster, const char *kernel);

#endif
