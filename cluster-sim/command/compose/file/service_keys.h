/* Every key of a service: whether it works, is ignored or is refused. */
#ifndef EIDOLON_COMMAND_COMPOSE_FILE_SERVICE_KEYS_H
#define EIDOLON_COMMAND_COMPOSE_FILE_SERVICE_KEYS_H

#include "cluster-sim/command/compose/file/item.h"

/* Returns the service of project.h, but for what dependencies.h adds. */
json_t *service_keys_read(const struct item *definition);

#endif
