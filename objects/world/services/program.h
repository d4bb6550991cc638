/* The file SERVICES_PROGRAM: the `systemctl` that this release carries, in the world's system.
 *
 * Nothing here waits, so programs see the old file or the new one, never a part. Processes of the
 * old one continue. arrival.c calls it. */
#ifndef OBJECTS_WORLD_SERVICES_PROGRAM_H
#define OBJECTS_WORLD_SERVICES_PROGRAM_H

#include <stdbool.h>

/* Write it in place of what is there. False: there is no room, or a directory or a mount is in the
 * way; what was there stays. */
bool program_install(void);

/* Install it unless it is there, and let each running keeper pass its service to the new program
 * before that starts again (systemctl/handover.h). A file that is no release's `systemctl` is kept
 * as SERVICES_PROGRAM.saved. The outcome goes to the log. False: as program_install. */
bool program_upgrade(void);

#endif
