/* Gives a copy of a local cluster's directory a history of its own, so that its world does not draw
 * the original's random numbers. INSTANCE_FILE names the directory in which the world last ran. */
#ifndef EIDOLON_COMMAND_STATE_COPIED_H
#define EIDOLON_COMMAND_STATE_COPIED_H

#include "cluster-sim/command/state/cluster.h"

/* Call it in DIR, with its lock, while no node runs. FAILED, reported: no node may start. */
MUST_CHECK enum outcome copied_begin_history(const struct cluster *cluster);

/* Has this command begun one? */
bool copied_has_begun(void);

#endif
