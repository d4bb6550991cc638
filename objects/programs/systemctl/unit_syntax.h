/* The lines of one file of a unit (systemd.syntax(7)). unit.c calls it. */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_UNIT_SYNTAX_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_UNIT_SYNTAX_H

#include "objects/programs/systemctl/unit.h"

/* Add the file to the unit's files, its settings to the unit's settings, and a sentence about each
 * line that is ignored to its warnings. Returns NULL, or why the file was not read whole. */
const char *unit_syntax_read(struct unit *unit, const char *path);

#endif
