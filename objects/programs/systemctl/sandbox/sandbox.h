/* Enforces a unit's restrictions under the built-in manager (systemd.exec(5)). unit_support.h has
 * checked their values. The supervisor has the network and IPC namespaces of a run, so that all its
 * commands share them; each command makes the rest for itself. */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_SANDBOX_SANDBOX_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_SANDBOX_SANDBOX_H

#include <stdint.h>
#include <sys/types.h>

#include "objects/programs/systemctl/unit.h"

/* A setting's value, with what DynamicUser= implies. A boolean is `yes` or `no`. */
const char *sandbox_value(const struct unit *unit, const char *key);
/* Whether that is not `no`. */
bool sandbox_has(const struct unit *unit, const char *key);
/* Whether the value is valid for MemoryMax= or TasksMax=. */
bool sandbox_is_limit(const char *value);

/* -- In the supervisor -- */

/* Before the first command of a run. Returns NULL, or why the service cannot start. */
const char *sandbox_begin(const struct unit *unit);
/* Returns to the world's namespaces; also for a child. False, with errno: it failed. */
bool sandbox_leave(void);
/* After the last command. */
void sandbox_end(const struct unit *unit);

/* -- In a command's process, as root. Errors are fatal. -- */

/* The control group and the shared namespaces, which also hold a command with the prefix `+`.
 * `supervisor`: 0 if that is the parent. */
void sandbox_join(const struct unit *unit, pid_t supervisor);
/* The mounts, the host name and the bounding set. calls.h has the last step. */
void sandbox_enter(const struct unit *unit);

#endif
