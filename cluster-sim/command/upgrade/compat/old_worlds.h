/* What a world of the first releases needs besides its live update. `look` is from after that
 * update. Other worlds are left alone. FAILED: reported. */
#ifndef EIDOLON_COMMAND_UPGRADE_COMPAT_OLD_WORLDS_H
#define EIDOLON_COMMAND_UPGRADE_COMPAT_OLD_WORLDS_H

#include "cluster-sim/command/nodes/status/system_look.h"
#include "cluster-sim/command/state/cluster.h"

/* Install Python if it is missing and memory allows. */
MUST_CHECK enum outcome old_worlds_add_python(const struct cluster *cluster,
                                              const struct system_look *look);

/* Warn once that /dev/urandom was broken before release 0.3.0. The world records the warning only
 * after it was written, so an interrupted command repeats it. */
MUST_CHECK enum outcome old_worlds_warn_of_secrets(const struct cluster *cluster,
                                                   const struct system_look *look);

#endif
