/* Runs the world's own command `eidolon` (objects/programs/eidolon), as root and in `/`. */
#ifndef EIDOLON_COMMAND_HISTORY_OBJECTS_WORLD_COMMAND_H
#define EIDOLON_COMMAND_HISTORY_OBJECTS_WORLD_COMMAND_H

#include "cluster-sim/command/state/cluster.h"

/* `words` follow `eidolon`, and end with NULL. `what` names the command in messages. Standard input
 * is passed on. If `output` is not NULL, it receives standard output, which the caller frees even
 * after a failure. FAILED, USAGE, TIMED_OUT: reported. */
MUST_CHECK enum outcome world_command_run(const struct cluster *cluster, const char *what,
                                          const char *const *words, char **output);

#endif
