/* `eidolon world reset`: replaces a stopped world with a new one. */
#ifndef EIDOLON_COMMAND_HISTORY_RESET_H
#define EIDOLON_COMMAND_HISTORY_RESET_H

#include "cluster-sim/command/cluster/start.h"
#include "cluster-sim/command/state/cluster.h"

/* Every failure is reported. */
MUST_CHECK enum outcome command_world_reset(const struct cluster *cluster,
                                            start_without_world *migrate);

#endif
