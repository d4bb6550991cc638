/* The file SERVICES_PROGRAM: the `systemctl` that this release carries, in the world's system.
 *
 * Nothing here waits, so programs see the old file or the new one, never a part. Processes of the
 * old one continue. arrival.c and boot.c call it. */
#ifndef OBJECTS_WORLD_SERVICES_PROGRAM_H
#define OBJECTS_WORLD_SERVICES_PROGRAM_H

#include <stdbool.h>

/* No program of the system runs: install it, with the links by which it is found. */
void program_prepare_boot(bool for_systemd);

/* Install it unless it is there, and let each running keeper pass its service to the new program
 * before that starts again (systemctl/handover.h). A file that is no release's `systemctl` is kept
 * as SERVICES_PROGRAM.saved. The outcome goes to the log. False: there is no room, or a directory
 * or a mount is in the way; what was there stays. */
bool program_upgrade(void);

#endif
