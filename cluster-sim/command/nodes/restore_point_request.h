/* Requests about restore points (include/agent/management.h), while any node may die. Works in the
 * cluster's directory, and prints nothing. */
#ifndef EIDOLON_COMMAND_NODES_RESTORE_POINT_REQUEST_H
#define EIDOLON_COMMAND_NODES_RESTORE_POINT_REQUEST_H

#include "cluster-sim/command/network/background_call.h"
#include "cluster-sim/command/state/cluster.h"

/* Send `line` to one node, once. Returns as background_request. */
MUST_CHECK enum status nodes_ask(unsigned node, const char *line, struct background_call *call);

/* Generate an idempotency token, so that a retried request takes effect only once. */
unsigned long long nodes_generate_token(void);

/* Send `line` to the current leader until the second word of its reply, in `call`, is 1. TIMED_OUT:
 * no quorum in time; the change may still happen. Any other error is the leader's refusal. `call`
 * holds the error message. */
MUST_CHECK enum status nodes_change(const struct cluster *cluster, const char *line,
                                    struct background_call *call);

/* Keep an unnamed restore point, as before a change. Returns as nodes_change; INVALID also if the
 * nodes' release has none. */
MUST_CHECK enum status nodes_keep_undo(const struct cluster *cluster, struct background_call *call,
                                       unsigned *number);

/* Why the request in `call` has failed. */
const char *nodes_reason(const struct background_call *call);

#endif
