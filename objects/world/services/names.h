/* What tells one machine from another, in the files where programs look for it: its name, its
 * address, its resolver, its id, its time zone. What users wrote into those files stays. */
#ifndef OBJECTS_WORLD_SERVICES_NAMES_H
#define OBJECTS_WORLD_SERVICES_NAMES_H

#include <stddef.h>

/* A system has come: what it says of the machine that it was made on goes. */
void names_begin(void);

/* After a cold reboot: no file changes, and the host has the name of /etc/hostname. */
void names_continue(void);

/* The host's name from now on. */
void names_set_host(const char *name);

/* `name`, as Europe/Paris, with the content of its file; unless the system has chosen one that is
 * not UTC. */
void names_offer_zone(const char *name, const char *rules, size_t bytes);

/* The world may have another address, another resolver or, as a clone, other keys than it had. */
void names_follow_place(void);

#endif
