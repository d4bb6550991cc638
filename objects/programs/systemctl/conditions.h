/* The Condition and Assert lines of a unit (systemd.unit(5)). */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_CONDITIONS_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_CONDITIONS_H

#include "objects/programs/systemctl/unit.h"

/* Is a line with this key evaluated? All others count as met. */
bool condition_is_known(const char *key);

/* The first line that is not met, as KEY=VALUE. NULL: all are. */
const char *conditions_unmet(const struct unit *unit);

#endif
