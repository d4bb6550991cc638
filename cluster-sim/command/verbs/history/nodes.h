/* What the nodes of a cluster are asked about moments (include/management.h), while any of them may
 * die. Works in the cluster's folder. `what` is the command, for messages. */
#ifndef EIDOLON_COMMAND_PAST_NODES_H
#define EIDOLON_COMMAND_PAST_NODES_H

#include "cluster-sim/command/nodes/restore_point_request.h"
#include "cluster-sim/command/nodes/status.h"
#include "cluster-sim/command/state/cluster.h"
#include "cluster-sim/command/verbs/history/past.h"

/* The list as the leader has it, or else the node that knows most. Says nothing. INVALID: the release
 * of all that answer knows no moments. CLOSED: none answers. */
MUST_CHECK enum status nodes_look(const struct cluster *cluster,
                                  const struct cluster_status *status, struct past *past);

/* The same for any cluster: of a stopped one from its disks. Whatever fails is said. */
MUST_CHECK enum outcome nodes_list(const struct cluster *cluster, const char *what,
                                   struct past *past);

/* Collect `status` until a node leads; its world may be stopped. Whatever fails is said. */
MUST_CHECK enum outcome nodes_await_leader(const struct cluster *cluster, const char *what,
                                           struct cluster_status *status);

/* Say why nodes_change failed. */
MUST_CHECK enum outcome nodes_fail(const struct cluster *cluster, const char *what,
                                   enum status status, const struct background_call *call);

#endif
