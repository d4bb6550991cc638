/* `eidolon node manage`: requests to a node's management port. */
#ifndef EIDOLON_COMMAND_VERBS_MANAGE_H
#define EIDOLON_COMMAND_VERBS_MANAGE_H

#include "cluster-sim/command/state/cluster.h"

/* Send one line to the management port of `node` and print the whole answer. FAILED: the answer
 * was an error. */
MUST_CHECK enum outcome command_manage(const struct cluster *cluster, unsigned node,
                                       const char *line);

/* Send the bytes of stdin there as they are. OK: the port has answered a ping after them. */
MUST_CHECK enum outcome command_manage_raw(const struct cluster *cluster, unsigned node);

#endif
