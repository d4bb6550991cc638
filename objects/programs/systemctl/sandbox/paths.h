/* A service's view of the files: ProtectSystem=, PrivateTmp=, ReadOnlyPaths= and the like. */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_SANDBOX_PATHS_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_SANDBOX_PATHS_H

#include "objects/programs/systemctl/unit.h"

/* Gives the caller a mount namespace, if the unit needs one. Errors are fatal. */
void paths_restrict(const struct unit *unit);

/* Removes the files of PrivateTmp=, which all commands of a run share. */
void paths_remove_private(const struct unit *unit);

#endif
