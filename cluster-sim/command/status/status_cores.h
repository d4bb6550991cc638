/* Cores in `status`. Nothing here affects the cluster's state or the exit code. */
#ifndef EIDOLON_COMMAND_STATUS_CORES_H
#define EIDOLON_COMMAND_STATUS_CORES_H

#include "cluster-sim/command/nodes/status/status.h"

/* The leader's setting, or without a leader the directory's. */
unsigned status_cores_configured(const struct cluster *cluster,
                                 const struct cluster_status *status);
/* For a node that has answered. */
unsigned status_cores_online(const struct node_status *node);

/* Prints nothing if the cluster has one core, and that is enough. */
void status_print_cores(const struct cluster *cluster, const struct cluster_status *status);
/* Only the lines about nodes and programs that have another number than the cluster. */
void status_print_core_differences(const struct cluster *cluster,
                                   const struct cluster_status *status);

#endif
