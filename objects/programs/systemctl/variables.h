/* Parses environment files. Each is read completely or refused: both functions return NULL, or an
 * error message. No message contains a value, which may be a secret. */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_VARIABLES_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_VARIABLES_H

#include "objects/programs/common/pool.h"

/* Loads SERVICES_ENVIRONMENT, if it exists. */
const char *variables_add_system(struct list *environment);

/* Loads one EnvironmentFile= (systemd.exec(5)): a path or a wildcard, optional with the prefix `-`.
 * Each doubtful line adds to `warnings`. */
const char *variables_add_files(struct list *environment, const char *setting,
                                struct list *warnings);

#endif
