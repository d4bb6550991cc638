/* The granting side: the cluster's key, its grants, and the TCP port. The port opens with the first
 * grant, and stays open so that links learn of a revocation. */
#ifndef OBJECTS_PROGRAMS_RELAY_GRANTS_H
#define OBJECTS_PROGRAMS_RELAY_GRANTS_H

#include <jansson.h>

/* Forgets all connections and sessions, and reads the store. A clone deletes its grants here. */
void grants_load(void);

/* Returns NULL, or the reply that refuses these parameters of `grant`. Changes nothing. */
json_t *grants_check(const json_t *params);

/* The methods of include/world/object_links.h. The first two return a reply, the last an array. */
json_t *grants_add(const json_t *params);
json_t *grants_revoke(const json_t *params);
json_t *grants_list(void);

#endif
