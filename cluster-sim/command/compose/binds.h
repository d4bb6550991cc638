/* Which bind of the world holds each writable path of the workstation, and the paths below it.
 *
 * A path has one bind, whatever its content and mode, and whichever name or service mounts it. A bind
 * stays with its path when the project's directory moves. The project's record lists them as `binds`:
 *
 *   [{path, source, is_file, is_old}]
 *
 * `path` is absolute, and `source` is in the store. For `is_old`, see compat/old_binds.h. */
#ifndef EIDOLON_COMMAND_COMPOSE_BINDS_H
#define EIDOLON_COMMAND_COMPOSE_BINDS_H

#include "cluster-sim/command/compose/plan.h"

/* Updates that list, and adds new binds and the edits of others to the upload. Each mount of the
 * Compose file that is part of a bind gets the members `bind`, which is that entry of the list, and
 * `subpath`. FAILED: reported. */
MUST_CHECK enum outcome compose_binds_plan(struct plan *plan);
/* The same, but nothing is added to the upload. */
void compose_binds_assign(struct plan *plan);

#endif
