/* Takes a clone online that was told so while its world did not run (GOES_ONLINE_FILE). */
#ifndef EIDOLON_COMMAND_RESUME_ONLINE_H
#define EIDOLON_COMMAND_RESUME_ONLINE_H

#include "cluster-sim/command/state/cluster.h"

/* After an attempt to start the world, whose outcome `started` it returns unless this fails. */
MUST_CHECK enum outcome online_if_due(struct cluster *cluster, enum outcome started);

#endif
