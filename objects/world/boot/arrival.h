/* A system becomes this world's own: it gets its names and boots (boot.h).
 *
 * All that follows from the settings that come with it (include/system_settings.h). A system that
 * comes without any is left as it is, and nothing of it starts. */
#ifndef OBJECTS_WORLD_BOOT_ARRIVAL_H
#define OBJECTS_WORLD_BOOT_ARRIVAL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* A system has come whole, or more files for it. */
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

/* The world runs this release's code: give its system this release's `systemctl` (program.h).
 * Does nothing if it has that already, or never got one. False: it keeps the older one. */
bool arrival_upgrade(void);

/* The moment from which the world goes on, since 1970; 0: it has only left the place of its birth. */
uint64_t arrival_restored_ns(void);

/* The ports that its image names, with blanks between them. NULL: the system has no settings, or
 * they are not taken yet. */
const char *arrival_ports(void);

#endif
