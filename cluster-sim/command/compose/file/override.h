/* Options of `compose run` that have the syntax of a Compose file's keys. */
#ifndef EIDOLON_COMMAND_COMPOSE_FILE_OVERRIDE_H
#define EIDOLON_COMMAND_COMPOSE_FILE_OVERRIDE_H

#include <jansson.h>

#include "cluster-sim/command/compose/file/project.h"

/* Applies one "--entrypoint", "--publish" or "--volume" to a service of project.h. `text` is UTF-8.
 * Relative paths start in `directory`. `source` has been read. Messages are as project_read's. */
void override_apply(const struct project_source *source, const char *directory, const char *option,
                    const char *text, json_t *service, json_t *notices, json_t *errors);

#endif
