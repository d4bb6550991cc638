/* What a remote caller may ask. This does not rely on the checks of the object's server.
 * `names` is the grant's array of methods and attributes; NULL: it has no limit. */
#ifndef OBJECTS_PROGRAMS_RELAY_ACCESS_H
#define OBJECTS_PROGRAMS_RELAY_ACCESS_H

#include <jansson.h>
#include <stdbool.h>

/* Whether any grant can permit this method. */
bool access_is_grantable(const char *method);
/* Returns NULL, or the reply that refuses the call. */
json_t *access_check(const json_t *names, const char *method, const json_t *params);
/* Returns the permitted part of a result of rpc.describe. */
json_t *access_describe(const json_t *names, const json_t *description);

#endif
