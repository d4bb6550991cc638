/* Hands a service over from a supervisor that runs an old `systemctl` binary to a current one.
 *
 * 1. `upgrade` replaces the binary, and adds the drop-in SERVICES_HANDOVER (../program.c) to each
 *    supervised unit. The service and its supervisor keep running.
 * 2. When the service is next due to restart, the supervisor runs the new binary with
 *    SERVICES_HANDOVER_OPTION: in release 0.2 because the drop-in makes that its only command, in
 *    later ones through handover_give.
 * 3. That process kills the supervisor, takes its locks (record.h) and replaces it.
 *
 * Every new supervisor removes the drop-in. This program never parses it. */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_HANDOVER_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_HANDOVER_H

#include <stdbool.h>

#include "objects/programs/systemctl/record.h"

/* Whether the unit's supervisor, if it has one, runs an old binary. */
bool handover_is_due(const char *name);
void handover_clear(const char *name);

/* Step 2. Returns only if the new binary does not take over. */
void handover_give(void);

/* Step 3: takes over from the parent. Returns the unit's name and fills `record`. NULL: the parent
 * is not a supervisor, or cannot be replaced. */
const char *handover_take(struct record *record);

#endif
