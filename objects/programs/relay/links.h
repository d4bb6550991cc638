/* The linking side: the table of links, their records and their sockets. */
#ifndef OBJECTS_PROGRAMS_RELAY_LINKS_H
#define OBJECTS_PROGRAMS_RELAY_LINKS_H

#include <jansson.h>

/* Call once, at the start. */
void links_load(void);
/* After a rewind or restore. In a clone it disables all links. */
void links_restart(void);

/* Returns NULL, or the reply that refuses these parameters of `link`. It waits for the other
 * cluster, so the server must not call it. */
json_t *links_check(const json_t *params);

/* The methods of include/world/object_links.h. The first two return a reply, the last an array. */
json_t *links_add(const json_t *params);
json_t *links_remove(const json_t *params);
json_t *links_list(void);

#endif
