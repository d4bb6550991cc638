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

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/disks/encrypted_file.h"
#include "cluster-sim/command/disks/page_rescue.h"
#include "cluster-sim/command/nodes/node_ops.h"
#include "cluster-sim/command/nodes/world_take.h"
#include "cluster-sim/command/state/disk.h"
#include "cluster-sim/command/state/files.h"
#include "cluster-sim/command/verbs/backup/backup_write.h"
#include "cluster-sim/command/verbs/backup/passphrase.h"
#include "cluster-sim/command/verbs/history/history.h"

static const struct command_option at_option = {
    "--at", "MOMENT", .help = "back up this restore point", .fallback = "the present"};
const struct command_option passphrase_file_option = {
    "--passphrase-file", "FILE", .help = "read the passphrase from the first line of FILE",
    .fallback = "ask at the terminal"};

#define STREAM_IS_VOID "what was written is no backup"

/* What is written, and where to. */
struct target {
    const struct cluster *cluster;
    const char *shown;      /* as the user wrote it */
    char path[PATH_MAX];    /* absolute */
    char partial[PATH_MAX]; /* until it is whole */
    int descriptor;
    bool is_stream; /* standard output, which cannot be written twice */
    uint32_t lost_pages;
    bool may_be_behind;
    bool was_passed_over[COMMAND_NODES_MAX + 1];
    char passphrase[ENCRYPTED_PASSPHRASE_BYTES_MAX];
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
    struct encrypted_writer *writer = NULL;
    int error = target->is_stream ? 0 : start_again(target);
    if (error == 0) {
        error = encrypted_writer_open(&writer, target->descriptor, target->passphrase);
    }
    enum status status = error == 0 ? backup_content_write(target->cluster, source, writer, &error)
                                    : STATUS_IO_ERROR;
    if (status == STATUS_OK) {
        error = encrypted_writer_end(writer);
    }
    encrypted_writer_free(writer);
    *failed = error != 0;
    if (*failed) {
        (void)outcome_fail(OUTCOME_FAILED, "cannot write %s: %s; %s%s", target->shown,
                           strerror(error),
                           target->is_stream ? STREAM_IS_VOID : "nothing was left behind",
                           error == ENOSPC ? "; choose a place with more space" : "");
    }
    return status;
}

/* Running nodes have checkpoints of different epochs, so another one may lack nothing. A node that
 * gets its second turn is the best there is. */
static bool passes_over(struct target *target, const struct world_source *source)
{
    bool *was_passed_over = &target->was_passed_over[source->boot.node_number];
    if (source->lost_count == 0 || source->keep_ms == UINT64_MAX || *was_passed_over ||
        !page_rescue_saw_other_version(source->rescue)) {
        return false;
    }
    *was_passed_over = true;
    return true;
}

