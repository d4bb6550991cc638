#include "cluster-sim/command/rootfs/renewal_cluster.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/own_files.h"
#include "cluster-sim/command/nodes/create.h"
#include "cluster-sim/command/rootfs/settings.h"
#include "cluster-sim/command/rootfs/system_file.h"
#include "cluster-sim/command/state/disk.h"
#include "cluster-sim/command/state/ssh_keys.h"
#include "cluster-sim/command/verbs/history/copy.h"

/* --- Files --- */

static enum outcome fail_file(const struct cluster *cluster, const char *path, int error)
{
    return outcome_fail(
        OUTCOME_FAILED, "cannot write %s/%s: %s%s", cluster->shown, path, strerror(error),
        error == ENOSPC ? "; free some space on that file system, then try again" : "");
}

/* What there is of `from`, up to the next hole, at the same place in `to`. */
static int copy_extent(int from, int to, off_t at, off_t end)
{
    while (at < end) {
        off_t target = at;
        ssize_t done = copy_file_range(from, &at, to, &target, (size_t)(end - at), 0);
        if (done <= 0) {
            return done == 0 ? EIO : errno;
        }
    }
    return 0;
}

int renewal_copy_file(const char *from_path, const char *to_path)
{
    struct stat about = {.st_size = 0};
    int from = open(from_path, O_RDONLY | O_CLOEXEC);
    int to = from < 0 ? -1 : open(to_path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    int error = to < 0 || fstat(from, &about) != 0 || ftruncate(to, about.st_size) != 0 ? errno : 0;
    off_t end = 0;
    while (error == 0 && end < about.st_size) {
        off_t at = lseek(from, end, SEEK_DATA);
        if (at < 0) {
            error = errno == ENXIO ? 0 : errno; /* the rest is a hole */
            break;
        }
        end = lseek(from, at, SEEK_HOLE);
        error = end < 0 ? errno : copy_extent(from, to, at, end);
    }
    if (to >= 0) {
        close(to);
    }
    if (from >= 0) {
        close(from);
    }
    return error;
}

/* Copy a file of the cluster to the same place in `folder`; one that is missing is left out. */
static int copy_into(const char *folder, const char *path)
{
    char to[PATH_MAX];
    snprintf(to, sizeof to, "%s/%s", folder, path);
    int error = renewal_copy_file(path, to);
    return error == ENOENT ? 0 : error;
}

static int make_folders(const struct cluster *cluster, const char *folder)
{
    char path[PATH_MAX];
    int error = mkdir(folder, 0700) == 0 ? 0 : errno;
    for (unsigned node = 1; node <= cluster->nodes && error == 0; node++) {
        snprintf(path, sizeof path, "%s/node%u", folder, node);
        error = mkdir(path, 0700) == 0 ? 0 : errno;
    }
    snprintf(path, sizeof path, "%s/ssh", folder);
    error = error != 0 ? error : mkdir(path, 0700) == 0 ? 0 : errno;
    for (unsigned at = 0; ssh_keys_files[at] != NULL && error == 0; at++) {
        error = copy_into(folder, ssh_keys_files[at]);
    }
    return error;
}

enum outcome renewal_copy_old(const struct cluster *cluster)
{
    static const char *const files[] = {"boot.conf", "disk.img", "kernel.elf"};
    char path[NODE_PATH_BYTES];
    int error = make_folders(cluster, RENEWAL_OLD);
    for (unsigned node = 1; node <= cluster->nodes; node++) {
        for (unsigned at = 0; at < sizeof files / sizeof files[0] && error == 0; at++) {
            error = copy_into(RENEWAL_OLD, node_path(path, node, files[at]));
        }
    }
    error = error != 0 ? error : file_write(RENEWAL_OLD "/isolated", "", 0);
    error = error != 0 ? error : copy_into(RENEWAL_OLD, "cluster");
    return error == 0 ? OUTCOME_OK : fail_file(cluster, RENEWAL_OLD, error);
}

enum outcome renewal_make_new(const struct cluster *cluster, unsigned world_mib,
                              const struct create_heritage *heritage)
{
    struct cluster new = *cluster;
    struct cluster_secrets secrets = {.heartbeat_ms = 0};
    char path[PATH_MAX], from[NODE_PATH_BYTES];
    enum outcome outcome = create_fit_world(&new, world_mib);
    if (outcome != OUTCOME_OK) {
        return outcome;
    }
    int error = secrets_draw(&secrets, new.nodes);
    error = error != 0 ? error : make_folders(cluster, RENEWAL_NEW);
    for (unsigned node = 1; node <= new.nodes &&error == 0; node++) {
        snprintf(path, sizeof path, RENEWAL_NEW "/node%u/boot.conf", node);
        error = disk_copy_boot_configuration(&new, node_path(from, node, "boot.conf"), path, 0,
                                             secrets.sealing_key);
        if (error == 0) {
            snprintf(path, sizeof path, RENEWAL_NEW "/node%u/disk.img", node);
            error = disk_write_first(&new, &secrets, node, path);
        }
    }
    if (error == 0) {
        error =
            chdir(RENEWAL_NEW) == 0 ? heritage->disks(heritage->context, &new, &secrets) : errno;
        error = chdir(cluster->directory) == 0 ? error : errno;
    }
    explicit_bzero(&secrets, sizeof secrets);
    if (error == ECANCELED) {
        return OUTCOME_FAILED;
    }
    error = error != 0 ? error : cluster_write(&new, RENEWAL_NEW "/cluster");
    return error == 0 ? OUTCOME_OK : fail_file(cluster, RENEWAL_NEW, error);
}

/* --- Commands --- */

/* `option` NULL: there is none, nor a `value`. */
static enum outcome run_with(const struct cluster *cluster, const char *verb, const char *folder,
                             const char *option, const char *value)
{
    char command[PATH_MAX], line[256];
    enum outcome outcome = own_file_find(OWN_FILE_COMMAND, command);
    if (outcome != OUTCOME_OK) {
        return outcome;
    }
    unlink(RENEWAL_LOG);
    pid_t pid = fork();
    if (pid == 0) {
        sigset_t none;
        sigemptyset(&none);
        sigprocmask(SIG_SETMASK, &none, NULL); /* a folder that is being made holds them back */
        int log = open(RENEWAL_LOG, O_WRONLY | O_CREAT | O_APPEND, 0600);
        dup2(log, STDOUT_FILENO);
        dup2(log, STDERR_FILENO);
        execl(command, command, verb, folder, option, value, (char *)NULL);
        _exit(OUTCOME_FAILED);
    }
    int status = 0;
    while (pid > 0 && waitpid(pid, &status, 0) < 0 && errno == EINTR) {
    }
    if (pid > 0 && WIFEXITED(status) && WEXITSTATUS(status) == OUTCOME_OK) {
        return OUTCOME_OK;
    }
    if (interrupt_waits()) { /* it was told, too */
        return outcome_fail(OUTCOME_FAILED, "interrupted");
    }
    file_last_line(RENEWAL_LOG, line, sizeof line);
    return outcome_fail(OUTCOME_FAILED, "%s %s/%s failed: %s", verb, cluster->shown, folder, line);
}

enum outcome renewal_run(const struct cluster *cluster, const char *verb, const char *folder)
{
    return run_with(cluster, verb, folder, NULL, NULL);
}

enum outcome renewal_start_full(const struct cluster *cluster, const char *folder)
{
    char seconds[16];
    snprintf(seconds, sizeof seconds, "%u",
             COMMAND_START_TIMEOUT_S + cluster->world_memory_mib / COMMAND_FILL_MIB_PER_S_LEAST);
    return run_with(cluster, "start", folder, "--timeout", seconds);
}

/* --- The switch --- */

/* Let `name` of the folder `from` take its place, and what is there go to `kept`, whatever moment of
 * that an earlier try reached. */
static int take_place(const char *from, const char *kept, const char *name)
{
    char new[PATH_MAX], old[PATH_MAX];
    snprintf(new, sizeof new, "%s/%s", from, name);
    snprintf(old, sizeof old, "%s/%s", kept, name);
    if (access(new, F_OK) != 0) {
        return 0;
    }
    if (access(old, F_OK) != 0 && rename(name, old) != 0 && errno != ENOENT) {
        return errno;
    }
    return rename(new, name) == 0 ? 0 : errno;
}

/* The file `cluster` goes last: with it the folder is whole. */
static int take_places(const char *from, const char *kept, unsigned nodes)
{
    int error = take_place(from, kept, "ssh");
    error = error != 0 ? error : take_place(from, kept, SYSTEM_FILE);
    error = error != 0 ? error : take_place(from, kept, SETTINGS_FILE);
    for (unsigned node = 1; node <= nodes && error == 0; node++) {
        char name[16];
        snprintf(name, sizeof name, "node%u", node);
        error = take_place(from, kept, name);
    }
    error = error != 0 ? error : take_place(from, kept, "cluster");
    return error != 0 ? error : file_keep_name("cluster");
}

/* What was put aside is the kept world from now on. */
static int keep_away(void)
{
    destroy_leftovers(RENEWAL_KEPT);
    return rename(RENEWAL_AWAY, RENEWAL_KEPT) == 0 ? 0 : errno;
}

/* Each file of RENEWAL_NEXT takes the place of its like. */
static int take_next(void)
{
    glob_t found = {.gl_pathc = 0};
    struct stat about;
    int error = glob(RENEWAL_NEXT "/node*/*", 0, NULL, &found) == GLOB_NOSPACE ? ENOMEM : 0;
    if (error == 0 && glob(RENEWAL_NEXT "/*", GLOB_APPEND, NULL, &found) == GLOB_NOSPACE) {
        error = ENOMEM;
    }
    for (size_t at = 0; at < found.gl_pathc && error == 0; at++) {
        const char *path = found.gl_pathv[at], *name = path + sizeof RENEWAL_NEXT;
        if (stat(path, &about) == 0 && S_ISREG(about.st_mode)) {
            error = rename(path, name) == 0 ? file_keep_name(name) : errno;
        }
    }
    globfree(&found);
    destroy_leftovers(RENEWAL_NEXT);
    return error;
}

/* The other way round the folder of the old world is emptied first, then gets the newer one. */
static int finish(const char *from)
{
    int error = 0;
    if (strcmp(from, RENEWAL_NEW) == 0) {
        return take_places(RENEWAL_NEW, RENEWAL_KEPT, COMMAND_NODES_MAX);
    }
    if (strcmp(from, RENEWAL_NEXT) == 0) {
        error = take_next();
    } else if (access(RENEWAL_AWAY, F_OK) == 0) {
        error = take_places(RENEWAL_KEPT, RENEWAL_AWAY, COMMAND_NODES_MAX);
    }
    /* Without it all was done but for removing RENEWAL_SWITCH. */
    return error == 0 && access(RENEWAL_AWAY, F_OK) == 0 ? keep_away() : error;
}

int renewal_finish_switch(void)
{
    char from[32];
    int journal = open(RENEWAL_SWITCH, O_RDWR | O_CLOEXEC);
    if (journal < 0) {
        return errno == ENOENT ? 0 : errno;
    }
    int error = flock(journal, LOCK_EX) == 0 ? 0 : errno;
    if (error == 0 && access(RENEWAL_SWITCH, F_OK) == 0) {
        error = file_read(RENEWAL_SWITCH, from, sizeof from, NULL);
        error = error != 0 ? error : finish(from);
        error = error != 0 ? error : unlink(RENEWAL_SWITCH) == 0 ? 0 : errno;
    }
    close(journal);
    return error;
}

static enum outcome begin_switch(const struct cluster *cluster, const char *from, const char *kept)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/isolated", kept);
    int error = mkdir(kept, 0700) == 0 || errno == EEXIST ? 0 : errno;
    error = error != 0 ? error : file_write(path, "", 0);
    error = error != 0 ? error : file_write(RENEWAL_SWITCH, from, strlen(from));
    error = error != 0 ? error : renewal_finish_switch();
    return error == 0 ? OUTCOME_OK : fail_file(cluster, kept, error);
}

