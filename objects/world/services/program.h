/* The file SERVICES_PROGRAM: the `systemctl` that this release carries, in the world's system.
 *
 * Nothing here waits, so programs see the old file or the new one, never a part. Processes of the
 * old one continue. arrival.c, boot.c and run_start.c call it. */
#ifndef OBJECTS_WORLD_SERVICES_PROGRAM_H
#define OBJECTS_WORLD_SERVICES_PROGRAM_H

#include <stdbool.h>

/* No program of the system runs: install it, with the links by which it is found. */
void program_prepare_boot(bool for_systemd);

bool program_is_current(void);

/* Install it unless it is current. Each running supervisor hands its service to the new binary
 * before the next start (systemctl/handover.h). A foreign file is kept as SERVICES_PROGRAM.saved.
 * Logs the outcome. False, with no change: no space, or a directory or mount is in the way. */
bool program_upgrade(void);

#endif
