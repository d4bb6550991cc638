/* A service's `secrets` and `configs`, and the top-level definitions that it uses. */
#ifndef EIDOLON_COMMAND_COMPOSE_FILE_SECRETS_H
#define EIDOLON_COMMAND_COMPOSE_FILE_SECRETS_H

#include "cluster-sim/command/compose/file/item.h"

/* Add an entry of either list to the service's mounts. */
void secrets_parse_entry(const struct item *item, json_t *service);
/* An entry of `build.secrets` (build.h), returned as in value.h. */
json_t *secrets_build_value(const struct item *item);

#endif
