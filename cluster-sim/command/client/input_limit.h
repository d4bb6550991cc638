/* Refuses input that cannot fit into the world, before it is read. */
#ifndef EIDOLON_COMMAND_CLIENT_INPUT_LIMIT_H
#define EIDOLON_COMMAND_CLIENT_INPUT_LIMIT_H

#include "cluster-sim/command/state/cluster.h"

/* NULL: `bytes` do not exceed the world's size. Otherwise a sentence that names this size, valid
 * until the next call. The nodes are asked before that, as another copy of DIR may have resized the
 * world. */
const char *input_limit_check(const struct cluster *cluster, uint64_t bytes);

#endif
