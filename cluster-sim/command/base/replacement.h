/* Writes a file that the user names, so that it holds its old content or all of the new one.
 *
 * The content goes to a file without a name in the same directory, so not even SIGKILL leaves a part
 * behind. On a file system that has no such files it has the name .eidolon-XXXXXX meanwhile. A file
 * that is replaced keeps its permissions, its owner if we may set that, and symbolic links to it.
 * `-` is standard output; it, pipes and devices are written in place.
 * Functions return 0 or an errno value. */
#ifndef EIDOLON_COMMAND_BASE_REPLACEMENT_H
#define EIDOLON_COMMAND_BASE_REPLACEMENT_H

#include <limits.h>
#include <stdbool.h>

#include "include/status.h"

struct replacement {
    int descriptor;                /* to write to; -1: none */
    bool replaces;                 /* a file has the name already */
    char place[PATH_MAX];          /* empty: written in place */
    char temporary[PATH_MAX + 32]; /* empty: it has no name */
};

/* `path` is absolute, or `-`. `mode` is for a new file. Call replacement_close in any case. */
MUST_CHECK int replacement_open(struct replacement *file, const char *path, unsigned mode);

/* Give it its name, unless the caller's `error` is set; that is returned then. It is durable before
 * it replaces another file. */
MUST_CHECK int replacement_close(struct replacement *file, int error);

#endif
