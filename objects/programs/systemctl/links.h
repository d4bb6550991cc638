/* Enables and masks units by symlinks in SERVICES_UNITS, as systemd and Debian's tools do. Each
 * function prints errors and returns systemctl's exit code. `name` comes from unit_name. */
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
