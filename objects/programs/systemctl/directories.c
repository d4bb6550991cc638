#include "objects/programs/systemctl/directories.h"

#include <errno.h>
#include <ftw.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define OPEN_DIRECTORIES_MAX 8 /* of nftw(3) */

static const struct kind {
    const char *key, *below, *variable;
    bool is_users;   /* otherwise root's */
    bool is_private; /* systemd hides it from others if the user is dynamic */
} kinds[] = {{"RuntimeDirectory", "/run", "RUNTIME_DIRECTORY", true, false},
             {"StateDirectory", "/var/lib", "STATE_DIRECTORY", true, true},
             {"CacheDirectory", "/var/cache", "CACHE_DIRECTORY", true, true},
             {"LogsDirectory", "/var/log", "LOGS_DIRECTORY", true, true},
             {"ConfigurationDirectory", "/etc", "CONFIGURATION_DIRECTORY", false, false}};
#define KINDS (sizeof kinds / sizeof *kinds)

static const struct user *new_owner; /* nftw(3) passes no argument */

static int give_file(const char *path, const struct stat *facts, int type, struct FTW *place)
{
    (void)facts, (void)type, (void)place;
    return lchown(path, new_owner->id, new_owner->group);
}

/* The directory itself comes last, so the next start completes a change that was interrupted. */
static bool give_tree(const char *path, const struct user *user)
{
    struct stat facts;
    if (stat(path, &facts) != 0)
        return false;
    if (facts.st_uid == user->id && facts.st_gid == user->group)
        return true;
    new_owner = user;
    int result = nftw(text_of("%s/.", path), give_file, OPEN_DIRECTORIES_MAX, FTW_PHYS | FTW_DEPTH);
    new_owner = NULL;
    return result == 0;
}

/* Root follows only its own links: a service could otherwise have any directory given to it. */
static bool passes_users_link(const char *path)
{
    char *part = text_of("%s/", path);
    struct stat facts;
    for (char *slash = part; (slash = strchr(slash + 1, '/')) != NULL; *slash = '/') {
        *slash = 0;
        if (lstat(part, &facts) == 0 && S_ISLNK(facts.st_mode) && facts.st_uid != 0)
            return true;
    }
    return false;
}

static const char *make(const struct unit *unit, const struct user *user, const struct kind *kind,
                        const char *name)
{
    const char *path = text_of("%s/%s", kind->below, name);
    const char *mode = unit_value(unit, text_of("%sMode", kind->key),
                                  kind->is_private && user->is_dynamic ? "700" : "755");
    if (name[strspn(name, "./")] == 0 || strstr(text_of("/%s/", name), "/../") != NULL)
        return text_of("%s=%s names no directory below %s", kind->key, name, kind->below);
    if (passes_users_link(path))
        return text_of("%s leads through a symbolic link that is not root's", path);
    path_make_folders(path);
    if ((kind->is_users && !give_tree(path, user)) ||
        chmod(path, (mode_t)strtoul(mode, NULL, 8)) != 0)
        return text_of("cannot set up the directory %s: %s", path, strerror(errno));
    return NULL;
}

const char *directories_make(const struct unit *unit, const struct user *user)
{
    const char *fault = NULL;
    for (const struct kind *kind = kinds; kind < kinds + KINDS; kind++) {
        struct list names = unit_words(unit, kind->key);
        for (size_t i = 0; i < names.count && fault == NULL; i++)
            fault = make(unit, user, kind, names.items[i]);
    }
    return fault;
}

void directories_add_variables(const struct unit *unit, struct list *environment)
{
    for (const struct kind *kind = kinds; kind < kinds + KINDS; kind++) {
        struct list names = unit_words(unit, kind->key);
        if (names.count > 0)
            list_add(environment, text_of("%s=%s/%s", kind->variable, kind->below, names.items[0]));
    }
}
