#include "cluster-sim/command/verbs/backup/backup.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/disks/sealed_file.h"
#include "cluster-sim/command/nodes/node_ops.h"
#include "cluster-sim/command/nodes/world_take.h"
#include "cluster-sim/command/state/disk.h"
#include "cluster-sim/command/verbs/backup/backup_write.h"
#include "cluster-sim/command/verbs/backup/passphrase.h"

/* What is written, and where to. */
struct target {
    const struct cluster *cluster;
    const char *shown;      /* as the user wrote it */
    char path[PATH_MAX];    /* absolute */
    char partial[PATH_MAX]; /* until it is whole */
    int descriptor;
    uint32_t lost_pages;
    char passphrase[SEALED_PASSPHRASE_BYTES_MAX];
};

static int start_again(const struct target *target)
{
    return ftruncate(target->descriptor, 0) == 0 && lseek(target->descriptor, 0, SEEK_SET) == 0
               ? 0
               : errno;
}

/* Into the file, from its beginning. */
static enum status write_once(const struct target *target, struct world_source *source,
                              bool *failed)
{
    struct sealed_writer *writer = NULL;
    int error = start_again(target);
    if (error == 0) {
        error = sealed_writer_open(&writer, target->descriptor, target->passphrase);
    }
    enum status status = error == 0 ? backup_content_write(target->cluster, source, writer, &error)
                                    : STATUS_IO_ERROR;
    if (status == STATUS_OK) {
        error = sealed_writer_end(writer);
    }
    sealed_writer_free(writer);
    *failed = error != 0;
    if (*failed) {
        (void)outcome_fail(OUTCOME_FAILED, "cannot write %s: %s; nothing was left behind%s",
                           target->shown, strerror(error),
                           error == ENOSPC ? "; choose a place with more space" : "");
    }
    return status;
}

/* For struct world_taker. The list of pages precedes them, so a loss means a second pass. */
static enum status write_world(void *context, struct world_source *source, bool *failed)
{
    struct target *target = context;
    enum status status;
    source->may_lose = true;
    do {
        target->lost_pages = source->lost_count;
        status = write_once(target, source, failed);
    } while (!*failed && source->lost_count > target->lost_pages);
    for (uint32_t at = 0; at < source->lost_count; at++) {
        progress("page %u of the world is damaged on every disk", source->lost[at]);
    }
    return status;
}

/* --- The file --- */

static struct target target; /* one in a process, so that a signal finds it */

/* An interrupted backup leaves nothing behind. */
static void on_interrupt(int number)
{
    unlink(target.partial);
    signal(number, SIG_DFL);
    raise(number);
}

/* What a backup to the same file left that was killed. */
static void remove_leftovers(void)
{
    char folder[PATH_MAX], mark[NAME_MAX + 16];
    const char *name = strrchr(target.path, '/') + 1;
    uint64_t pid;
    text_copy(folder, (size_t)(name - target.path) + 1, target.path);
    size_t bytes = (size_t)snprintf(mark, sizeof mark, "%s.partial-", name);
    DIR *entries = bytes < sizeof mark ? opendir(folder) : NULL;
    for (const struct dirent *entry; entries != NULL && (entry = readdir(entries)) != NULL;) {
        if (strncmp(entry->d_name, mark, bytes) == 0 &&
            parse_number(entry->d_name + bytes, 1, INT32_MAX, &pid) && kill((pid_t)pid, 0) != 0 &&
            errno == ESRCH) {
            (void)unlinkat(dirfd(entries), entry->d_name, 0);
        }
    }
    if (entries != NULL) {
        closedir(entries);
    }
}

