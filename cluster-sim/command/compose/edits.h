/* What `up` sends for a writable bind mount: all of it the first time, and later the files that have
 * changed on the workstation since the last `up`. The runtime decides which of those can be applied
 * without losing what a service wrote (include/world/container_edits.h). */
#ifndef EIDOLON_COMMAND_COMPOSE_EDITS_H
#define EIDOLON_COMMAND_COMPOSE_EDITS_H

#include "cluster-sim/command/compose/plan.h"

/* Adds that to the upload. `bind` is as in binds.h. `files` is {SUBPATH: true} for the files in it
 * that are mounted by their own names. `at` is FILE:LINE of a mount. FAILED: reported. */
MUST_CHECK enum outcome edits_plan(struct plan *plan, const json_t *bind, const json_t *files,
                                   const char *at);

#endif
