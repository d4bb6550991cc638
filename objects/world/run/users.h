/* Looks up users in /etc/passwd and /etc/group, without blocking. Root always exists, by default
 * with /root and /bin/sh. Lines that exceed limits.h are ignored. */
#ifndef OBJECTS_WORLD_RUN_USERS_H
#define OBJECTS_WORLD_RUN_USERS_H

#include <stdbool.h>
#include <stdint.h>

#include "objects/world/run/limits.h"

struct credentials;

struct user {
    uint32_t id, group;
    char name[PORT_USER_NAME_BYTES_MAX + 1];
    char home[PORT_USER_PATH_BYTES_MAX + 1], shell[PORT_USER_PATH_BYTES_MAX + 1];
};

bool user_find(const char *name, struct user *user);

/* Has the user a login shell: a program that is there, and neither `nologin` nor `false`? Root's
 * need not be there, so that files reach a system without a shell. */
bool user_may_log_in(const struct user *user);

/* Why the account is closed to logins now, as sshd with PAM decides: it has expired, its password
 * has been expired for longer than the inactivity period (shadow(5)), or /etc/nologin exists and it
 * is not root. An /etc/shadow that cannot be read up to the user's entry closes it, too.
 * NULL: it is open. The text is a constant: do not keep it. */
const char *user_why_closed(const struct user *user);

/* Change root's credentials to the user's, with its first GROUPS_MAX supplementary groups. */
void user_become(const struct user *user, struct credentials *cred);

#endif
