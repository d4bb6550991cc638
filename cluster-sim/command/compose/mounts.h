/* Where the mounts of each service come from in the world's store.
 *
 * A world cannot see this machine, so its paths are copied. A path that some service may write to is
 * data (binds.h). Any other is named by its content, so a change gives its services a new
 * container. */
#ifndef EIDOLON_COMMAND_COMPOSE_MOUNTS_H
#define EIDOLON_COMMAND_COMPOSE_MOUNTS_H

#include "cluster-sim/command/compose/plan.h"

/* Sets each service's `mounts`, and adds what the world lacks to the upload. FAILED: reported. */
MUST_CHECK enum outcome compose_mounts_plan(struct plan *plan);
/* The path in the store of the project's volume `name`, which need not exist. */
void compose_volume_source(const struct plan *plan, const char *name,
                           char source[COMPOSE_SOURCE_BYTES]);

#endif
