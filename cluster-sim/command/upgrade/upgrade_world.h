/* The last step of `eidolon upgrade`: the live update of the world's own code. */
#ifndef EIDOLON_COMMAND_UPGRADE_UPGRADE_WORLD_H
#define EIDOLON_COMMAND_UPGRADE_UPGRADE_WORLD_H

#include "cluster-sim/command/nodes/status/status.h"

/* Ask the world to switch to the code of its nodes' release while programs keep running, and print
 * the result. A world that refuses continues with the old code, which is not a failure. Installs
 * Python if it is missing and memory allows. Warns once if the world's /dev/urandom was broken. */
MUST_CHECK enum outcome upgrade_world(const struct cluster *cluster,
                                      const struct cluster_status *status);

#endif
