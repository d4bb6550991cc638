/* What `status` prints of the world's size, its copies, the nodes' caches and their scrubs. */
#ifndef EIDOLON_COMMAND_STATUS_STORAGE_H
#define EIDOLON_COMMAND_STATUS_STORAGE_H

#include "cluster-sim/command/nodes/status/status.h"

void status_print_storage(const struct cluster *cluster, const struct cluster_status *status);

#endif
