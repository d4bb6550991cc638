#include "cluster-sim/command/rootfs/inner_cluster.h"

#include <fcntl.h>
#include <glob.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/base/child.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/limits.h"
#include "cluster-sim/command/base/own_files.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/state/accel.h"
#include "cluster-sim/command/state/files.h"
#include "cluster-sim/command/state/placement.h"
#include "cluster-sim/command/state/swap.h"

/* Until the command has ended. An interrupt that this process holds back is passed on to it. */
static void follow_start(pid_t pid)
{
    char line[256];
    while (child_runs(pid, COMMAND_PROGRESS_MS)) {
        if (interrupt_waits()) {
            (void)kill(pid, SIGINT);
            return;
        }
        file_last_line(INNER_CLUSTER_LOG, line, sizeof line);
        progress("  on a temporary node: %s", line + strspn(line, " "));
    }
}

enum outcome inner_cluster_run(const struct cluster *cluster, const char *verb,
                               const char *directory)
{
    char command[PATH_MAX], line[256];
    TRY(own_file_find(OWN_FILE_COMMAND, command));
    unlink(INNER_CLUSTER_LOG);
    const char *const words[] = {command, verb, directory, NULL};
    /* If no log can be created, the child still runs: `destroy` may free the space. */
    const int log = open(INNER_CLUSTER_LOG, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    const struct child_setup setup = {
        .unblocks_signals = true, .output.descriptor = log, .errors.descriptor = log};
    const pid_t pid = child_start(words, &setup);
    if (log >= 0) {
        close(log);
    }
    if (strcmp(verb, "start") == 0) {
        follow_start(pid);
    }
    if (child_wait(pid) == OUTCOME_OK) {
        return OUTCOME_OK;
    }
    if (interrupt_waits()) { /* the child got the signal too */
        return outcome_fail(OUTCOME_FAILED, "interrupted");
    }
    if (strcmp(verb, "start") == 0 && placement_local_accel(cluster) == ACCEL_KVM) {
        progress("a temporary node does not start with --accel kvm; `--accel auto` tests KVM, and "
                 "says why it fails");
    }
    file_last_line(INNER_CLUSTER_LOG, line, sizeof line);
    return outcome_fail(OUTCOME_FAILED, "%s %s/%s failed: %s", verb, cluster->shown, directory,
                        line);
}

/* One that is not whole yet, or no longer, has no processes. Those of MIGRATION_NEXT are the
 * hosts'. What a symbolic link leads to is not ours to remove. */
enum outcome inner_cluster_remove(const struct cluster *cluster, const char *directory)
{
    char path[PATH_MAX];
    struct stat facts;
    if (lstat(directory, &facts) != 0 || !S_ISDIR(facts.st_mode)) {
        return OUTCOME_OK;
    }
    snprintf(path, sizeof path, "%s/cluster", directory);
    if (strcmp(directory, MIGRATION_NEXT) != 0 && access(path, F_OK) == 0) {
        return inner_cluster_run(cluster, "destroy", directory);
    }
    destroy_leftovers(directory);
    return OUTCOME_OK;
}

enum outcome inner_cluster_tidy(const struct cluster *cluster, bool kept)
{
    /* The first is what create.c leaves when it is killed. */
    static const char *const patterns[] = {".creating-*",  MIGRATION_NEXT, MIGRATION_OLD,
                                           MIGRATION_NEW,  MIGRATION_HERE, MIGRATION_AWAY,
                                           MIGRATION_KEPT, COPY_DIRECTORY, MIGRATION_LOCAL};
    glob_t found = {.gl_pathc = 0};
    int lock = -1;
    for (unsigned at = 0; at < (kept ? 9 : 6); at++) {
        (void)glob(patterns[at], at == 0 ? 0 : GLOB_APPEND, NULL, &found);
    }
    enum outcome outcome = found.gl_pathc > 0 ? swap_lock(cluster, &lock) : OUTCOME_OK;
    for (size_t at = 0; at < found.gl_pathc && outcome == OUTCOME_OK; at++) {
        outcome = inner_cluster_remove(cluster, found.gl_pathv[at]);
    }
    globfree(&found);
    if (lock >= 0) {
        close(lock);
    }
    return outcome;
}
