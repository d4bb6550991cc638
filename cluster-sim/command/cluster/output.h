/* The guard of commands that replace a file which the user names: `image` and `capture`. */
#ifndef EIDOLON_COMMAND_CLUSTER_OUTPUT_H
#define EIDOLON_COMMAND_CLUSTER_OUTPUT_H

#include "cluster-sim/command/base/outcome.h"

/* `path` is absolute. FAILED, reported: it is a backup, or belongs to a cluster. */
MUST_CHECK enum outcome output_check(const char *path);

#endif
