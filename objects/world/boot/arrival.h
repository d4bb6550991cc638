/* Configures an uploaded root file system (include/world/system_settings.h) and boots it (boot.h).
 * One without settings is left unchanged and is not booted. */
#ifndef OBJECTS_WORLD_BOOT_ARRIVAL_H
#define OBJECTS_WORLD_BOOT_ARRIVAL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Call when an upload of the root file system, or of more files, is complete. */
void arrival_take_settings(void);

/* In each round of the scheduler, before programs run. If the world is to be an image for many
 * clusters (SETTING_LATER), it calls `prestart` before that image is saved, and `resume` in each
 * cluster that starts from it. */
void arrival_poll(void (*prestart)(void), void (*resume)(void));

/* Has the system got its settings? Did they name an image's program? */
bool arrival_has_settled(void);
bool arrival_has_main(void);

/* The restore point from which a cold reboot has taken the files; 0: none has. */
uint64_t arrival_cold_point(void);

/* After a live update: installs this release's `systemctl` (program.h), unless it is current or was
 * never installed. False: the older one remains. */
bool arrival_upgrade(void);

/* Unix time of the restore point that the world resumed from; 0: none but its initial image. */
uint64_t arrival_restored_ns(void);

/* The image's ports, separated by spaces. NULL: no settings have been applied. */
const char *arrival_ports(void);

#endif
