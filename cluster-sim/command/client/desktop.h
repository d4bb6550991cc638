/* `eidolon desktop`: prints the URL of the world's web desktop. */
#ifndef EIDOLON_COMMAND_DESKTOP_H
#define EIDOLON_COMMAND_DESKTOP_H

#include <stdbool.h>

#include "cluster-sim/command/base/arguments.h"
#include "cluster-sim/command/state/cluster.h"

enum { DESKTOP_KEY_BYTES = 32 }; /* of the key in a link */

/* The files of the page, in OWN_FILE_PYTHON and in a world. */
#define DESKTOP_PAGE_PATH "usr/lib/eidolon/python/page/"

/* Print a link to `path` on the desktop's server, whose query has the link's key. `open`: also pass
 * it to the user's browser. */
MUST_CHECK enum outcome desktop_offer_link(const struct cluster *cluster, const char *path,
                                           bool open);

extern const struct command_option open_option;

#endif
