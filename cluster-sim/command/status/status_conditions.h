/* The conditions of a cluster (include/condition.h): those that its nodes report, and those that
 * follow from their other answers. Nobody is asked here. */
#ifndef EIDOLON_COMMAND_STATUS_CONDITIONS_H
#define EIDOLON_COMMAND_STATUS_CONDITIONS_H

#include <jansson.h>

#include "cluster-sim/command/nodes/status/status.h"

/* Complete each node's `conditions`, and degrade the cluster if one of them does that. Only
 * `status` calls this: other commands wait for healthy nodes, and must work on such a cluster. */
void status_conditions_judge(struct cluster_status *status);

/* What is wrong and what to do, as further lines of status_advise. */
void status_conditions_print(const struct cluster *cluster, const struct cluster_status *status);

/* The same as a new JSON array. */
json_t *status_conditions_json(const struct cluster *cluster, const struct cluster_status *status);

/* `text` with commands that the user can type: `eidolon`, DIR and NUMBER are filled in. Valid until
 * the next call. */
const char *status_conditions_expand(const struct cluster *cluster, const char *text,
                                     uint64_t number);

/* How many alarms of `eidolon.call_at` have failed. If any has, *last names the last one. */
unsigned status_conditions_failed_alarms(const struct node_status *host, const char **last);

#endif
