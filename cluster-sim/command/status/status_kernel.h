/* What `status` shows of a bare-metal node's watchdog. */
#ifndef EIDOLON_COMMAND_STATUS_KERNEL_H
#define EIDOLON_COMMAND_STATUS_KERNEL_H

#include "cluster-sim/command/nodes/status/status.h"

/* One line, unless no node reports on a watchdog. */
void status_print_watchdogs(const struct cluster *cluster, const struct cluster_status *status);

#endif
