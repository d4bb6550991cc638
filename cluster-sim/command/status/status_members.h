/* The roster and the nodes' roles in `status`. */
#ifndef EIDOLON_COMMAND_STATUS_MEMBERS_H
#define EIDOLON_COMMAND_STATUS_MEMBERS_H

#include "cluster-sim/command/nodes/status/status.h"

/* The latest generation that the directory or a node has. */
uint64_t status_generation(const struct cluster *cluster, const struct cluster_status *status);

/* Prints nothing for a cluster without a roster. */
void status_print_members(const struct cluster *cluster, const struct cluster_status *status);

#endif
