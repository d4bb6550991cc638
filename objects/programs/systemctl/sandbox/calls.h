/* The seccomp filters of a service: SystemCallFilter=, and settings such as RestrictRealtime=. */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_SANDBOX_CALLS_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_SANDBOX_CALLS_H

#include "objects/programs/systemctl/unit.h"

/* Whether the value is valid for SystemCallFilter=, SystemCallErrorNumber=,
 * RestrictAddressFamilies= or RestrictNamespaces=. */
bool calls_is_filter(const char *value);
bool calls_is_error(const char *value);
bool calls_is_family_list(const char *value);
bool calls_is_namespace_list(const char *value);

/* Installs the filters. Only execve(2) may follow. Errors are fatal. */
void calls_restrict(const struct unit *unit);

#endif
