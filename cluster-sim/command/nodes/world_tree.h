/* The file tree of a cluster's Linux world, read from the nodes' disks (disks/stored_tree.h). The
 * world may have crashed, or hang. Works in the cluster's directory. */
#ifndef EIDOLON_COMMAND_NODES_WORLD_TREE_H
#define EIDOLON_COMMAND_NODES_WORLD_TREE_H

#include "cluster-sim/command/disks/stored_tree.h"
#include "cluster-sim/command/nodes/world_source.h"

/* If a disk fails, as stored_tree_status shows, its outcome is ignored, and it is called again with
 * another disk. */
typedef enum outcome world_tree_reader(void *context, struct stored_tree *tree,
                                       const struct world_source *source);

/* `point`: a restore point; 0: all that is committed. `what`: the command, for messages. Returns
 * the reader's outcome, or a failure that is reported. */
MUST_CHECK enum outcome world_tree_read(struct cluster *cluster, const char *what, uint64_t point,
                                        world_tree_reader *reader, void *context);

/* The same for memory that comes from no node. The reader's `source` is NULL. */
MUST_CHECK enum outcome world_tree_read_memory(const struct stored_memory *memory, const char *what,
                                               world_tree_reader *reader, void *context);

/* Does a node lead, while its Linux world is stopped or has not answered for several seconds?
 * Prints nothing. */
bool world_is_unresponsive(const struct cluster *cluster);

#endif
