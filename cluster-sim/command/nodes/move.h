/* Moves the world to another node: `eidolon move`, and a step of rolling.h. */
#ifndef EIDOLON_COMMAND_NODES_MOVE_H
#define EIDOLON_COMMAND_NODES_MOVE_H

#include "cluster-sim/command/state/cluster.h"

/* One attempt to move the world off its node; it also succeeds if another node than `preferred`
 * wins. Prints the result. DEGRADED: that node is not up. Every failure is reported. */
MUST_CHECK enum outcome move_world_away(const struct cluster *cluster, unsigned preferred);

#endif
