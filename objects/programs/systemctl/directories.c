#include "objects/programs/systemctl/directories.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "objects/programs/systemctl/words.h"

#define DEPTH_MAX 500 /* of a tree that is walked: each level takes a descriptor */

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

/* The service's processes may rename anything in its directories meanwhile, so all that follows
 * works through descriptors, and looks up each name once. */

static void close_quietly(int descriptor)
{
    const int error = errno;
    close(descriptor);
    errno = error;
}

/* The directory itself comes last, so the next start completes a change that was interrupted. */
// NOLINTNEXTLINE(misc-no-recursion): DEPTH_MAX bounds it
static bool give_tree(int parent, const char *name, const struct user *user, unsigned depth)
{
    const int directory = openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (directory < 0)
        return (errno == ENOTDIR || errno == ELOOP) &&
               fchownat(parent, name, user->id, user->group, AT_SYMLINK_NOFOLLOW) == 0;
    errno = ENAMETOOLONG;
    DIR *list = depth < DEPTH_MAX ? fdopendir(directory) : NULL;
    if (list == NULL) {
        close_quietly(directory);
        return false;
    }
    bool given = true;
    for (const struct dirent *entry; given && (entry = readdir(list)) != NULL;) {
        if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0)
            given = give_tree(directory, entry->d_name, user, depth + 1);
    }
    given = given && fchown(directory, user->id, user->group) == 0;
    const int error = errno;
    closedir(list);
    errno = error;
    return given;
}

/* Root follows only its own links: a service could otherwise have any directory given to it. Fails
 * with ELOOP at another link. */
static int open_below(int parent, const char *name)
{
    char target[PATH_MAX] = "";
    struct stat facts;
    const int found = openat(parent, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
    if (found < 0)
        return -1;
    int opened = -1;
    errno = ELOOP;
    if (fstat(found, &facts) != 0 || !S_ISLNK(facts.st_mode))
        opened = openat(found, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    else if (facts.st_uid == 0 && readlinkat(found, "", target, sizeof target - 1) > 0)
        opened = openat(parent, target, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    close_quietly(found);
    return opened;
}

static int open_path(const char *path, bool makes)
{
    char *rest = text_of("%s", path);
    int directory = open("/", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    for (const char *name; directory >= 0 && (name = strsep(&rest, "/")) != NULL;) {
        const int parent = directory;
        if (makes)
            (void)mkdirat(parent, name, 0755);
        directory = open_below(parent, *name == 0 ? "." : name);
        close_quietly(parent);
    }
    return directory;
}

/* `user` NULL: the owner stays. */
static bool set_up(int directory, const struct user *user, mode_t mode)
{
    struct stat facts;
    if (fstat(directory, &facts) != 0)
        return false;
    const bool stays = user == NULL || (facts.st_uid == user->id && facts.st_gid == user->group);
    return (stays || give_tree(directory, ".", user, 0)) && fchmod(directory, mode) == 0;
}

static bool is_below(const char *name)
{
    return name[strspn(name, "./")] != 0 && strstr(text_of("/%s/", name), "/../") == NULL;
}

/* Without the symbolic link that may follow a colon, and without a last slash. */
static struct list names_of(const struct unit *unit, const struct kind *kind)
{
    struct list names = unit_words(unit, kind->key);
    for (size_t i = 0; i < names.count; i++) {
        size_t bytes = strcspn(names.items[i], ":");
        while (bytes > 1 && names.items[i][bytes - 1] == '/')
            bytes--;
        names.items[i][bytes] = 0;
    }
    return names;
}

static const char *make(const struct unit *unit, const struct user *user, const struct kind *kind,
                        const char *name)
{
    const char *path = text_of("%s/%s", kind->below, name);
    const char *mode = unit_value(unit, text_of("%sMode", kind->key),
                                  kind->is_private && user->is_dynamic ? "700" : "755");
    if (!is_below(name))
        return text_of("%s=%s names no directory below %s", kind->key, name, kind->below);
    const int directory = open_path(path, true);
    if (directory < 0 && errno == ELOOP)
        return text_of("%s leads through a symbolic link that is not root's", path);
    const bool is_ready = directory >= 0 && set_up(directory, kind->is_users ? user : NULL,
                                                   (mode_t)strtoul(mode, NULL, 8));
    if (directory >= 0)
        close_quietly(directory);
    return is_ready ? NULL : text_of("cannot set up the directory %s: %s", path, strerror(errno));
}

const char *directories_make(const struct unit *unit, const struct user *user)
{
    const char *fault = NULL;
    for (const struct kind *kind = kinds; kind < kinds + KINDS; kind++) {
        struct list names = names_of(unit, kind);
        for (size_t i = 0; i < names.count && fault == NULL; i++)
            fault = make(unit, user, kind, names.items[i]);
    }
    return fault;
}

struct list directories_paths(const struct unit *unit)
{
    struct list paths = {0};
    for (const struct kind *kind = kinds; kind < kinds + KINDS; kind++) {
        const struct list names = names_of(unit, kind);
        for (size_t i = 0; i < names.count; i++)
            list_add(&paths, text_of("%s/%s", kind->below, names.items[i]));
    }
    return paths;
}

void directories_add_variables(const struct unit *unit, struct list *environment)
{
    for (const struct kind *kind = kinds; kind < kinds + KINDS; kind++) {
        struct list names = names_of(unit, kind);
        for (size_t i = 0; i < names.count; i++)
            names.items[i] = text_of("%s/%s", kind->below, names.items[i]);
        if (names.count > 0)
            list_add(environment, text_of("%s=%s", kind->variable, list_join(&names, ":")));
    }
}

/* Follows no link, and enters no mount point: removing one fails with EBUSY. */
// NOLINTNEXTLINE(misc-no-recursion): DEPTH_MAX bounds it
static void remove_tree(int parent, const char *name, unsigned depth)
{
    if (unlinkat(parent, name, 0) == 0 || unlinkat(parent, name, AT_REMOVEDIR) == 0 ||
        errno != ENOTEMPTY || depth == DEPTH_MAX)
        return;
    const int directory = openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (directory < 0)
        return;
    DIR *list = fdopendir(directory);
    if (list == NULL) {
        close(directory);
        return;
    }
    for (const struct dirent *entry; (entry = readdir(list)) != NULL;) {
        if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0)
            remove_tree(directory, entry->d_name, depth + 1);
    }
    closedir(list);
    (void)unlinkat(parent, name, AT_REMOVEDIR);
}

void directories_remove_tree(const char *path)
{
    remove_tree(AT_FDCWD, path, 0);
}

void directories_remove(const struct unit *unit, bool may_restart)
{
    const char *preserve = unit_value(unit, "RuntimeDirectoryPreserve", "no");
    if (words_say_yes(preserve) || (may_restart && strcmp(preserve, "restart") == 0))
        return;
    const struct kind *runtime = &kinds[0];
    struct list names = names_of(unit, runtime);
    for (size_t i = 0; i < names.count; i++) {
        const char *name = names.items[i], *last = path_name(name);
        const char *above = text_of("%s/%.*s", runtime->below, (int)(last - name), name);
        const int parent = is_below(name) ? open_path(above, false) : -1;
        if (parent >= 0) {
            remove_tree(parent, last, 0);
            close(parent);
        }
    }
}
