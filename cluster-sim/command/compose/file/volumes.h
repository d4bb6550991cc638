/* A service's `volumes` and `tmpfs`, and the top-level volumes that it uses. Each function adds one
 * entry to the service's mounts. */
#ifndef EIDOLON_COMMAND_COMPOSE_FILE_VOLUMES_H
#define EIDOLON_COMMAND_COMPOSE_FILE_VOLUMES_H

#include "cluster-sim/command/compose/file/item.h"

void volumes_parse_entry(const struct item *item, json_t *service);
void volumes_parse_tmpfs(const struct item *item, json_t *service);

#endif
