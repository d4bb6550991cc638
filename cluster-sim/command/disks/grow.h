/* Applies the cluster's sizes to a stopped node's files, which are in the working directory. */
#ifndef EIDOLON_COMMAND_DISKS_GROW_H
#define EIDOLON_COMMAND_DISKS_GROW_H

#include <stdbool.h>
#include <stdint.h>

#include "cluster-sim/command/state/cluster.h"

/* Can a disk be extended? If not, its page store would have to move, and it is erased instead. */
bool grow_keeps_disk(uint64_t from_bytes, uint64_t to_bytes);

/* Update only the boot configuration. Returns 0 or an errno value. */
MUST_CHECK int grow_boot_configuration(const struct cluster *cluster, unsigned node);

/* Update the disk too. Returns 0 or an errno value; the node can start in any case. */
MUST_CHECK int grow_node_files(const struct cluster *cluster, unsigned node);

/* Does `node` run with the memory and cores that `cluster` gives it? */
bool grow_has_machine(const struct cluster *cluster, unsigned node);

/* Does `node` run with all the sizes that `cluster` has? */
bool grow_is_done(const struct cluster *cluster, unsigned node);

#endif
