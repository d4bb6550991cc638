/* Which settings of a unit this manager applies. No other setting is ignored silently: it gives a
 * warning, or, if it restricts the service, keeps it from starting. sandbox/unenforced.h has the
 * exceptions. */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_UNIT_SUPPORT_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_UNIT_SUPPORT_H

#include "objects/programs/systemctl/unit.h"

/* Warnings about all ignored lines. */
struct list unit_warnings(const struct unit *unit);

/* Whether it has a setting that sandbox/sandbox.h enforces. */
bool unit_has_sandbox(const struct unit *unit);

/* Why the service must not start, or NULL. */
const char *unit_refusal(const struct unit *unit);

#endif
