/* Requests about restore points (include/management.h), while any node may die. Works in the
 * cluster's directory, and prints nothing. */
#ifndef EIDOLON_COMMAND_NODES_RESTORE_POINT_REQUEST_H
#define EIDOLON_COMMAND_NODES_RESTORE_POINT_REQUEST_H

#include "cluster-sim/command/network/background_call.h"
#include "cluster-sim/command/state/cluster.h"

/* Send `line` to one node, once. Returns as background_request. */
MUST_CHECK enum status nodes_ask(unsigned node, const char *line, struct background_call *call);

/* For requests that are to be done once, however often they are asked. */
unsigned long long nodes_generate_token(void);

/* Ask whichever node leads for `line` until its answer has 1 as its second word; that is in `call`
 * then. Says nothing. TIMED_OUT: no majority was there to do it in time, and it may still be done.
 * Otherwise what the leader refused it with; `call` has the sentence of each. */
MUST_CHECK enum status nodes_change(const struct cluster *cluster, const char *line,
                                    struct background_call *call);

#endif
