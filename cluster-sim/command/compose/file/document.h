/* A YAML file as trees of items: libyaml's events, with aliases, merge keys and tags resolved. */
#ifndef EIDOLON_COMMAND_COMPOSE_FILE_DOCUMENT_H
#define EIDOLON_COMMAND_COMPOSE_FILE_DOCUMENT_H

#include "cluster-sim/command/compose/file/item.h"

/* Append each document of the file `path` that is not empty to the list `documents`. Each is a
 * mapping, whose relative paths start at `directory`. `from` is the place that names the file. */
void document_load(const struct item *from, const char *path, const char *directory,
                   struct item *documents);

#endif
