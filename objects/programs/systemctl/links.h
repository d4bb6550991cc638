/* Which units are enabled or masked: links in SERVICES_UNITS, as systemd and Debian's own tools make
 * them. Each returns the exit code of systemctl, and says what went wrong. `name`: of unit_name. */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_LINKS_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_LINKS_H

#include "objects/programs/systemctl/unit.h"

int links_enable(const char *name);
int links_disable(const char *name);
int links_mask(const char *name);
int links_unmask(const char *name);

/* `enabled`, `disabled`, `static`, `masked`, `bad` or `not-found`. */
const char *links_state(const struct unit *unit);

#endif
