/* Read-only mounts of the workstation's files. A copy is named by its content and never changes, so
 * the next version of a directory has its unchanged files as hard links to it. Those are known from
 * copies/NAME.files, which has the hash of each file (host_tree.h). */
#ifndef EIDOLON_COMMAND_COMPOSE_COPIES_H
#define EIDOLON_COMMAND_COMPOSE_COPIES_H

#include "cluster-sim/command/compose/plan.h"

/* Sets the source of the service's `mount`, and adds what the world lacks to the upload. Errors:
 * rootfs/scratch.h. */
const char *copies_plan(struct plan *plan, const struct plan_service *service, const json_t *mount,
                        char source[COMPOSE_SOURCE_BYTES]);

#endif
