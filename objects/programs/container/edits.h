/* Applies the workstation's edits to writable bind mounts (include/container_edits.h).
 *
 * Content, mode and owner each change only if they still are as `up` last saw them on the
 * workstation. So what a service wrote stays, and edits that were cut short can be repeated. */
#ifndef OBJECTS_PROGRAMS_CONTAINER_EDITS_H
#define OBJECTS_PROGRAMS_CONTAINER_EDITS_H

#include "objects/programs/container/spec.h"

/* Adds those of the `installed` services to `users` that mount a file which is going to change, and
 * also to `direct` if they mount it by its own name. */
void edits_find_users(const struct specs *installed, struct list *users, struct list *direct);
/* After those have stopped. Names the files that change, and the conflicts. */
void edits_apply(const struct specs *installed, const struct list *stopped);

#endif
