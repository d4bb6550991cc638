/* What services need of each other: `depends_on`, `links` and `volumes_from`. */
#ifndef EIDOLON_COMMAND_COMPOSE_FILE_DEPENDENCIES_H
#define EIDOLON_COMMAND_COMPOSE_FILE_DEPENDENCIES_H

#include "cluster-sim/command/compose/file/item.h"

/* `services` has the active services of the mapping `definitions`. Read these keys into them, and
 * return a new object in which each service follows those that it depends on. */
json_t *dependencies_resolve(const struct item *definitions, json_t *services);

#endif
