/* `eidolon object restore`: all Python objects of a restore point come into the running world.
 *
 * Files stay as they are, and nothing of the present is overwritten. A copy of the world of then
 * exports the objects (copy.h); restore.py does the work in both worlds. Failures are reported. */
#ifndef EIDOLON_COMMAND_OBJECTS_RESTORE_H
#define EIDOLON_COMMAND_OBJECTS_RESTORE_H

#include "cluster-sim/command/state/cluster.h"

/* The same after a cold reboot. It also creates the sessions, and takes what the interpreters of
 * control loops have written to `root`. `is_last_state`: no reference was revoked since `point`. */
MUST_CHECK enum outcome objects_carry_over(struct cluster *cluster, const char *point,
                                           bool is_last_state);

/* The same for `object upgrade`, whose pause of the sessions it ends. FAILED also if only some
 * objects are missing. */
MUST_CHECK enum outcome objects_finish_upgrade(struct cluster *cluster, uint64_t point);

#endif
