/* The mounts of a service, whichever key they come from. Each has a target of its own. */
#ifndef EIDOLON_COMMAND_COMPOSE_FILE_MOUNTS_H
#define EIDOLON_COMMAND_COMPOSE_FILE_MOUNTS_H

#include "cluster-sim/command/compose/file/item.h"

/* Takes `mount`, an object with the members of its type, and adds the common ones. It replaces a
 * mount on the same target that an earlier file or an extended service has in the same list. */
void mounts_add(const struct item *item, json_t *service, const char *target, bool read_only,
                json_t *mount);

/* Returns the members of a bind mount of `path`. Reports a path that makes no sense as a copy. */
json_t *mounts_new_bind(const struct item *item, const char *path, bool create);

/* Turn what was added into the list of project.h. */
void mounts_finish(json_t *service);

#endif
