#include "objects/world/run/users.h"

#include <stdlib.h>
#include <string.h>

#include "objects/linux/files/tree.h"
#include "objects/linux/process/credentials.h"
#include "objects/world/run/text_file.h"
#include "objects/world/services/own_text.h"
#include "objects/world/services/text_form.h"

#define USUAL_SHELL "/bin/sh"
#define SHADOW "/etc/shadow"
#define DAY_NS (86400 * 1000000000ull)

enum { USER_NAME, USER_ID = 2, USER_GROUP, USER_HOME = 5, USER_SHELL, USER_FIELDS };
enum { GROUP_ID = 2, GROUP_MEMBERS, GROUP_FIELDS };
/* The numbers of an entry in /etc/shadow, which follow the name and the password. */
enum { DAY_CHANGED, DAYS_MIN, DAYS_MAX, DAYS_WARNED, DAYS_INACTIVE, DAY_EXPIRES, SHADOW_NUMBERS };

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
    char line[PORT_USER_LINE_BYTES_MAX], *fields[USER_FIELDS];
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
    const struct inode *shell = text_file_open(user->shell).inode;
    return user->id == 0 || (shell != NULL && (shell->mode & 0111) != 0);
}

/* `entry`: what follows the name and its colon. A field that is empty, missing or -1 gives -1. */
static bool read_days(char *entry, int64_t days[SHADOW_NUMBERS])
{
    char *next = strchr(entry, ':');
    for (unsigned i = 0; i < SHADOW_NUMBERS; i++) {
        const char *field = next == NULL ? "" : next + 1;
        uint32_t number;
        next = next == NULL ? NULL : strchr(next + 1, ':');
        if (next != NULL)
            *next = 0;
        if (read_id(field, &number))
            days[i] = number;
        else if (*field == 0 || strcmp(field, "-1") == 0)
            days[i] = -1;
        else
            return false;
    }
    return next == NULL || strchr(next + 1, ':') == NULL;
}

static const char *judge_entry(char *entry)
{
    int64_t days[SHADOW_NUMBERS], today = (int64_t)(inode_now_ns() / DAY_NS);
    if (!read_days(entry, days))
        return "the account's entry in " SHADOW " is malformed";
    if (days[DAY_EXPIRES] >= 0 && today >= days[DAY_EXPIRES])
        return "the account has expired";
    if (days[DAY_CHANGED] > 0 && days[DAYS_MAX] >= 0 && days[DAYS_INACTIVE] >= 0 &&
        today >= days[DAY_CHANGED] + days[DAYS_MAX] + days[DAYS_INACTIVE])
        return "the account is inactive, as its password expired too long ago";
    return NULL;
}

const char *user_why_closed(const struct user *user)
{
    char text[PORT_USER_LINE_BYTES_MAX];
    size_t name_bytes = strlen(user->name);
    struct text_file file = text_file_open(SHADOW);
    if (user->id != 0 && own_inode("/etc/nologin", true) != NULL)
        return "only root may log in while /etc/nologin exists";
    if (file.inode == NULL)
        return own_inode(SHADOW, false) == NULL ? NULL : SHADOW " is not a readable file";
    for (uint64_t from = 0; text_file_take_line(&file, text, sizeof text); from = file.at) {
        char *line = text_skip_mark(text), *cr = strchr(line, '\r');
        /* Such a line could hide the user's entry. */
        if (strlen(text) + 1 < file.at - from || (cr != NULL && cr[1] != 0))
            return SHADOW " has a line that is too long or is not text";
        if (cr != NULL)
            *cr = 0;
        line += strspn(line, " \t");
        if (strncmp(line, user->name, name_bytes) == 0 && line[name_bytes] == ':')
            return judge_entry(line + name_bytes + 1);
    }
    return file.at < file.inode->size ? SHADOW " is too long to be read" : NULL;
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

void user_become(const struct user *user, struct credentials *cred)
{
    char line[PORT_USER_LINE_BYTES_MAX], *fields[GROUP_FIELDS];
    struct text_file file = text_file_open("/etc/group");
    uint32_t group;
    cred->supplementary[0] = user->group;
    cred->supplementary_count = 1;
    while (cred->supplementary_count < GROUPS_MAX &&
           text_file_take_line(&file, line, sizeof line)) {
        if (split(line, fields, GROUP_FIELDS) && read_id(fields[GROUP_ID], &group) &&
            group != user->group && is_member(fields[GROUP_MEMBERS], user->name))
            cred->supplementary[cred->supplementary_count++] = group;
    }
    credentials_become(cred, user->id, user->group);
}
