/* `eidolon rewind`: the whole world goes back to a moment, on all nodes, wholly or not at all. It
 * asks first. A world that is stopped, or hangs, goes back like any other. Whatever fails is said. */
#ifndef EIDOLON_COMMAND_PAST_REWIND_H
#define EIDOLON_COMMAND_PAST_REWIND_H

#include "cluster-sim/command/base/arguments.h"
#include "cluster-sim/command/state/cluster.h"

MUST_CHECK enum outcome rewind_command(struct cluster *cluster, const struct arguments *arguments);

#endif