static enum outcome begin_file(const struct cluster *cluster, const char *file)
{
    struct stat about;
    target.cluster = cluster;
    target.shown = file;
    if (!cluster_resolve(cluster, file, target.path) ||
        snprintf(target.partial, sizeof target.partial, "%s.partial-%ld", target.path,
                 (long)getpid()) >= (int)sizeof target.partial) {
        return outcome_fail(OUTCOME_USAGE, "the name of the file is too long: %s", file);
    }
    if (lstat(target.path, &about) == 0) {
        return outcome_fail(OUTCOME_FAILED, "%s exists already; choose another name", file);
    }
    remove_leftovers();
    signal(SIGINT, on_interrupt);
    signal(SIGTERM, on_interrupt);
    signal(SIGHUP, on_interrupt);
    target.descriptor =
        open(target.partial, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (target.descriptor < 0) {
        return outcome_fail(OUTCOME_FAILED, "cannot write %s: %s", file, strerror(errno));
    }
    return OUTCOME_OK;
}

/* It gets its name when it is whole and durable, and takes nobody else's. */
static enum outcome end_file(void)
{
    int error = fsync(target.descriptor) == 0 ? 0 : errno;
    if (error == 0 && link(target.partial, target.path) != 0) {
        error = errno;
        if (error == EPERM || error == EOPNOTSUPP || error == ENOSYS) { /* no links there */
            error = rename(target.partial, target.path) == 0 ? 0 : errno;
        }
    }
    if (error == 0) {
        error = file_keep_name(target.path);
    }
    if (error != 0) {
        return outcome_fail(OUTCOME_FAILED, "cannot write %s: %s; nothing was left behind",
                            target.shown, strerror(error));
    }
    return OUTCOME_OK;
}

static void tell(const struct cluster *cluster, const struct past_moment *moment)
{
    char which[PAST_TEXT_BYTES];
    struct stat about = {.st_size = 0};
    (void)fstat(target.descriptor, &about);
    if (moment != NULL) {
        printf("taken from %s\n", past_moment_text(moment, which));
    }
    printf("the world of %s is in %s, %.1f MiB; keep file and passphrase apart: without the "
           "passphrase nobody can open it, you included\n",
           cluster->shown, target.shown, (double)about.st_size / (1 << 20));
    printf("to restore it, here or on another machine: %s restore %s DIR\n", command_name(),
           target.shown);
    /* The age of the last backup is that of the last complete state. */
    if (moment == NULL && target.lost_pages == 0) {
        node_ops(cluster)->note_backup(cluster);
    }
}

enum outcome backup_cluster(struct cluster *cluster, const char *file, const char *passphrase_file,
                            const struct past_moment *moment)
{
    uint64_t number = moment == NULL ? 0 : moment->number;
    char resolved[PATH_MAX];
    const char *secret = passphrase_file;
    if (secret != NULL && cluster_resolve(cluster, secret, resolved)) {
        secret = resolved; /* as the caller meant it */
    }
    enum outcome outcome = begin_file(cluster, file);
    if (outcome != OUTCOME_OK) {
        return outcome;
    }
    outcome = passphrase_get(secret, true, target.passphrase);
    if (outcome == OUTCOME_OK && secrets_prepare() != 0) {
        outcome = outcome_fail(OUTCOME_FAILED, "the cryptography library cannot be initialized");
    }
    if (outcome == OUTCOME_OK) {
        const struct world_taker taker = {
            .what = "backup", .moment = number, .read = write_world, .context = &target};
        outcome = world_take(cluster, &taker);
    }
    if (outcome == OUTCOME_OK) {
        outcome = end_file();
    }
    unlink(target.partial);
    if (outcome == OUTCOME_OK) {
        tell(cluster, moment);
    }
    if (outcome == OUTCOME_OK && target.lost_pages > 0) {
        outcome = outcome_fail(OUTCOME_DEGRADED,
                               "the backup is incomplete: it has zeros in place of %u lost page%s "
                               "of 4 KiB; keep your older backups",
                               target.lost_pages, target.lost_pages == 1 ? "" : "s");
    }
    explicit_bzero(target.passphrase, sizeof target.passphrase);
    close(target.descriptor);
    return outcome;
}
