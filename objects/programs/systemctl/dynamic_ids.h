/* The ids of DynamicUser=: each name gets one number, for its user and its group, that no other
 * name and no account has. systemd frees an id when its service stops; here a name keeps it, so
 * files that a service has left never pass to another one.
 *
 * SERVICES_STATE/users/ID is a symbolic link whose text is the name. Creating one is atomic, so
 * concurrent supervisors need no lock. */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_DYNAMIC_IDS_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_DYNAMIC_IDS_H

#include <stdint.h>

/* Sets `*id` to the name's id, or 0 if it has none. Both return NULL, or an error message. */
const char *dynamic_id_find(const char *name, uint32_t *id);
/* Also allocates an id if the name has none. */
const char *dynamic_id_take(const char *name, uint32_t *id);

#endif
