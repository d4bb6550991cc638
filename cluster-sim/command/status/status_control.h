/* Prints the world's control loops for `eidolon status`. The module `control` publishes a notice
 * for each task (objects/session/notices.h). Notices are untrusted: unknown lines are skipped. */
#ifndef EIDOLON_COMMAND_STATUS_CONTROL_H
#define EIDOLON_COMMAND_STATUS_CONTROL_H

#include <jansson.h>

#include "cluster-sim/command/nodes/status/status.h"

/* Print a row for each task, and further details; nothing without tasks. `host` is the leader. */
void status_print_control(const struct cluster *cluster, const struct node_status *host);

/* The same as a new JSON object. */
json_t *status_control_json(const struct node_status *host);

/* Add the conditions about tasks to `host`. */
void status_control_derive(struct node_status *host);

#endif
