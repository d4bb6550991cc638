/* What Restart= is for a unit that does not set it, under the built-in manager and under systemd.
 *
 * Nobody restarts the machine here, so a program that has crashed comes back. One that has exited,
 * or was told to end, may be a job that must not run twice; a package's daemon is none. */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_RESTART_DEFAULT_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_RESTART_DEFAULT_H

#include "objects/programs/systemctl/unit.h"

/* Returns `always`, `on-abort` or `no`. */
const char *restart_default(const struct unit *unit);

#endif
