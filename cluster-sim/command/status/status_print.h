/* The state of a cluster (nodes/status/status.h) as text: a table, JSON, or Prometheus samples. */
#ifndef EIDOLON_COMMAND_STATUS_STATUS_PRINT_H
#define EIDOLON_COMMAND_STATUS_STATUS_PRINT_H

#include <jansson.h>

#include "cluster-sim/command/nodes/status/status.h"
#include "cluster-sim/command/state/cluster.h"

/* Print to stdout. */
void status_print_table(const struct cluster *cluster, const struct cluster_status *status);
void status_print_json(const struct cluster *cluster, const struct cluster_status *status);
void status_print_prometheus(const struct cluster *cluster, const struct cluster_status *status);
/* The metrics of Compose services, given as {NAME: {state, restarts, health}}. */
void status_print_service_metrics(const struct cluster *cluster, json_t *services);

#endif
