/* `eidolon screen --install`: adds the graphical desktop to a running Debian. */
#ifndef EIDOLON_COMMAND_CLIENT_SCREEN_INSTALL_H
#define EIDOLON_COMMAND_CLIENT_SCREEN_INSTALL_H

#include "cluster-sim/command/state/cluster.h"

/* Install or update the package, and the desktop's page with its viewer. `user`: a valid name for
 * the default user, or "". FAILED: reported. */
MUST_CHECK enum outcome screen_install(const struct cluster *cluster, const char *user);

#endif