/* For struct world_taker. The list of pages precedes them, so a loss means another pass. */
static enum status write_world(void *context, struct world_source *source, bool *failed)
{
    struct target *target = context;
    enum status status = target->is_stream ? world_source_verify(source) : STATUS_OK;
    if (status != STATUS_OK) {
        return status;
    }
    source->may_lose = true;
    do {
        if (passes_over(target, source)) {
            return STATUS_CORRUPT;
        }
        target->lost_pages = source->lost_count;
        status = write_once(target, source, failed);
    } while (!*failed && !target->is_stream && source->lost_count > target->lost_pages);
    if (status == STATUS_OK && source->lost_count > target->lost_pages) {
        status = STATUS_CORRUPT; /* the stream's list of pages is outdated */
    }
    if (status == STATUS_OK) {
        target->may_be_behind = source->may_be_behind;
        world_source_print_loss(source);
    } else if (target->is_stream && !*failed) {
        *failed = true;
        (void)outcome_fail(OUTCOME_FAILED,
                           "backup failed: the disk of node %u: %s; " STREAM_IS_VOID
                           "; run it again",
                           (unsigned)source->boot.node_number, status_sentence(status));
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
    char directory[PATH_MAX], mark[NAME_MAX + 16];
    const char *name = strrchr(target.path, '/') + 1;
    uint64_t pid;
    text_copy(directory, (size_t)(name - target.path) + 1, target.path);
    size_t bytes = (size_t)snprintf(mark, sizeof mark, "%s.partial-", name);
    DIR *entries = bytes < sizeof mark ? opendir(directory) : NULL;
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

static enum outcome begin_stream(const struct cluster *cluster)
{
    if (isatty(STDOUT_FILENO)) {
        return outcome_fail(OUTCOME_USAGE, "`-` means standard output, which is a terminal; "
                                           "redirect it, or name a file");
    }
    target = (struct target){.cluster = cluster,
                             .shown = "standard output",
                             .descriptor = STDOUT_FILENO,
                             .is_stream = true};
    return OUTCOME_OK;
}

/* A pipe has nothing to flush. */
static enum outcome end_stream(void)
{
    return fsync(target.descriptor) == 0 || errno == EINVAL || errno == EROFS
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_FAILED, "cannot write %s: %s; " STREAM_IS_VOID, target.shown,
                              strerror(errno));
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
    if (files_refuse_reserved(target.path) != OUTCOME_OK) { /* the cluster would delete it */
        return OUTCOME_FAILED;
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

static void report(const struct cluster *cluster, const struct restore_point *point)
{
    char which[PAST_TEXT_BYTES];
    struct stat about = {.st_size = 0};
    (void)fstat(target.descriptor, &about);
    if (point != NULL) {
        printf("taken from %s\n", restore_point_text(point, which));
    }
    printf("the world of %s is in %s, %.1f MiB; keep file and passphrase apart: without the "
           "passphrase nobody can open it, you included\n",
           cluster->shown, target.shown, (double)about.st_size / (1 << 20));
    printf("to restore it, here or on another machine: %s restore %s DIR\n", command_name(),
           target.shown);
}

static enum outcome conclude(const struct cluster *cluster, const struct restore_point *point)
{
    enum outcome outcome = OUTCOME_OK;
    if (!target.is_stream) {
        report(cluster, point);
    }
    if (target.may_be_behind) {
        outcome = outcome_fail(OUTCOME_DEGRADED,
                               "the backup may lack the latest changes, as most disks are lost or "
                               "damaged; keep your older backups");
    }
    if (target.lost_pages > 0) {
        outcome = outcome_fail(OUTCOME_DEGRADED,
                               "the backup is incomplete: it has zeros in place of %u lost page%s "
                               "of 4 KiB; keep your older backups",
                               target.lost_pages, target.lost_pages == 1 ? "" : "s");
    }
    /* The age of the last backup is that of the last complete state. */
    if (point == NULL && outcome == OUTCOME_OK) {
        node_ops(cluster)->note_backup(cluster);
    }
    return outcome;
}

/* Atomically write `file`, which must not exist; `-` is standard output. It holds `point`, or else
 * an epoch with all that was committed when the command began. The world and all nodes keep
 * running. `passphrase_file` NULL: ask. Failures are reported. DEGRADED: it is written, but lacks
 * data that no disk has. */
static enum outcome backup_cluster(struct cluster *cluster, const char *file,
                                   const char *passphrase_file, const struct restore_point *point)
{
    uint64_t number = point == NULL ? 0 : point->number;
    char resolved[PATH_MAX];
    const char *secret = passphrase_file;
    if (secret != NULL && cluster_resolve(cluster, secret, resolved)) {
        secret = resolved; /* as the caller meant it */
    }
    TRY(strcmp(file, "-") == 0 ? begin_stream(cluster) : begin_file(cluster, file));
    enum outcome outcome = passphrase_get(secret, true, target.passphrase);
    if (outcome == OUTCOME_OK && secrets_prepare() != 0) {
        outcome = outcome_fail(OUTCOME_FAILED, "the cryptography library cannot be initialized");
    }
    if (outcome == OUTCOME_OK) {
        const struct world_taker taker = {
            .what = "backup", .point = number, .read = write_world, .context = &target};
        outcome = world_take(cluster, &taker);
    }
    if (outcome == OUTCOME_OK) {
        outcome = target.is_stream ? end_stream() : end_file();
    }
    if (!target.is_stream) {
        unlink(target.partial);
    }
    outcome = outcome == OUTCOME_OK ? conclude(cluster, point) : outcome;
    explicit_bzero(target.passphrase, sizeof target.passphrase);
    if (!target.is_stream) {
        close(target.descriptor);
    }
    return outcome;
}

static enum outcome run_backup(struct cluster *cluster, const struct arguments *arguments)
{
    struct restore_point point;
    const char *at = arguments_option(arguments, &at_option);
    if (at != NULL) {
        TRY(history_find(cluster, "backup", at, &point));
    }
    return backup_cluster(cluster, arguments_word(arguments, 1),
                          arguments_option(arguments, &passphrase_file_option),
                          at == NULL ? NULL : &point);
}

const struct command cmd_backup = {
    .name = "backup",
    .form = "DIR FILE [OPTIONS]",
    .summary = "write the world and the cluster's keys to an encrypted file",
    .details = "The cluster keeps running. The backup cannot be opened without its passphrase. A "
               "FILE of - is standard output. Exits with 3 if the backup lacks something that no "
               "disk has. " HELP_RESTORE_POINT,
    .options = {&at_option, &passphrase_file_option},
    .example = "backup demo monday.save",
    .refresh = REFRESH_ALWAYS,
    .with = run_backup,
};
