/* Starting and ending: the whole cluster, one node, the background process. Works in the cluster's folder. */
#ifndef EIDOLON_COMMAND_LIFECYCLE_H
#define EIDOLON_COMMAND_LIFECYCLE_H

#include <signal.h>

#include "cluster-sim/command/state/cluster.h"

/* Start the background process and all nodes that are down, until `*interrupted` is set. The caller
 * holds the lock. `*host_port`: the forward to the world's terminal.
 * DEGRADED: a minority cannot be started. FAILED, TIMED_OUT: more cannot. Each is reported. */
MUST_CHECK enum outcome lifecycle_start(const struct cluster *cluster,
                                        const volatile sig_atomic_t *interrupted,
                                        unsigned *host_port);

/* End the background process if no node runs. The caller holds the lock. */
void lifecycle_end_if_unused(const struct cluster *cluster);

/* End all nodes at once, like a power failure, and leave `note` as the reason. The background process goes on, with the connections of clients.
 * DEGRADED: hosts that do not answer may have nodes that run; said. */
MUST_CHECK enum outcome lifecycle_halt(struct cluster *cluster, const char *note);

/* End all nodes, then the background process. Everything is resumable. */
MUST_CHECK enum outcome lifecycle_stop(struct cluster *cluster);

/* Stop, then remove the folder. Nodes on hosts are left to the caller. */
MUST_CHECK enum outcome lifecycle_destroy(struct cluster *cluster);

MUST_CHECK enum outcome lifecycle_node_start(struct cluster *cluster, unsigned node);
MUST_CHECK enum outcome lifecycle_node_stop(struct cluster *cluster, unsigned node);
MUST_CHECK enum outcome lifecycle_node_kill(struct cluster *cluster, unsigned node);

#endif
