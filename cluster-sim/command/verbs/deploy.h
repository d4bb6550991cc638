/* `eidolon deploy`: bring each host its bundle and install the node there, by the user's own
 * ssh. */
#ifndef EIDOLON_COMMAND_DEPLOY_H
#define EIDOLON_COMMAND_DEPLOY_H

#include "cluster-sim/command/base/arguments.h"
#include "cluster-sim/command/state/cluster.h"

/* Hosts that fail do not keep the others from it; each is said, with what to do. */
enum outcome deploy_command(struct cluster *cluster, const struct arguments *arguments);

#endif
