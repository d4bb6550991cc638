/* Whether the world is offline, in `status`: as its leader on a host reports it, or else as the
 * directory has it. */
#ifndef EIDOLON_COMMAND_STATUS_OFFLINE_H
#define EIDOLON_COMMAND_STATUS_OFFLINE_H

#include "cluster-sim/command/nodes/status/status.h"

/* A line for a clone. */
void status_print_offline(const struct cluster *cluster, const struct cluster_status *status);

/* For hosts_reach_text. */
unsigned status_reach(const struct cluster *cluster, const struct cluster_status *status);

#endif
