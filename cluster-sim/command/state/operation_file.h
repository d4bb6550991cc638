/* DIR/operation: this directory's copy of the record of operations (include/agent/operation.h), or
 * an agent's. It is the only copy for local nodes, and for agents before release 0.16. Works in the
 * cluster's directory. */
#ifndef EIDOLON_COMMAND_STATE_OPERATION_FILE_H
#define EIDOLON_COMMAND_STATE_OPERATION_FILE_H

#include "cluster-sim/command/state/cluster.h"
#include "include/agent/operation.h"

/* Returns 0 or an errno value (EINVAL: it is damaged); *record is then zeros. */
MUST_CHECK int operation_file_read(struct agent_operation *record);
MUST_CHECK int operation_file_write(const struct agent_operation *record);

/* Add what an earlier release has left unfinished: DIR/resizing, and `with_journal` the change of
 * members in DIR/node-change, which this release writes too. */
void operation_file_add_older(const struct cluster *cluster, bool with_journal,
                              struct agent_operation *record);

/* The options of `resize` that lead to the cluster's sizes from any smaller ones. */
enum { OPERATION_SIZES_BYTES = 128 };
const char *operation_sizes_options(const struct cluster *cluster,
                                    char text[OPERATION_SIZES_BYTES]);

#endif
