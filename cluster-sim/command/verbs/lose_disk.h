/* `node lose-disk`: gives a node a blank disk. If no other node is known to hold the world, the old
 * disk is renamed to nodeN/ERASED_DISK_FILE instead of being deleted. */
#ifndef EIDOLON_COMMAND_VERBS_LOSE_DISK_H
#define EIDOLON_COMMAND_VERBS_LOSE_DISK_H

#include "cluster-sim/command/state/cluster.h"

/* FAILED, reported: the node runs, or its disk cannot be replaced; the disk is unchanged then. */
MUST_CHECK enum outcome lose_disk_command(struct cluster *cluster, unsigned node);

#endif
