#include "cluster-sim/command/resume/rewind_changes.h"

#include <glib.h>
#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>

#include "cluster-sim/command/nodes/world_tree.h"
#include "cluster-sim/command/rootfs/salvage.h"
#include "include/disk/hash64.h"

#define WHAT "counting the changed files"

enum { FILES_MAX = 500000 }; /* of one tree: a rewind may be urgent */

struct census {
    GHashTable *files; /* from the hash of a path to that of its attributes */
    unsigned count;    /* also of directories */
};

static bool note_file(void *context, const char *path, const struct stored_inode *inode)
{
    struct census *census = context;
    if (salvage_is_transient(path) || ++census->count > FILES_MAX) {
        return false;
    }
    if (!S_ISDIR(inode->mode) && !S_ISSOCK(inode->mode)) {
        const uint64_t attributes[] = {inode->bytes, (uint64_t)inode->mtime_ns, inode->mode,
                                       inode->uid, inode->gid};
        g_hash_table_insert(census->files, GSIZE_TO_POINTER(hash64(0, path, strlen(path))),
                            GSIZE_TO_POINTER(hash64(0, attributes, sizeof attributes)));
    }
    return true;
}

static enum outcome take_census(void *context, struct stored_tree *tree,
                                const struct world_source *source)
{
    struct census *census = context;
    struct stored_inode root;
    (void)source;
    g_hash_table_remove_all(census->files);
    census->count = 0;
    if (stored_tree_find(tree, "", false, &root) == STATUS_OK) {
        stored_tree_walk(tree, &root, false, note_file, census);
    }
    return OUTCOME_OK;
}

/* Empties `then` of all but the deleted files. */
static unsigned count_changes(GHashTable *then, GHashTable *now)
{
    GHashTableIter files;
    unsigned count = 0;
    g_hash_table_iter_init(&files, now);
    for (void *path, *attributes; g_hash_table_iter_next(&files, &path, &attributes);) {
        count += g_hash_table_lookup(then, path) != attributes;
        g_hash_table_remove(then, path);
    }
    return count + g_hash_table_size(then);
}

void rewind_changes_report(struct cluster *cluster, uint64_t target, uint64_t undo)
{
    g_autoptr(GHashTable) old_files = g_hash_table_new(NULL, NULL);
    g_autoptr(GHashTable) new_files = g_hash_table_new(NULL, NULL);
    struct census then = {.files = old_files}, now = {.files = new_files};
    const bool is_counted =
        world_tree_read(cluster, WHAT, target, take_census, &then) == OUTCOME_OK &&
        then.count <= FILES_MAX &&
        world_tree_read(cluster, WHAT, undo, take_census, &now) == OUTCOME_OK &&
        now.count <= FILES_MAX;
    const unsigned count = count_changes(old_files, new_files);
    if (is_counted && count == 0) {
        return;
    }
    g_autofree char *amount = !is_counted  ? g_strdup("an unknown number of files have")
                              : count == 1 ? g_strdup("1 file has")
                                           : g_strdup_printf("%u files have", count);
    g_autofree char *first =
        undo == 0 ? g_strdup("add")
                  : g_strdup_printf("take this rewind back, then run: %s rewind %s %" PRIu64,
                                    command_name(), cluster->shown, target);
    progress("%s changed since that restore point; to keep data such as a database, %s --keep PATH",
             amount, first);
}
