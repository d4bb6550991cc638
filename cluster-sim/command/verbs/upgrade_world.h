/* The last step of `eidolon upgrade`: the live update of the world's own code. */
#ifndef EIDOLON_COMMAND_VERBS_UPGRADE_WORLD_H
#define EIDOLON_COMMAND_VERBS_UPGRADE_WORLD_H

#include "cluster-sim/command/nodes/status.h"

/* Ask the world for the code of its nodes' release, in place of the older one that it runs:
 * programs go on. Says how it ended; a world that keeps the older code goes on with it, and that
 * is no failure. One that has no Python gets it, if its memory allows. The owner of a world
 * whose /dev/urandom was broken is warned, once. */
MUST_CHECK enum outcome upgrade_world(const struct cluster *cluster,
                                      const struct cluster_status *status);

#endif
