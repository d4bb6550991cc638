/* Binds that a release before 0.9.0 copied, marked `is_old` in the list of binds.h. Those releases
 * kept no list and no record of edits. Without this, `up` would hide what services wrote. */
#ifndef EIDOLON_COMMAND_COMPOSE_COMPAT_OLD_BINDS_H
#define EIDOLON_COMMAND_COMPOSE_COMPAT_OLD_BINDS_H

#include "cluster-sim/command/compose/limits.h"
#include "cluster-sim/command/compose/plan.h"

struct binds;

/* Find them by their names and by the mounts of the services, and add them to the list. */
void old_binds_adopt(struct binds *binds);

/* Was the read-only file of `mount` copied apart from the directory `bind`, whose own copy of it
 * may be older? If so, that is reported. */
bool old_binds_keeps_copy(const struct binds *binds, const json_t *mount, const json_t *bind);

/* Does the file of the mount `inner` exist a second time in the directory of `outer`? Services may
 * have written to both. If so, that is reported. */
bool old_binds_keeps_apart(const json_t *inner, const json_t *outer);

/* A file was named by the hash of what was copied. Was it `hash`? */
bool old_binds_is_named_by(const struct plan *plan, const json_t *bind,
                           const uint8_t hash[COMPOSE_KEY_BYTES]);

#endif
