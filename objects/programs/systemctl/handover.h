/* A service passes from a keeper that runs a replaced `systemctl` to one of the present program.
 *
 *   1  `upgrade` replaces the program, and gives each unit that has a keeper the drop-in
 *      SERVICES_HANDOVER (../program.c). The service and its keeper keep running
 *   2  the service ends, and is to start again. The keeper runs the present program with
 *      SERVICES_HANDOVER_OPTION: one of release 0.2 because the drop-in makes that its only
 *      command, a later one by handover_give
 *   3  that process kills the keeper, takes its locks (record.h) and is the keeper from then on
 *
 * A new keeper removes the drop-in, however it came to be. This program never reads its lines. */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_HANDOVER_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_HANDOVER_H

#include <stdbool.h>

#include "objects/programs/systemctl/record.h"

/* If the unit has a keeper: does that run a program that has been replaced? */
bool handover_is_due(const char *name);
void handover_clear(const char *name);

/* Step 2. Returns only if the present program does not take over. */
void handover_give(void);

/* Step 3, from the parent process. Returns the unit's name, with its record; NULL: the parent is no
 * keeper, or cannot be replaced. */
const char *handover_take(struct record *record);

#endif
