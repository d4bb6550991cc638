#include "cluster-sim/command/base/user_cache.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static bool is_own(int descriptor, mode_t refused)
{
    struct stat facts;
    return fstat(descriptor, &facts) == 0 && facts.st_uid == geteuid() &&
           (facts.st_mode & refused) == 0;
}

/* Creates nothing in another user's directory, as root would if `sudo` has preserved HOME. */
static int open_below(int above, const char *name)
{
    if (is_own(above, 0)) {
        (void)mkdirat(above, name, 0700);
    }
    int directory = openat(above, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (above >= 0) {
        close(above);
    }
    return directory;
}

static int keep_if_private(int directory)
{
    if (is_own(directory, S_IWGRP | S_IWOTH) && faccessat(directory, ".", W_OK, AT_EACCESS) == 0) {
        return directory;
    }
    if (directory >= 0) {
        close(directory);
    }
    return -1;
}

int user_cache_open(const char *name)
{
    const char *named = getenv("XDG_CACHE_HOME"), *home = getenv("HOME");
    bool is_named = named != NULL && named[0] == '/';
    const char *top = is_named ? named : home != NULL && home[0] == '/' ? home : "";
    int directory = open(top, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    directory = is_named ? directory : open_below(directory, ".cache");
    return keep_if_private(open_below(open_below(directory, "eidolon"), name));
}

int user_state_open(const char *name, bool may_create)
{
    const char *named = getenv("XDG_STATE_HOME"), *home = getenv("HOME");
    const bool is_named = named != NULL && named[0] == '/';
    char path[PATH_MAX];
    if ((!is_named && (home == NULL || home[0] != '/' || access(home, F_OK) != 0)) ||
        snprintf(path, sizeof path, "%s/%seidolon/%s/", is_named ? named : home,
                 is_named ? "" : ".local/state/", name) >= (int)sizeof path) {
        return -1;
    }
    bool is_parent_own = false; /* for the reason given at open_below */
    for (char *slash = path; may_create && (slash = strchr(slash + 1, '/')) != NULL;) {
        struct stat facts;
        *slash = 0;
        if (is_parent_own) {
            (void)mkdir(path, 0700);
        }
        is_parent_own = stat(path, &facts) == 0 &&
                        (facts.st_uid == geteuid() || (facts.st_mode & S_ISVTX) != 0);
        *slash = '/';
    }
    return keep_if_private(open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC));
}
