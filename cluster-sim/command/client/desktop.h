/* `eidolon desktop`: a link by which a browser enters the world. */
#ifndef EIDOLON_COMMAND_DESKTOP_H
#define EIDOLON_COMMAND_DESKTOP_H

#include <stdbool.h>

#include "cluster-sim/command/state/cluster.h"

/* Print a link that is good once; `open`: give it to the user's browser, too. The port of 127.0.0.1 in
 * it stays the same for as long as the cluster lives, if it is free. */
MUST_CHECK enum outcome command_desktop(const struct cluster *cluster, bool open);

/* Likewise for another page of the desktop's server. `path` has the link's key in its query. */
MUST_CHECK enum outcome desktop_offer_link(const struct cluster *cluster, const char *path,
                                           bool open);

#endif
