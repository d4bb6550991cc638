/* Entries of /etc/passwd and /etc/group. The C library's functions are not used: they read an id
 * that is empty or too large as 0, which is root's. */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_ACCOUNTS_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_ACCOUNTS_H

#include <stdbool.h>
#include <stdint.h>

#include "objects/programs/common/pool.h"

enum account_kind { ACCOUNT_USER, ACCOUNT_GROUP };

struct account {
    const char *name; /* NULL: there is no such entry */
    uint32_t id;
    uint32_t group;           /* users only */
    const char *home, *shell; /* users only */
};

/* Parses a decimal id below (uid_t)-1, which means "no id" to setuid(2) and chown(2). */
bool account_read_id(const char *text, uint32_t *id);

/* Finds the first entry with `name`, or with `id` if `name` is NULL. A missing file has none.
 * Returns NULL, or an error message: the file is unreadable, or that name's entry is malformed. */
const char *account_find(enum account_kind kind, const char *name, uint32_t id,
                         struct account *account);

/* Add the id of each group that names the user as a member. Returns as account_find. */
const char *account_add_groups(const char *user, struct list *ids);

#endif