enum outcome renewal_switch(const struct cluster *cluster)
{
    return begin_switch(cluster, RENEWAL_NEW, RENEWAL_KEPT);
}

enum outcome renewal_switch_back(const struct cluster *cluster)
{
    return begin_switch(cluster, RENEWAL_KEPT, RENEWAL_AWAY);
}

enum outcome renewal_switch_hosts(const struct cluster *cluster)
{
    return begin_switch(cluster, RENEWAL_NEXT, RENEWAL_AWAY);
}

enum outcome renewal_switch_recovered(const struct cluster *cluster)
{
    int error = file_write(RENEWAL_SWITCH, RENEWAL_NEXT, strlen(RENEWAL_NEXT));
    error = error != 0 ? error : renewal_finish_switch();
    return error == 0 ? OUTCOME_OK : fail_file(cluster, RENEWAL_NEXT, error);
}

/* --- Order --- */

enum outcome renewal_lock(const struct cluster *cluster, int *descriptor)
{
    *descriptor = open("renewal.lock", O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (*descriptor < 0) {
        return fail_file(cluster, "renewal.lock", errno);
    }
    if (flock(*descriptor, LOCK_EX | LOCK_NB) != 0) {
        close(*descriptor);
        *descriptor = -1;
        return outcome_fail(OUTCOME_FAILED, "the world of %s is being renewed; wait for that",
                            cluster->shown);
    }
    return OUTCOME_OK;
}

/* One that is not whole yet, or no longer, has no processes. Those of RENEWAL_NEXT are the hosts'. */
enum outcome renewal_remove(const struct cluster *cluster, const char *folder)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/cluster", folder);
    if (strcmp(folder, RENEWAL_NEXT) != 0 && access(path, F_OK) == 0) {
        return renewal_run(cluster, "destroy", folder);
    }
    destroy_leftovers(folder);
    return OUTCOME_OK;
}

enum outcome renewal_tidy(const struct cluster *cluster, bool kept)
{
    /* The first is what create.c leaves when it is killed. */
    static const char *const patterns[] = {".creating-*", RENEWAL_NEXT, RENEWAL_OLD,  RENEWAL_NEW,
                                           RENEWAL_HERE,  RENEWAL_AWAY, RENEWAL_KEPT, COPY_FOLDER};
    glob_t found = {.gl_pathc = 0};
    int lock = -1;
    for (unsigned at = 0; at < (kept ? 8 : 6); at++) {
        (void)glob(patterns[at], at == 0 ? 0 : GLOB_APPEND, NULL, &found);
    }
    enum outcome outcome = found.gl_pathc > 0 ? renewal_lock(cluster, &lock) : OUTCOME_OK;
    for (size_t at = 0; at < found.gl_pathc && outcome == OUTCOME_OK; at++) {
        outcome = renewal_remove(cluster, found.gl_pathv[at]);
    }
    globfree(&found);
    if (lock >= 0) {
        close(lock);
    }
    return outcome;
}
