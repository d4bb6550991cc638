/* The restrictions that neither manager can enforce in a world. A package may have them in its
 * unit, which then starts, and is marked. Any other file that has one keeps the unit from starting. */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_SANDBOX_UNENFORCED_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_SANDBOX_UNENFORCED_H

#include "objects/programs/systemctl/unit.h"

bool unenforced_is_key(const char *key);

/* Why the unit must not start, or NULL. */
const char *unenforced_refusal(const struct unit *unit);

/* The mark of a unit that starts without some of its restrictions, or NULL. */
const char *unenforced_warning(const struct unit *unit);

#endif
