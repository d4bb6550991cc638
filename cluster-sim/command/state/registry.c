#include "cluster-sim/command/state/registry.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/user_cache.h"
#include "cluster-sim/command/state/monitor.h"
#include "cluster-sim/command/state/swap.h"
#include "include/disk/hash64.h"

#define LINKS ".clusters"
enum { NAME_BYTES = 17 };

static const char *link_name(const char *directory, char name[NAME_BYTES])
{
    (void)snprintf(name, NAME_BYTES, "%016" PRIx64, hash64(0, directory, strlen(directory)));
    return name;
}

/* Is there certainly no such regular file? */
static bool lacks(const char *directory, const char *name)
{
    char path[PATH_MAX + 32];
    struct stat facts;
    (void)snprintf(path, sizeof path, "%s/%s", directory, name);
    return stat(path, &facts) == 0 ? !S_ISREG(facts.st_mode) : errno == ENOENT || errno == ENOTDIR;
}

/* The names are those of swap.h, rootfs/inner_cluster.h and nodes/create.c. */
static bool is_inner(const char *directory)
{
    static const char *const patterns[] = {"*/renewal-*", "*/moment-copy", ("*/" MIGRATION_KEPT),
                                           ("*/" MIGRATION_AWAY)};
    for (size_t at = 0; at < sizeof patterns / sizeof patterns[0]; at++) {
        if (fnmatch(patterns[at], directory, 0) == 0 && !lacks(directory, "../cluster")) {
            return true;
        }
    }
    return strstr(directory, "/.creating-") != NULL;
}

void registry_add(const char *directory)
{
    char real[PATH_MAX], name[NAME_BYTES];
    const char *no_list = getenv("EIDOLON_NO_LIST");
    if ((no_list != NULL && no_list[0] != 0) || realpath(directory, real) == NULL ||
        is_inner(real) || !lacks(real, "node") || !lacks(real, MONITOR_FILE)) {
        return;
    }
    const int links = user_state_open(LINKS, true);
    if (links >= 0) {
        if (symlinkat(real, links, link_name(real, name)) == 0) {
            (void)fsync(links);
        }
        close(links);
    }
}

void registry_remove(const char *directory)
{
    char name[NAME_BYTES];
    const int links = user_state_open(LINKS, false);
    if (links >= 0) {
        unlinkat(links, link_name(directory, name), 0);
        close(links);
    }
}

static int compare(const void *one, const void *other)
{
    return strcmp(one, other);
}

/* Closes `links`. Returns their number, which may be more than `registry` holds. */
static unsigned read_links(DIR *links, struct registry *registry)
{
    unsigned count = 0;
    for (const struct dirent *entry; (entry = readdir(links)) != NULL;) {
        char target[PATH_MAX] = "";
        if (readlinkat(dirfd(links), entry->d_name, target, sizeof target - 1) > 0 &&
            target[0] == '/' && count++ < REGISTRY_CLUSTERS_MAX) {
            text_copy(registry->directories[count - 1], PATH_MAX, target);
        }
    }
    closedir(links);
    registry->count = count < REGISTRY_CLUSTERS_MAX ? count : REGISTRY_CLUSTERS_MAX;
    qsort(registry->directories, registry->count, PATH_MAX, compare);
    return count;
}

enum outcome registry_read(struct registry *registry)
{
    DIR *links = fdopendir(user_state_open(LINKS, true));
    if (links == NULL) {
        return outcome_fail(OUTCOME_FAILED,
                            "there is no list of clusters: ~/.local/state/eidolon (or "
                            "XDG_STATE_HOME) is read-only or not yours alone; fix that, then add "
                            "each cluster with: %s status DIR",
                            command_name());
    }
    if (read_links(links, registry) > REGISTRY_CLUSTERS_MAX) {
        return outcome_fail(OUTCOME_FAILED,
                            "the list has more than %d clusters; remove those that are gone: find "
                            "\"${XDG_STATE_HOME:-$HOME/.local/state}\"/eidolon/" LINKS
                            " -xtype l -delete",
                            REGISTRY_CLUSTERS_MAX);
    }
    return OUTCOME_OK;
}

void registry_peek(struct registry *registry)
{
    DIR *links = fdopendir(user_state_open(LINKS, false));
    registry->count = 0;
    if (links != NULL) {
        (void)read_links(links, registry);
    }
}

bool registry_is_gone(const char *directory)
{
    return lacks(directory, "cluster") && lacks(directory, MIGRATION_SWITCH);
}
