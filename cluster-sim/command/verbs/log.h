/* `eidolon log DIR NODE`: prints a node's log. */
#ifndef EIDOLON_COMMAND_VERBS_LOG_H
#define EIDOLON_COMMAND_VERBS_LOG_H

#include "cluster-sim/command/state/cluster.h"

MUST_CHECK enum outcome command_log(const struct cluster *cluster, unsigned node);

#endif
