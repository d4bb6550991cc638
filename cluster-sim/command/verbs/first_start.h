/* What lets a machine of its own make the first disk of a node: the incarnations that `create` drew,
 * as the node's first disk in the cluster's folder names them. Such a disk has no world: a fresh one is
 * born, and `start` brings its system. */
#ifndef EIDOLON_COMMAND_FIRST_START_H
#define EIDOLON_COMMAND_FIRST_START_H

#include <stdbool.h>

#include "cluster-sim/command/state/cluster.h"
#include "include/boot_first.h"

/* False: the node has been started, so the cluster has begun, and a blank disk may only join it
 * (NO-AMNESIA in docs/design.md); or its first disk is not here. */
MUST_CHECK bool first_start_read(const struct cluster *cluster, unsigned node,
                                 struct boot_first *first);

#endif
