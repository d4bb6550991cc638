/* The unit file parser (systemd.syntax(7)). Called by unit.c. */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_UNIT_SYNTAX_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_UNIT_SYNTAX_H

#include "objects/programs/systemctl/unit.h"

/* Adds the file and its settings to the unit, with a warning for each ignored line. Returns NULL,
 * or an error message. */
const char *unit_syntax_read(struct unit *unit, const char *path);

#endif
