/* A service's `environment` and `env_file`. The functions are rows of its table (keys.h). */
#ifndef EIDOLON_COMMAND_COMPOSE_FILE_ENVIRONMENT_H
#define EIDOLON_COMMAND_COMPOSE_FILE_ENVIRONMENT_H

#include "cluster-sim/command/compose/file/item.h"

void environment_parse_variable(const struct item *item, json_t *service);

/* Call it after `environment` was read: that takes precedence, and the files may refer to it. */
void environment_parse_files(const struct item *list, json_t *service);

#endif
