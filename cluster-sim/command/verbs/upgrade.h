/* Another release for a running cluster, node by node: `eidolon upgrade`.
 *
 * Node after node restarts with the new kernel (rolling.h); one that is down anyway comes first.
 * Nothing is remembered but in which kernel each node runs, so whatever ends this command, the next
 * call goes on where it was. DIR/kernel.before is what the nodes ran before. They get it back if one
 * does not become well under the new one. The background process stays, with its connections; beside
 * one of release 0.2.0 each node gets a guard (nodes/guard.h). */
#ifndef EIDOLON_COMMAND_UPGRADE_H
#define EIDOLON_COMMAND_UPGRADE_H

#include "cluster-sim/command/state/cluster.h"

/* Let all nodes run the kernel `named`, a path as the caller sees it; NULL: that of this command.
 * FAILED: a node did not become well under it, and all run what they ran before; or nothing was
 * changed; or interrupted. NO_QUORUM: the cluster is stopped, or too few nodes run. DEGRADED: it was
 * not well and did not become so, or is not now. All said. */
MUST_CHECK enum outcome upgrade_cluster(struct cluster *cluster, const char *named);

#endif
