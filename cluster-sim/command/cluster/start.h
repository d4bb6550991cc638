/* Starts a cluster, for `start` and the commands that include it. */
#ifndef EIDOLON_COMMAND_CLUSTER_START_H
#define EIDOLON_COMMAND_CLUSTER_START_H

#include <limits.h>

#include "cluster-sim/command/state/cluster.h"

/* As `timeout_s`: until no node has made progress for COMMAND_START_TIMEOUT_S. */
#define START_WHILE_PROGRESS UINT_MAX

/* Start the background process and the nodes that do not run, and wait until the world answers.
 * TIMED_OUT: it did not in `timeout_s`. NO_QUORUM: no majority of nodes can take part. DEGRADED:
 * it runs without some nodes. FAILED: something cannot be started. Each is reported, and what was
 * started keeps running. */
MUST_CHECK enum outcome start_cluster(struct cluster *cluster, unsigned timeout_s);

#endif
