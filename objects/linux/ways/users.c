#include "objects/linux/ways/users.h"

#include <stdlib.h>
#include <string.h>

#include "objects/linux/files/tree.h"
#include "objects/linux/process/identity.h"
#include "objects/linux/ways/text_file.h"

#define USUAL_SHELL "/bin/sh"

enum { USER_NAME, USER_ID = 2, USER_GROUP, USER_HOME = 5, USER_SHELL, USER_FIELDS };
enum { GROUP_ID = 2, GROUP_MEMBERS, GROUP_FIELDS };

/* Cut the line at its colons. False: it has another number of fields. */
static bool split(char *line, char **fields, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        if (line == NULL)
            return false;
        fields[i] = line;
        line = strchr(line, ':');
        if (line != NULL)
            *line++ = 0;
    }
    return line == NULL;
}

/* Strictly: what is no number must not be taken for root's. */
static bool read_id(const char *text, uint32_t *id)
{
    size_t digits = strspn(text, "0123456789");
    if (digits == 0 || digits > 10 || text[digits] != 0)
        return false;
    unsigned long number = strtoul(text, NULL, 10);
    *id = (uint32_t)number;
    return number < UINT32_MAX;
}

static bool copy(char *to, size_t bytes_max, const char *text, const char *if_empty)
{
    text = *text == 0 ? if_empty : text;
    if (strlen(text) >= bytes_max)
        return false;
    strcpy(to, text);
    return true;
}

bool user_find(const char *name, struct user *user)
{
    char line[WAY_USER_LINE_BYTES_MAX], *fields[USER_FIELDS];
    struct text_file file = text_file_open("/etc/passwd");
    while (*name != 0 && text_file_take_line(&file, line, sizeof line)) {
        if (split(line, fields, USER_FIELDS) && strcmp(fields[USER_NAME], name) == 0 &&
            read_id(fields[USER_ID], &user->id) && read_id(fields[USER_GROUP], &user->group) &&
            copy(user->name, sizeof user->name, name, "") &&
            copy(user->home, sizeof user->home, fields[USER_HOME], "/") &&
            copy(user->shell, sizeof user->shell, fields[USER_SHELL], USUAL_SHELL))
            return true;
    }
    if (strcmp(name, "root") != 0)
        return false;
    *user = (struct user){.name = "root", .home = "/root", .shell = USUAL_SHELL};
    return true;
}

bool user_may_log_in(const struct user *user)
{
    const char *name = strrchr(user->shell, '/');
    if (name == NULL || strcmp(name, "/nologin") == 0 || strcmp(name, "/false") == 0)
        return false;
    const struct node *shell = text_file_open(user->shell).node;
    return user->id == 0 || (shell != NULL && (shell->mode & 0111) != 0);
}

static bool is_member(const char *members, const char *name)
{
    while (*members != 0) {
        size_t bytes = strcspn(members, ",");
        if (bytes == strlen(name) && memcmp(members, name, bytes) == 0)
            return true;
        members += bytes + (members[bytes] == ',');
    }
    return false;
}

void user_become(const struct user *user, struct identity *identity)
{
    char line[WAY_USER_LINE_BYTES_MAX], *fields[GROUP_FIELDS];
    struct text_file file = text_file_open("/etc/group");
    uint32_t group;
    identity->more[0] = user->group;
    identity->more_count = 1;
    while (identity->more_count < GROUPS_MAX && text_file_take_line(&file, line, sizeof line)) {
        if (split(line, fields, GROUP_FIELDS) && read_id(fields[GROUP_ID], &group) &&
            group != user->group && is_member(fields[GROUP_MEMBERS], user->name))
            identity->more[identity->more_count++] = group;
    }
    identity_become(identity, user->id, user->group);
}
