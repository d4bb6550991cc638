/* Installs a node on its Linux host, over the user's own ssh. */
#ifndef EIDOLON_COMMAND_INSTALL_HOSTED_H
#define EIDOLON_COMMAND_INSTALL_HOSTED_H

#include "cluster-sim/command/state/cluster.h"

/* `bridge` has passed host_check_bridge_name. `force`: as for `node install`. DEGRADED: the node is
 * installed, but does not run. All failures are reported. */
MUST_CHECK enum outcome hosted_install(const struct cluster *cluster, unsigned node,
                                       const char *bridge, bool force);

#endif
