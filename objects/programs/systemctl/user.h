/* A service's credentials: User=, Group=, SupplementaryGroups=, DynamicUser= (systemd.exec(5)).
 *
 * A service runs as root only if its unit names no user, or root. If a setting cannot be resolved
 * or applied, it does not run. */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_USER_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_USER_H

#include <stdint.h>
#include <sys/types.h>

#include "objects/programs/systemctl/limits.h"
#include "objects/programs/systemctl/unit.h"

struct user {
    const char *name; /* NULL: a number that /etc/passwd does not have */
    const char *home, *shell;
    uid_t id;
    gid_t group, groups[GROUPS_MAX];
    size_t group_count;
    bool is_dynamic; /* the unit says DynamicUser=yes */
};

/* Resolves the user, and may allocate a dynamic id. Returns NULL, or an error message. */
const char *user_of(const struct unit *unit, struct user *user);

/* Does the unit ask for another user than root? Allocates nothing. */
bool user_is_asked_for(const struct unit *unit);

/* The capabilities of a list of names, and those that CapabilityBoundingSet= keeps. */
uint64_t user_capabilities_named(const char *line);
uint64_t user_bounding_set(const struct unit *unit);

/* Switches to the user. False, with errno: the process may still be root, and must not continue. */
bool user_become(const struct unit *unit, const struct user *user);

#endif
