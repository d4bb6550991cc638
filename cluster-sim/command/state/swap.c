#include "cluster-sim/command/state/swap.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/state/files.h"

/* Each file of MIGRATION_NEXT takes the place of its like. */
static int take_next(void)
{
    glob_t found = {.gl_pathc = 0};
    struct stat about;
    int error = glob(MIGRATION_NEXT "/node*/*", 0, NULL, &found) == GLOB_NOSPACE ? ENOMEM : 0;
    if (error == 0 && glob(MIGRATION_NEXT "/*", GLOB_APPEND, NULL, &found) == GLOB_NOSPACE) {
        error = ENOMEM;
    }
    for (size_t at = 0; at < found.gl_pathc && error == 0; at++) {
        const char *path = found.gl_pathv[at], *name = path + sizeof MIGRATION_NEXT;
        if (stat(path, &about) != 0) {
            error = errno;
        } else if (S_ISREG(about.st_mode)) {
            error = rename(path, name) == 0 ? file_keep_name(name) : errno;
        }
    }
    globfree(&found);
    /* After a failure, the remaining files may be the only ones that match the new keys. */
    if (error == 0) {
        destroy_leftovers(MIGRATION_NEXT);
    }
    return error;
}

/* Move all that matches `pattern` into the directory `to`. */
static int move_matches(const char *pattern, const char *to)
{
    glob_t found = {.gl_pathc = 0};
    int error = glob(pattern, GLOB_BRACE, NULL, &found) == GLOB_NOSPACE ? ENOMEM : 0;
    for (size_t at = 0; at < found.gl_pathc && error == 0; at++) {
        char path[PATH_MAX];
        (void)snprintf(path, sizeof path, "%s/%s", to, basename(found.gl_pathv[at]));
        error = rename(found.gl_pathv[at], path) == 0 ? file_keep_name(path) : errno;
    }
    globfree(&found);
    return error;
}

/* The two clusters can have different nodes, so all old files leave before any new one comes. */
static int replace_local(void)
{
    static const char barred[] = MIGRATION_LOCAL "/" BARRED_FILE;
    static const char old[] =
        "{node[1-5],ssh,kernel.{before,next,spare}," INSTANCE_FILE "," ROSTER_FILE "}";
    int error = 0;
    if (access(barred, F_OK) != 0) {
        error = mkdir(MIGRATION_LOCAL, 0700) == 0 || errno == EEXIST ? 0 : errno;
        error = error != 0 ? error : file_keep_name(MIGRATION_LOCAL);
        error = error != 0 ? error : move_matches(old, MIGRATION_LOCAL);
        if (error == 0) {
            error = rename("cluster", barred) == 0 ? file_keep_name(barred) : errno;
        }
    }
    unlink(MIGRATION_NEW "/lock"); /* DIR keeps its own, which may be held */
    error = error != 0 ? error : move_matches(MIGRATION_NEW "/*", ".");
    if (error == 0 && rmdir(MIGRATION_NEW) != 0 && errno != ENOENT) {
        error = errno;
    }
    return error;
}

static int finish(const char *from)
{
    if (strcmp(from, MIGRATION_LOCAL) == 0) {
        return replace_local();
    }
    const int error = strcmp(from, MIGRATION_NEXT) == 0 ? take_next() : 0;
    return error != 0 ? error : migration_finish(from);
}

bool swap_is_pending(void)
{
    return access(MIGRATION_SWITCH, F_OK) == 0;
}

int swap_finish(void)
{
    char from[32];
    int journal = open(MIGRATION_SWITCH, O_RDWR | O_CLOEXEC);
    if (journal < 0) {
        return errno == ENOENT ? 0 : errno;
    }
    int error = flock(journal, LOCK_EX) == 0 ? 0 : errno;
    if (error == 0 && swap_is_pending()) {
        error = file_read(MIGRATION_SWITCH, from, sizeof from, NULL);
        error = error != 0 ? error : finish(from);
        error = error != 0 ? error : unlink(MIGRATION_SWITCH) == 0 ? 0 : errno;
    }
    close(journal);
    return error;
}

enum outcome swap_recovered(const struct cluster *cluster)
{
    int error = file_write(MIGRATION_SWITCH, MIGRATION_NEXT, strlen(MIGRATION_NEXT));
    error = error != 0 ? error : swap_finish();
    return error == 0 ? OUTCOME_OK : files_fail_write(cluster, MIGRATION_NEXT, error);
}

enum outcome swap_to_hosts(const struct cluster *cluster)
{
    int error = file_write(MIGRATION_SWITCH, MIGRATION_LOCAL, strlen(MIGRATION_LOCAL));
    error = error != 0 ? error : swap_finish();
    return error == 0 ? OUTCOME_OK : files_fail_write(cluster, MIGRATION_LOCAL, error);
}

enum outcome swap_lock(const struct cluster *cluster, int *descriptor)
{
    *descriptor = open("renewal.lock", O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (*descriptor < 0) {
        return files_fail_write(cluster, "renewal.lock", errno);
    }
    if (flock(*descriptor, LOCK_EX | LOCK_NB) != 0) {
        close(*descriptor);
        *descriptor = -1;
        return outcome_fail(OUTCOME_FAILED,
                            "the world of %s is being recovered or migrated; wait for that",
                            cluster->shown);
    }
    return OUTCOME_OK;
}
