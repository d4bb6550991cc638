/* One cluster's part in `host drain` and `host resume`. Works in its directory; reports failures.
 *
 * Two drains of different nodes must not both pass, even from different workstations. So each first
 * takes a lease on every agent (include/agent/agent.h), and only then reads the status. As some
 * agents have no leases, a node is also started again if its stop turns out to have cost the
 * quorum. */
#ifndef EIDOLON_COMMAND_FLEET_DRAIN_NODE_H
#define EIDOLON_COMMAND_FLEET_DRAIN_NODE_H

#include "cluster-sim/command/state/cluster.h"

/* Take the lease, and check that the cluster can spare `node`. */
MUST_CHECK enum outcome drain_node_check(struct cluster *cluster, unsigned node);

/* Check again, move the world away, and stop the node so that it stays down. */
MUST_CHECK enum outcome drain_node_stop(struct cluster *cluster, unsigned node);

/* End the lease. */
MUST_CHECK enum outcome drain_node_release(struct cluster *cluster, unsigned node);

/* Start the node if a drain has stopped it. */
MUST_CHECK enum outcome drain_node_resume(struct cluster *cluster, unsigned node);

/* Unless it is stopped, wait until it is ready, for as long as it makes progress. */
MUST_CHECK enum outcome drain_node_await(struct cluster *cluster, unsigned node);

#endif
