/* Files of environment variables. Each is read whole or refused: both functions return NULL, or a
 * sentence why the command cannot run. No sentence holds a value, which may be a secret. */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_VARIABLES_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_VARIABLES_H

#include "objects/programs/systemctl/pool.h"

/* Set those of SERVICES_ENVIRONMENT, if that exists. */
const char *variables_add_system(struct list *environment);

/* Set those of one EnvironmentFile= (systemd.exec(5)): a path or a wildcard, which may match
 * nothing if a dash precedes it. A sentence about each doubtful line is added to `warnings`. */
const char *variables_add_files(struct list *environment, const char *setting,
                                struct list *warnings);

#endif
