/* Applies the workstation's edits to writable bind mounts (include/world/container_edits.h).
 *
 * Content, mode and owner each change only if they still are as `up` last saw them on the
 * workstation. So what a service wrote stays, and edits that were cut short can be repeated. */
#ifndef OBJECTS_PROGRAMS_CONTAINER_EDITS_H
#define OBJECTS_PROGRAMS_CONTAINER_EDITS_H

#include "objects/programs/container/spec.h"

/* Adds to `users` each `installed` service that mounts a file about to change, and to `direct` too
 * if it mounts the file itself. */
void edits_find_users(const struct specs *installed, struct list *users, struct list *direct);
/* Call once those have stopped. Prints the changed files and the conflicts. */
void edits_apply(const struct specs *installed, const struct list *stopped);

#endif
