/* A read-only directory (state/monitor.h) follows the cluster's roster.
 *
 * It checks a later roster as any directory does, and keeps its head, which has the nodes' keys. It
 * cannot decrypt their hosts' names, so it asks an agent. One that lies can only make nodes look
 * down, as each must prove its key. Works in the directory; failures are reported. */
#ifndef EIDOLON_COMMAND_NODES_ROSTER_FOLLOW_H
#define EIDOLON_COMMAND_NODES_ROSTER_FOLLOW_H

#include "cluster-sim/command/nodes/status/status.h"
#include "include/disk/roster.h"

/* What the directory trusts. Without a stored head, that is only its nodes' keys, and `lineage`
 * is taken from `offer`. */
MUST_CHECK enum outcome roster_follow_known(const struct cluster *cluster,
                                            const struct roster_head *offer,
                                            struct roster_head *known);

/* Store `head`, unless it is NULL, and then the hosts of the stored head if an agent names them.
 * *is_changed: *status is out of date. */
MUST_CHECK enum outcome roster_follow(struct cluster *cluster, const struct cluster_status *status,
                                      const struct roster_head *head, bool *is_changed);

#endif
