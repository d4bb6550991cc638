/* Which files a project consists of, and the variables of its `.env`. */
#ifndef EIDOLON_COMMAND_COMPOSE_FILE_LOCATE_H
#define EIDOLON_COMMAND_COMPOSE_FILE_LOCATE_H

#include "cluster-sim/command/compose/file/item.h"
#include "cluster-sim/command/compose/file/project.h"

/* Add `.env` to the reader's variables, and return a list with a scalar for each Compose file, in
 * the order of merging. The list has the project's directory and its first file as its place.
 * NULL: an error was reported. */
struct item *locate_files(struct reader *reader, const struct project_source *source);

#endif
