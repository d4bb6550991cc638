/* `eidolon desktop`: a link by which a browser enters the world. */
#ifndef EIDOLON_COMMAND_DESKTOP_H
#define EIDOLON_COMMAND_DESKTOP_H

#include <stdbool.h>

#include "cluster-sim/command/base/arguments.h"
#include "cluster-sim/command/state/cluster.h"

/* Likewise for another page of the desktop's server. `path` has the link's key in its query. */
MUST_CHECK enum outcome desktop_offer_link(const struct cluster *cluster, const char *path,
                                           bool open);

extern const struct command_option open_option;

#endif
