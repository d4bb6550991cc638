/* Compares the memory and cores that nodes run with, and those that the roster gives them. */
#ifndef EIDOLON_COMMAND_STATUS_SIZES_H
#define EIDOLON_COMMAND_STATUS_SIZES_H

#include "cluster-sim/command/nodes/status/status.h"

/* Raise `sizes-pending` for each node that differs. Call it after status_operation_derive: a change
 * that is running, or recorded as unfinished, explains a difference. Asks the agents. */
void status_sizes_derive(const struct cluster *cluster, struct cluster_status *status);

#endif
