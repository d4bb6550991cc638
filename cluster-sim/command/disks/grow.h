/* Gives the files of a node that is down the sizes of its cluster. Works in the directory that
 * has those files. */
#ifndef EIDOLON_COMMAND_DISKS_GROW_H
#define EIDOLON_COMMAND_DISKS_GROW_H

#include <stdbool.h>
#include <stdint.h>

#include "cluster-sim/command/state/cluster.h"

/* Can a disk be extended? If not, its page store would have to move, and it is erased instead. */
bool grow_keeps_disk(uint64_t from_bytes, uint64_t to_bytes);

/* The boot configuration alone. Returns 0 or an errno value. */
MUST_CHECK int grow_boot_configuration(const struct cluster *cluster, unsigned node);

/* The disk, too. Returns 0 or an errno value; the node can start in any case. */
MUST_CHECK int grow_node_files(const struct cluster *cluster, unsigned node);

/* Does `node` run with all the sizes that `cluster` has? */
bool grow_is_done(const struct cluster *cluster, unsigned node);

#endif
