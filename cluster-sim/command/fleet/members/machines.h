/* The machines of joining and departing nodes: QEMU processes here, hosts, or bare metal.
 * Works in the cluster's directory, and reports failures. Every function can be repeated. */
#ifndef EIDOLON_COMMAND_FLEET_MEMBERS_MACHINES_H
#define EIDOLON_COMMAND_FLEET_MEMBERS_MACHINES_H

#include "cluster-sim/command/fleet/members/plan.h"
#include "cluster-sim/command/install/options.h"
#include "cluster-sim/command/nodes/status/status.h"

struct owner_client;

/* Connect to the agent of the member `node` under the name `host`. NULL: `reason` says why not. */
struct owner_client *machines_connect(const struct cluster *cluster, unsigned node,
                                      const char *host, char reason[REASON_BYTES_MAX]);

/* Before anything is committed: can the joiners be installed, and does DIR have the cluster's
 * current kernel and settings for them? Sets their agent ports. */
MUST_CHECK enum outcome machines_check(const struct cluster *cluster,
                                       const struct cluster_status *status, const char *verb,
                                       const struct install_options *options,
                                       struct member_plan *plan);

/* The nodes that are replaced on their own hosts, which must be erased first. */
node_set machines_reused(const struct member_plan *plan);

/* Install and start a node of DIR's roster, unless it runs. */
MUST_CHECK enum outcome machines_install(struct cluster *cluster,
                                         const struct cluster_status *status,
                                         const struct install_options *options, unsigned node);

/* Give new nodes that answer the read-only key. A failure is only reported. */
void machines_finish(const struct cluster *cluster, const struct cluster_status *status,
                     node_set nodes);

/* Stop a departing node, and delete its disk and keys. False: they may remain. */
bool machines_erase(struct cluster *cluster, const struct cluster_status *status,
                    const struct member_plan *plan, unsigned node);

/* Instead of that, say why and where its disk remains. A local node is stopped. */
void machines_keep(struct cluster *cluster, const struct member_plan *plan, unsigned node,
                   const char *why);

#endif
