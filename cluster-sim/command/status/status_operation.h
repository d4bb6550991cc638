/* The operation in progress (nodes/operation.h) in `status`. */
#ifndef EIDOLON_COMMAND_STATUS_STATUS_OPERATION_H
#define EIDOLON_COMMAND_STATUS_STATUS_OPERATION_H

#include <jansson.h>

#include "cluster-sim/command/nodes/status/status.h"

/* Set status->operation, and the condition of an abandoned one. Call it before
 * status_conditions_judge. */
void status_operation_derive(const struct cluster *cluster, struct cluster_status *status);

/* A line if one is running; a new value for the key `operation`. */
void status_operation_print(const struct cluster_status *status);
json_t *status_operation_json(const struct cluster_status *status);

#endif
