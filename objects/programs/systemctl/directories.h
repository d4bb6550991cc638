/* RuntimeDirectory=, StateDirectory=, CacheDirectory=, LogsDirectory= and ConfigurationDirectory=
 * (systemd.exec(5)). */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_DIRECTORIES_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_DIRECTORIES_H

#include "objects/programs/systemctl/user.h"

/* Create them. The user owns all but the last kind; a different owner is changed recursively.
 * Returns NULL, or why the service cannot start. */
const char *directories_make(const struct unit *unit, const struct user *user);

/* Remove those of RuntimeDirectory= with all that is in them, unless RuntimeDirectoryPreserve= keeps
 * them. `may_restart`: this stop may be a part of a restart. */
void directories_remove(const struct unit *unit, bool may_restart);

/* As `rm -rf`, but it enters no mount point, and ignores errors. */
void directories_remove_tree(const char *path);

/* The paths of all kinds. */
struct list directories_paths(const struct unit *unit);

/* Add RUNTIME_DIRECTORY= and the related variables. */
void directories_add_variables(const struct unit *unit, struct list *environment);

#endif
