/* Maintains the files with the host name, address, resolver, machine id and time zone. Users' edits
 * are preserved. */
#ifndef OBJECTS_WORLD_SERVICES_NAMES_H
#define OBJECTS_WORLD_SERVICES_NAMES_H

#include <stddef.h>

/* After an upload: remove what identifies the machine that built the root file system. */
void names_begin(void);

/* After a cold reboot: no file changes, and the host has the name of /etc/hostname. */
void names_continue(void);

void names_set_host(const char *name);

/* Sets the time zone `name` (Europe/Paris) with its file's `rules`, unless a non-UTC one is set. */
void names_offer_zone(const char *name, const char *rules, size_t bytes);

/* Update the files after a possible change of address, resolver or, in a clone, keys. */
void names_follow_place(void);

#endif
