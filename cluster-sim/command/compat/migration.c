#include "cluster-sim/command/compat/migration.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/state/files.h"
#include "cluster-sim/command/state/swap.h"

/* Move `name` from the directory `from` into place, and the existing one to `kept`. Resumes an
 * attempt that was interrupted at any step. */
static int take_place(const char *from, const char *kept, const char *name)
{
    char new[PATH_MAX], old[PATH_MAX];
    (void)snprintf(new, sizeof new, "%s/%s", from, name);
    (void)snprintf(old, sizeof old, "%s/%s", kept, name);
    if (access(new, F_OK) != 0) {
        return 0;
    }
    if (access(old, F_OK) != 0 && rename(name, old) != 0 && errno != ENOENT) {
        return errno;
    }
    return rename(new, name) == 0 ? 0 : errno;
}

/* The file `cluster` moves last, as it marks the directory as complete. */
static int take_places(const char *from, const char *kept)
{
    int error = take_place(from, kept, "ssh");
    error = error != 0 ? error : take_place(from, kept, SYSTEM_FILE);
    error = error != 0 ? error : take_place(from, kept, SETTINGS_FILE);
    for (unsigned node = 1; node <= COMMAND_NODES_MAX && error == 0; node++) {
        char name[16];
        (void)snprintf(name, sizeof name, "node%u", node);
        error = take_place(from, kept, name);
    }
    error = error != 0 ? error : take_place(from, kept, "cluster");
    return error != 0 ? error : file_keep_name("cluster");
}

int migration_finish(const char *from)
{
    if (strcmp(from, MIGRATION_NEW) == 0) {
        return take_places(MIGRATION_NEW, MIGRATION_KEPT);
    }
    if (access(MIGRATION_AWAY, F_OK) != 0) {
        return 0; /* only the journal is left */
    }
    /* With `--back` the old world's directory is emptied first, then receives the newer world. */
    const int error =
        strcmp(from, MIGRATION_NEXT) == 0 ? 0 : take_places(MIGRATION_KEPT, MIGRATION_AWAY);
    if (error != 0) {
        return error;
    }
    destroy_leftovers(MIGRATION_KEPT);
    return rename(MIGRATION_AWAY, MIGRATION_KEPT) == 0 ? 0 : errno;
}
