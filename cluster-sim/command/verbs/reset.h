/* `eidolon world reset`: replaces a stopped world with a new one. */
#ifndef EIDOLON_COMMAND_VERBS_RESET_H
#define EIDOLON_COMMAND_VERBS_RESET_H

#include "cluster-sim/command/state/cluster.h"
#include "cluster-sim/command/verbs/start.h"

/* Every failure is reported. */
MUST_CHECK enum outcome command_world_reset(const struct cluster *cluster,
                                            start_without_world *migrate);

#endif
