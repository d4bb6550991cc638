#include "cluster-sim/command/cluster/enter.h"

#include <dirent.h>
#include <errno.h>
#include <libgen.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/nearest.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/nodes/roster/adopt.h"
#include "cluster-sim/command/state/hand_edit.h"
#include "cluster-sim/command/state/monitor.h"
#include "cluster-sim/command/state/registry.h"

/* Only a directory whose name is near is touched, as others may be on a file system that hangs. */
static void offer_cluster(struct nearest *nearest, const char *typed, const char *path)
{
    const char *slash = strrchr(path, '/'), *name = slash != NULL ? slash + 1 : path;
    if (nearest_distance(typed, name) != NEAREST_NONE && cluster_is_directory(path)) {
        nearest_offer(nearest, typed, name, path);
    }
}

/* Among the clusters beside `directory`, and those of `list`. */
static void find_nearest(const char *directory, struct nearest *nearest)
{
    static struct registry registry;
    struct nearest listed = {0};
    char for_name[PATH_MAX], for_parent[PATH_MAX], path[PATH_MAX + NAME_MAX + 1];
    text_copy(for_name, sizeof for_name, directory);
    text_copy(for_parent, sizeof for_parent, directory);
    const char *name = basename(for_name), *parent = dirname(for_parent);
    DIR *entries = opendir(parent);
    for (const struct dirent *entry; entries != NULL && (entry = readdir(entries)) != NULL;) {
        (void)snprintf(path, sizeof path, "%s/%s", parent, entry->d_name);
        offer_cluster(nearest, name, strcmp(parent, ".") == 0 ? entry->d_name : path);
    }
    if (entries != NULL) {
        closedir(entries);
    }
    registry_peek(&registry);
    for (unsigned at = 0; at < registry.count; at++) {
        offer_cluster(&listed, name, registry.directories[at]);
    }
    if (listed.count > 0 && (nearest->count == 0 || listed.distance < nearest->distance)) {
        *nearest = listed;
    }
}

enum outcome enter_refuse_absent(const char *directory, const char *candidates)
{
    return outcome_fail(OUTCOME_NOT_FOUND,
                        "no cluster in %s: there is no such directory; did you mean %s?", directory,
                        candidates);
}

enum outcome enter_for_command(struct cluster *cluster, const char *directory,
                               const struct command *command)
{
    struct nearest nearest = {0};
    if (directory[0] != 0 && access(directory, F_OK) != 0 && errno == ENOENT) {
        find_nearest(directory, &nearest);
    }
    if (nearest.count > 0) {
        return enter_refuse_absent(directory, nearest.text);
    }
    TRY(cluster_enter(cluster, directory));
    registry_add(cluster->directory);
    if (!command->looks && monitor_is_here() && !(command->follows && monitor_may_follow())) {
        return monitor_refuse(cluster);
    }
    /* A failure is reported, but must not prevent `stop` or `destroy`. No node starts after it. */
    const enum outcome resumed = roster_adopt_resume(cluster);
    (void)resumed;
    return hand_edit_check_command(cluster, command->name);
}
