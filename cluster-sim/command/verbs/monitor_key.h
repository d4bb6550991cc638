/* `eidolon monitor-key`: a read-only key for a cluster on hosts (state/monitor.h). */
#ifndef EIDOLON_COMMAND_VERBS_MONITOR_KEY_H
#define EIDOLON_COMMAND_VERBS_MONITOR_KEY_H

#include "cluster-sim/command/base/arguments.h"
#include "cluster-sim/command/state/cluster.h"

/* `monitor-key DIR [FOLDER] [--new]`. DEGRADED: a host did not hear of the key; said. */
MUST_CHECK enum outcome monitor_command(struct cluster *cluster, const struct arguments *arguments);

#endif
