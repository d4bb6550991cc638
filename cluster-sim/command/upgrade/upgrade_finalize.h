/* `upgrade --finalize` (replicate/node/node_finalize.h). Works in the cluster's directory. */
#ifndef EIDOLON_COMMAND_UPGRADE_FINALIZE_H
#define EIDOLON_COMMAND_UPGRADE_FINALIZE_H

#include "cluster-sim/command/nodes/status/status.h"
#include "cluster-sim/command/state/cluster.h"

/* Finalize a running cluster, and wait for all nodes. FAILED: a node runs an older release.
 * DEGRADED: one is down. NO_QUORUM: the cluster is stopped. TIMED_OUT. All are reported. */
MUST_CHECK enum outcome upgrade_finalize(const struct cluster *cluster);

#endif
