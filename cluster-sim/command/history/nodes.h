/* Requests about restore points (include/agent/management.h), which tolerate the failure of any
 * node. Works in the cluster's directory. `what` is the command, for messages. */
#ifndef EIDOLON_COMMAND_PAST_NODES_H
#define EIDOLON_COMMAND_PAST_NODES_H

#include "cluster-sim/command/history/past.h"
#include "cluster-sim/command/nodes/restore_point_request.h"
#include "cluster-sim/command/nodes/status/status.h"
#include "cluster-sim/command/state/cluster.h"

/* Get the list from the leader, or else the most up-to-date node. Prints nothing. INVALID: no
 * node that answers takes part, as on a full host. CLOSED: none answers. */
MUST_CHECK enum status nodes_look(const struct cluster *cluster,
                                  const struct cluster_status *status, struct past *past);

/* As nodes_look, but reads the disks then, and if the cluster is stopped. Failures are reported. */
MUST_CHECK enum outcome nodes_list(const struct cluster *cluster, const char *what,
                                   struct past *past);

/* Collect `status` until a node leads; its world may be stopped. Failures are reported. */
MUST_CHECK enum outcome nodes_await_leader(const struct cluster *cluster, const char *what,
                                           struct cluster_status *status);

/* Free space of the fullest disk, plus that of scheduled restore points older than all others. */
uint64_t nodes_available_bytes(const struct cluster *cluster);

/* Say why nodes_change failed. */
MUST_CHECK enum outcome nodes_fail(const struct cluster *cluster, const char *what,
                                   enum status status, const struct background_call *call);

#endif
