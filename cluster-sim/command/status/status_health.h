/* What `eidolon status` says of a world that hangs, is out of a resource, was damaged, or does not
 * isolate its programs. The node that runs the world reports that (include/agent/management.h). */
#ifndef EIDOLON_COMMAND_STATUS_HEALTH_H
#define EIDOLON_COMMAND_STATUS_HEALTH_H

#include "cluster-sim/command/nodes/status/status.h"

/* The world's own code has computed for so long without progress. The watchdog waits longer. */
enum { STATUS_HANGS_MS = 2000 };

bool status_is_isolated(const struct world_health *health);

/* A line if programs are not isolated. */
void status_print_isolation(const struct cluster *cluster, const struct cluster_status *status);
/* A line if a program is throttled. */
void status_print_throttled(const struct cluster_status *status);

#endif
