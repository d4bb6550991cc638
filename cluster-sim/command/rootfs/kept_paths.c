#include "cluster-sim/command/rootfs/kept_paths.h"

#include <glib.h>
#include <string.h>
#include <sys/stat.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/disks/stored_layout.h"
#include "cluster-sim/command/rootfs/salvage.h"
#include "include/disk/hash64.h"

enum outcome kept_paths_add(struct kept_paths *kept, const char *text)
{
    if (*text != '/' || strstr(text, "/../") != NULL || g_str_has_suffix(text, "/..") ||
        strlen(text) >= STORED_PATH_BYTES) {
        return outcome_fail(OUTCOME_USAGE,
                            "--keep takes an absolute path in the world, without `..` and of less "
                            "than %d bytes, such as /var/lib/postgresql; `%s` is none",
                            STORED_PATH_BYTES, stored_path_shown(*text == 0 ? " " : text));
    }
    g_autofree char *path = g_canonicalize_filename(text + strspn(text, "/"), "/");
    if (strcmp(path, "/") == 0) {
        return outcome_fail(OUTCOME_USAGE,
                            "with `--keep /` no file would go back; to restart all programs: %s "
                            "world reboot DIR",
                            command_name());
    }
    if (salvage_is_transient(path)) {
        return outcome_fail(OUTCOME_USAGE, "%s cannot be kept: each boot discards it",
                            stored_path_shown(path));
    }
    for (unsigned at = 0; at < kept->count; at++) {
        if (strcmp(kept->paths[at], path) == 0) {
            return OUTCOME_OK;
        }
    }
    kept->hash += hash64(0, path, strlen(path));
    kept->paths[kept->count++] = g_steal_pointer(&path);
    return OUTCOME_OK;
}

bool kept_paths_cover(const struct kept_paths *kept, const char *path)
{
    bool is_covered = false;
    for (unsigned at = 0; at < kept->count; at++) {
        is_covered |= stored_path_is_within(path, kept->paths[at]);
    }
    return is_covered;
}

bool kept_paths_lie_below(const struct kept_paths *kept, const char *path)
{
    bool is_above = false;
    for (unsigned at = 0; at < kept->count; at++) {
        is_above |=
            stored_path_is_within(kept->paths[at], path) && strcmp(kept->paths[at], path) != 0;
    }
    return is_above;
}

/* Why `place`, which is a kept path or a directory above it, is in the way; NULL: it is not. */
static const char *find_obstacle(struct stored_tree *tree, const char *place, bool is_last,
                                 bool is_present)
{
    struct stored_inode inode;
    const enum status status = stored_tree_find(tree, place, false, &inode);
    if (status == STATUS_NOT_FOUND) {
        return is_present ? "does not exist" : NULL;
    }
    if (status != STATUS_OK) {
        return status == STATUS_CORRUPT ? "is damaged" : "is no valid path";
    }
    if (is_last && salvage_has_objects(tree, &inode)) {
        return "has Python objects, which go back with their code; keep only files, and afterwards "
               "fetch objects from the undo point with `get --at --to`";
    }
    if (is_last && !is_present) {
        return NULL;
    }
    if (S_ISLNK(inode.mode)) {
        return "is a symbolic link; give the path that it leads to, as `realpath` prints it";
    }
    if (is_present && inode.mount != STORED_FIRST_MOUNT) {
        return "is a mount point, and mounts do not outlast a boot; give the source of a bind "
               "mount, or copy the files to the root file system first";
    }
    if (S_ISSOCK(inode.mode)) {
        return "is a socket";
    }
    return is_last || S_ISDIR(inode.mode) ? NULL : "is no directory";
}

static enum outcome check_path(struct stored_tree *tree, const char *path, bool is_present)
{
    char place[STORED_PATH_BYTES];
    for (const char *end = path; *end != 0;) {
        end = strchrnul(end + 1, '/');
        text_copy(place, (size_t)(end - path) + 1, path);
        const char *obstacle = find_obstacle(tree, place, *end == 0, is_present);
        if (stored_tree_status(tree) != STATUS_OK) {
            return OUTCOME_FAILED;
        }
        if (obstacle != NULL) {
            return outcome_fail(OUTCOME_FAILED, KEPT_WHAT " refused: %s, %s %s",
                                is_present ? "in the present" : "in that restore point",
                                stored_path_shown(place), obstacle);
        }
    }
    return OUTCOME_OK;
}

enum outcome kept_paths_check(const struct kept_paths *kept, struct stored_tree *tree,
                              bool is_present)
{
    for (unsigned at = 0; at < kept->count; at++) {
        TRY(check_path(tree, kept->paths[at], is_present));
    }
    return OUTCOME_OK;
}
