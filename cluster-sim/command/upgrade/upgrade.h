/* `eidolon upgrade`: a rolling upgrade of a running cluster.
 *
 * Nodes restart with the new kernel one at a time (rolling.h); one that is already down goes first.
 * The only state is which kernel each node runs, so the next call resumes an interrupted upgrade.
 * If a node stays unhealthy, all roll back to DIR/kernel.before. The cluster's background process
 * (its switch and port forwards, network/background.h) keeps running, with its connections.
 * Parts that are older than the previous release restart at once instead (upgrade_restart.h). */
#ifndef EIDOLON_COMMAND_UPGRADE_H
#define EIDOLON_COMMAND_UPGRADE_H

#include "cluster-sim/command/state/cluster.h"

/* Upgrade all nodes to the kernel `named`, a path as the caller sees it; NULL: this command's.
 * FAILED: rolled back, refused without a change, or interrupted. NO_QUORUM: the cluster is stopped,
 * or too few nodes run. DEGRADED: the wait for a healthy cluster timed out, or a node is unhealthy
 * and no rollback fixed it. All reported. */
MUST_CHECK enum outcome upgrade_cluster(struct cluster *cluster, const char *named);

#endif
