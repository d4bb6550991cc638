/* Moves the world to another node: `eidolon move`, and a step of rolling.h. */
#ifndef EIDOLON_COMMAND_NODES_MOVE_H
#define EIDOLON_COMMAND_NODES_MOVE_H

#include "cluster-sim/command/state/cluster.h"

/* Prints the result. DEGRADED: that node is not up. Every failure is reported. */
MUST_CHECK enum outcome move_world(const struct cluster *cluster, unsigned node);

/* The same as the owner's choice, which holds even if the node is far from the others. `force`:
 * even if its processor lacks features that the world has seen. */
MUST_CHECK enum outcome move_world_to_stay(const struct cluster *cluster, unsigned node,
                                           bool force);

#endif
