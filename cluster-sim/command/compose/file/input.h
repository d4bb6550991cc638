/* Paths, and the text of the files that a project consists of. */
#ifndef EIDOLON_COMMAND_COMPOSE_FILE_INPUT_H
#define EIDOLON_COMMAND_COMPOSE_FILE_INPUT_H

#include "cluster-sim/command/compose/file/item.h"

/* `path`, absolute and without ".", ".." or repeated slashes. A relative one starts at `directory`.
 * Symbolic links are not followed. */
char *input_join(struct reader *reader, const char *directory, const char *path);
/* The same for a path of this machine that is written at `item`, and may start with `~`. */
const char *input_path(const struct item *item, const char *path);

/* The content of a regular file, without a byte order mark and with "\n" as line end. UTF-16 is
 * converted to UTF-8. NULL: an error was reported, or the file is missing and not `required`.
 * `from` is the place that names the file. */
char *input_load(const struct item *from, const char *path, bool required);

#endif
