/* The type of an unquoted YAML scalar, as Docker Compose resolves it. */
#ifndef EIDOLON_COMMAND_COMPOSE_FILE_SCALAR_H
#define EIDOLON_COMMAND_COMPOSE_FILE_SCALAR_H

#include "cluster-sim/command/compose/file/reader.h"

bool scalar_is_null(const char *text);

/* A number or boolean as Compose prints it: "8" for 010, "1.1" for 1.10, "true" for True.
 * NULL: it is a string, like `yes` and 22:22. */
const char *scalar_typed(struct reader *reader, const char *text);

#endif
