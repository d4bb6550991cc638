/* `eidolon destroy`: a cluster goes with all that belongs to it, on this machine and on its hosts.
 *
 * The hosts come first, as only the folder here tells who they are and has the keys that they obey. So
 * it stays until none of them has a node any more, or the user says that it may go. */
#ifndef EIDOLON_COMMAND_DESTROY_H
#define EIDOLON_COMMAND_DESTROY_H

#include "cluster-sim/command/base/arguments.h"
#include "cluster-sim/command/base/outcome.h"
#include "cluster-sim/command/state/cluster.h"

/* DEGRADED: some hosts still have their nodes; each is named, with what to do there, and the folder is
 * as it was. */
MUST_CHECK enum outcome destroy_command(struct cluster *cluster, const struct arguments *arguments);

#endif
