/* `eidolon node ready`: a node is ready if it is up to date and has its wanted role. */
#ifndef EIDOLON_COMMAND_FLEET_READY_H
#define EIDOLON_COMMAND_FLEET_READY_H

#include "cluster-sim/command/nodes/status/status.h"

/* Why `node` is not ready; borrowed from *status, or static. NULL: it is ready. */
const char *ready_obstacle(const struct cluster_status *status, unsigned node);

#endif
