/* What `eidolon status` tells of tasks that steer a plant: those of the world's module `control`,
 * which keeps a notice of each (objects/session/notices.h). Any world may say anything there: what is
 * none of these lines is left out. */
#ifndef EIDOLON_COMMAND_STATUS_CONTROL_H
#define EIDOLON_COMMAND_STATUS_CONTROL_H

#include "cluster-sim/command/nodes/status.h"

/* A row for each task, and what else there is to know; nothing if there is no task. `host` runs the
 * world. */
void status_print_control(const struct cluster *cluster, const struct node_status *host);

/* The same as an object. */
void status_print_control_json(const struct node_status *host);

#endif
