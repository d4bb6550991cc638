/* The one check of the running parts of a cluster: nodes, agents and the background process.
 *
 * They must be of this release or the previous one. No other code asks what an older part can do.
 * All functions work in the cluster's directory. */
#ifndef EIDOLON_COMMAND_NODES_RELEASE_H
#define EIDOLON_COMMAND_NODES_RELEASE_H

#include "cluster-sim/command/nodes/status/status.h"

/* The first that accepts a roster with a witness. */
#define RELEASE_WITH_WITNESS "0.18.0"

/* Is it before the previous release? An empty text is unknown, and is not. */
bool release_is_too_old(const char *release);

/* The nodes that run such a release, by the `status` that was collected last. */
node_set release_find_old_nodes(const struct cluster *cluster, const struct cluster_status *status);

/* Does the background process run such a release? */
bool release_is_background_old(void);

/* Refuse `command` if the agent on a host did when it was last asked. FAILED: reported. */
MUST_CHECK enum outcome release_require_agents(const struct cluster *cluster, const char *command);

/* Refuse `command`, which changes sizes or the VLAN, if an agent had the previous release when it
 * was last asked. FAILED: reported. */
MUST_CHECK enum outcome release_require_upgraded(const struct cluster *cluster,
                                                 const char *command);

/* Refuse `command` if any part does, unless it is one of the few that work with all releases.
 * It is cheap, and waits for no node, unless the directory shows an old kernel. Agents count if
 * they were asked before, as by a command that refreshes the directory. FAILED: reported. */
MUST_CHECK enum outcome release_check_command(const struct cluster *cluster, const char *command);

#endif
