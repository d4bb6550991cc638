/* The last step of `eidolon upgrade`: the live update of the world's own code. */
#ifndef EIDOLON_COMMAND_UPGRADE_UPGRADE_WORLD_H
#define EIDOLON_COMMAND_UPGRADE_UPGRADE_WORLD_H

#include <stdio.h>

#include "cluster-sim/command/nodes/status/status.h"

enum upgrade_result { UPGRADE_DONE, UPGRADE_NOT_NEEDED, UPGRADE_REFUSED };

/* Ask the world to switch to the code of its nodes' release while programs keep running. A world
 * that refuses continues with the old code, which is no failure; its reason goes to `report`. */
MUST_CHECK enum outcome upgrade_linux_layer(const struct cluster *cluster, FILE *report,
                                            enum upgrade_result *result);

/* The same, then this release's files that go with that code. Prints the result. */
MUST_CHECK enum outcome upgrade_world(const struct cluster *cluster,
                                      const struct cluster_status *status);

#endif
