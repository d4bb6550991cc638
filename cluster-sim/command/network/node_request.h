/* A request to a node's management port or agent (include/agent/management.h,
 * include/agent/agent.h), through the background process. Works in the cluster's directory, and
 * prints nothing. */
#ifndef EIDOLON_COMMAND_NETWORK_NODE_REQUEST_H
#define EIDOLON_COMMAND_NETWORK_NODE_REQUEST_H

#include "cluster-sim/command/network/background_call.h"

/* Send the line, and wait for the answer in `call`. The node has `within_ms` for it. Returns as
 * background_request. */
MUST_CHECK __attribute__((format(printf, 4, 5))) enum status
node_request(struct background_call *call, unsigned node, unsigned within_ms, const char *format,
             ...);

/* Only send it. Wait by background_calls_wait, COMMAND_AGENT_MARGIN_MS longer than `within_ms`. */
__attribute__((format(printf, 4, 5))) void node_request_start(struct background_call *call,
                                                              unsigned node, unsigned within_ms,
                                                              const char *format, ...);

/* Send `line` to all `nodes` at once, and wait for their answers. Node 1's is the first call. */
void node_request_all(struct background_call calls[COMMAND_NODES_MAX], node_set nodes,
                      unsigned within_ms, const char *line);

#endif
