/* How much memory and disk the nodes need for a world of a given size. */
#ifndef EIDOLON_COMMAND_STATE_SIZES_H
#define EIDOLON_COMMAND_STATE_SIZES_H

#include "cluster-sim/command/state/cluster.h"

/* Let the world of `cluster` have `world_mib`. Its nodes and disks grow by what they need for that.
 * USAGE: no world can have it; said. */
MUST_CHECK enum outcome sizes_fit_world(struct cluster *cluster, unsigned world_mib);

/* USAGE: the sizes of the world, the nodes and the disks do not fit each other; reported. */
MUST_CHECK enum outcome sizes_check(const struct cluster *cluster);

#endif
