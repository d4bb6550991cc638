/* Reads what a node on bare metal needs to format its initial disk: the incarnations that `create`
 * generated, from the node's initial disk in the cluster's directory. The formatted disk has no
 * world: a fresh one boots, and `start` uploads its root file system. */
#ifndef EIDOLON_COMMAND_FIRST_START_H
#define EIDOLON_COMMAND_FIRST_START_H

#include <stdbool.h>

#include "cluster-sim/command/state/cluster.h"
#include "include/disk/boot_first.h"

/* False: the initial disk is not here, or the node has already run, so that a blank disk may only
 * rejoin (NO-AMNESIA in docs/design.md). */
MUST_CHECK bool first_start_read(const struct cluster *cluster, unsigned node,
                                 struct boot_first *first);

#endif
