/* The user's clusters: a symbolic link to each directory, in ~/.local/state/eidolon/.clusters or
 * below XDG_STATE_HOME. A link is named after a hash of its target, so no lock is needed. The links
 * are only hints: any command on a cluster restores its link. */
#ifndef EIDOLON_COMMAND_STATE_REGISTRY_H
#define EIDOLON_COMMAND_STATE_REGISTRY_H

#include <limits.h>
#include <stdbool.h>

#include "cluster-sim/command/base/outcome.h"

enum { REGISTRY_CLUSTERS_MAX = 1024 };

struct registry {
    unsigned count;
    char directories[REGISTRY_CLUSTERS_MAX][PATH_MAX]; /* absolute; sorted */
};

/* Add the cluster in `directory`, unless it is an inner one, a node's or a monitor's directory, or
 * EIDOLON_NO_LIST is set. Both functions ignore failures. */
void registry_add(const char *directory);
void registry_remove(const char *directory);

/* Touches none of the directories. FAILED, reported: the list cannot be kept, or is too long. */
MUST_CHECK enum outcome registry_read(struct registry *registry);

/* The same for hints: it creates and reports nothing, and leaves out what it cannot read. */
void registry_peek(struct registry *registry);

/* Is it certain that no cluster has this path any more? */
MUST_CHECK bool registry_is_gone(const char *directory);

#endif
