#include "cluster-sim/command/backup/backup.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/backup/backup_input.h"
#include "cluster-sim/command/backup/backup_write.h"
#include "cluster-sim/command/backup/incremental.h"
#include "cluster-sim/command/backup/known_repositories.h"
#include "cluster-sim/command/backup/unfinished.h"
#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/disks/encrypted_file.h"
#include "cluster-sim/command/disks/page_rescue.h"
#include "cluster-sim/command/history/history.h"
#include "cluster-sim/command/nodes/node_ops.h"
#include "cluster-sim/command/nodes/world_take.h"
#include "cluster-sim/command/state/files.h"
#include "cluster-sim/command/state/node_identity.h"

static const struct command_option at_option = {
    "--at", "MOMENT", .help = "back up this restore point", .fallback = "the present"};
static const struct command_option incremental_option = {
    "--incremental", .help = "FILE is a repository: a directory, which the first backup creates, "
                             "and to which only the changes are added"};
const struct command_option new_repository_option = {
    NEW_REPOSITORY_OPTION,
    .help = "create a repository even if an earlier one may be missing; not for scheduled jobs"};
static const struct command_option read_all_option = {
    "--read-all",
    .help = "with --incremental: find the changes by reading every page, not by checksums"};
const struct command_option passphrase_file_option = {
    "--passphrase-file", "FILE", .help = "read the passphrase from the first line of FILE",
    .fallback = "ask at the terminal"};

#define STREAM_IS_VOID "what was written is no backup"

/* What is written, and where to. */
struct target {
    const struct cluster *cluster;
    struct incremental *incremental; /* NULL: a single file */
    const char *shown;               /* as the user wrote it */
    char path[PATH_MAX];             /* absolute */
    char partial[PATH_MAX];          /* until it is whole */
    uint64_t point;                  /* 0: the present */
    struct unfinished unfinished;    /* why that could not be saved */
    int descriptor;
    bool is_stream; /* standard output, which cannot be written twice */
    uint64_t file_bytes;
    uint32_t lost_pages;
    bool may_be_behind;
    bool is_substitute; /* a restore point in place of the present */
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
    struct catalog_head head;
    *failed = backup_head_build(target->cluster, source, true, &head) != OUTCOME_OK;
    if (*failed) {
        explicit_bzero(&head, sizeof head);
        return STATUS_IO_ERROR;
    }
    int error = target->is_stream ? 0 : start_again(target);
    if (error == 0) {
        error = encrypted_writer_open(&writer, target->descriptor, target->passphrase);
    }
    enum status status =
        error == 0 ? backup_content_write(&head, source, writer, &error) : STATUS_IO_ERROR;
    if (status == STATUS_OK) {
        error = encrypted_writer_end(writer);
    }
    encrypted_writer_free(writer);
    explicit_bzero(&head, sizeof head);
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

/* The list of pages precedes them, so a loss means another pass. */
static enum status write_world(struct target *target, struct world_source *source, bool *failed)
{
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

static enum status write_changes(struct target *target, struct world_source *source, bool *failed)
{
    const enum status status = incremental_write(target->incremental, source, failed);
    if (status != STATUS_OK || passes_over(target, source)) {
        return status != STATUS_OK ? status : STATUS_CORRUPT;
    }
    target->lost_pages = source->lost_count;
    target->may_be_behind = source->may_be_behind;
    world_source_print_loss(source);
    return STATUS_OK;
}

/* For struct world_taker. */
static enum status read_source(void *context, struct world_source *source, bool *failed)
{
    struct target *target = context;
    const enum status status = unfinished_find(source, target->point, &target->unfinished);
    *failed = target->unfinished.point != 0;
    if (*failed || status != STATUS_OK) {
        return *failed ? STATUS_REFUSED : status;
    }
    return target->incremental != NULL ? write_changes(target, source, failed)
                                       : write_world(target, source, failed);
}

/* Reports no failure that sets target->unfinished. */
static enum outcome take_point(struct cluster *cluster, uint64_t point, struct target *target)
{
    const struct world_taker taker = {
        .what = "backup", .point = point, .read = read_source, .context = target};
    target->point = point;
    target->unfinished = point == 0 && node_identity_here() == 0 ? unfinished_ask_leader(cluster)
                                                                 : (struct unfinished){.point = 0};
    return target->unfinished.point == 0 ? world_take(cluster, &taker) : OUTCOME_FAILED;
}

/* If the present lacks data, *point becomes the restore point that has them. */
static enum outcome take_world(struct cluster *cluster, struct restore_point *point,
                               struct target *target)
{
    char number[16];
    target->cluster = cluster;
    /* The command may have waited long, for a passphrase or for the repository. */
    if (!cluster_reload(cluster)) {
        return outcome_fail(OUTCOME_FAILED,
                            "backup failed: %s/cluster is gone or damaged; look at: %s status %s",
                            cluster->shown, command_name(), cluster->shown);
    }
    enum outcome outcome = take_point(cluster, point->number, target);
    if (target->unfinished.point != 0 && point->number == 0) {
        progress("%s is unfinished, so the world lacks data; saving restore point %u instead",
                 target->unfinished.what, target->unfinished.point);
        target->is_substitute = true;
        (void)snprintf(number, sizeof number, "%u", target->unfinished.point);
        TRY(history_find(cluster, "backup", number, point));
        outcome = take_point(cluster, point->number, target);
    }
    if (target->unfinished.point != 0) {
        return outcome_fail(OUTCOME_FAILED,
                            "backup refused: %s is unfinished in that restore point, so it lacks "
                            "data; to back up the world before it, use --at %u",
                            target->unfinished.what, target->unfinished.point);
    }
    return outcome;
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

static enum outcome begin_stream(void)
{
    if (isatty(STDOUT_FILENO)) {
        return outcome_fail(OUTCOME_USAGE, "`-` means standard output, which is a terminal; "
                                           "redirect it, or name a file");
    }
    target =
        (struct target){.shown = "standard output", .descriptor = STDOUT_FILENO, .is_stream = true};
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
    target.shown = file;
    if (!cluster_resolve(cluster, file, target.path) ||
        snprintf(target.partial, sizeof target.partial, "%s.partial-%ld", target.path,
                 (long)getpid()) >= (int)sizeof target.partial) {
        return outcome_fail(OUTCOME_USAGE, "the name of the file is too long: %s", file);
    }
    if (lstat(target.path, &about) == 0) {
        return outcome_fail(OUTCOME_FAILED, "%s exists already; choose another name%s", file,
                            S_ISDIR(about.st_mode) ? ", or add --incremental for a repository"
                                                   : "");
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

/* It takes no other file's name. File systems without links refuse them with various errors. */
static int give_name(void)
{
    struct stat about;
    if (link(target.partial, target.path) == 0) {
        return 0;
    }
    if (errno == EEXIST || lstat(target.path, &about) == 0) {
        return EEXIST;
    }
    return errno == ENOENT && rename(target.partial, target.path) == 0 ? 0 : errno;
}

/* A network file system may store the file, or report an error, only when it is closed. */
static enum outcome end_file(void)
{
    target.file_bytes = (uint64_t)lseek(target.descriptor, 0, SEEK_CUR);
    int error = fsync(target.descriptor) == 0 ? 0 : errno;
    if (close(target.descriptor) != 0 && error == 0) {
        error = errno;
    }
    if (error == 0) {
        error = give_name();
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

/* --- The command --- */

struct request {
    const char *file;
    const char *passphrase_file; /* NULL: ask */
    struct restore_point point;  /* number 0: all that was committed when the command began */
    bool reads_all, may_create, as_json;
};

static void report_file(const struct cluster *cluster, json_t *json)
{
    if (json != NULL) {
        json_put(json, "read_bytes", json_unsigned(world_source_read_bytes(), true));
        json_put(json, "written_bytes", json_unsigned(target.file_bytes, true));
        return;
    }
    printf("the world of %s is in %s, %.1f MiB; keep file and passphrase apart: without the "
           "passphrase nobody can open it, you included\n",
           cluster->shown, target.shown, (double)target.file_bytes / (1 << 20));
    printf("to restore it, here or on another machine: %s restore %s DIR\n", command_name(),
           target.shown);
}

static void report(const struct cluster *cluster, const struct request *request)
{
    char which[PAST_TEXT_BYTES];
    json_t *json = request->as_json ? json_object() : NULL;
    if (json == NULL && request->point.number != 0) {
        printf("taken from %s\n", restore_point_text(&request->point, which));
    }
    if (target.incremental != NULL) {
        incremental_report(target.incremental, json);
    } else {
        report_file(cluster, json);
    }
    if (json != NULL) {
        json_put(json, "lost_pages", json_unsigned(target.lost_pages, true));
        json_print_document(json);
    }
}

/* DEGRADED: it is written, but may lack data. */
static enum outcome conclude(struct cluster *cluster, const struct request *request)
{
    enum outcome outcome = OUTCOME_OK;
    if (!target.is_stream) {
        report(cluster, request);
    }
    if (target.may_be_behind) {
        outcome =
            outcome_fail(OUTCOME_DEGRADED,
                         "the backup may lack the latest changes, as %s; keep your older "
                         "backups",
                         node_identity_here() != 0 ? "only this host's disk was read"
                                                   : "most disks are lost or damaged, or disagree");
    }
    if (target.is_substitute) {
        outcome = outcome_fail(OUTCOME_DEGRADED,
                               "the backup lacks whatever was written since that restore point; "
                               "how to finish the operation: %s status %s",
                               command_name(), cluster->shown);
    }
    if (target.lost_pages > 0) {
        outcome = outcome_fail(OUTCOME_DEGRADED,
                               "the backup is incomplete: it has zeros in place of %u lost page%s "
                               "of 4 KiB; keep your older backups",
                               target.lost_pages, target.lost_pages == 1 ? "" : "s");
    }
    /* The age of the last backup is that of the last complete state. Members may have changed. */
    if (request->point.number == 0 && outcome == OUTCOME_OK && node_identity_here() == 0 &&
        cluster_reload(cluster)) {
        node_ops(cluster)->note_backup(cluster, target.incremental == NULL);
    }
    return outcome;
}

/* Atomically write the file, which must not exist; `-` is standard output. */
static enum outcome back_up_to_file(struct cluster *cluster, struct request *request)
{
    const char *file = request->file;
    TRY(strcmp(file, "-") == 0 ? begin_stream() : begin_file(cluster, file));
    enum outcome outcome = backup_get_passphrase(request->passphrase_file, true, target.passphrase);
    if (outcome == OUTCOME_OK) {
        outcome = take_world(cluster, &request->point, &target);
    }
    if (outcome == OUTCOME_OK) {
        outcome = target.is_stream ? end_stream() : end_file();
    } else if (!target.is_stream) {
        close(target.descriptor);
    }
    if (!target.is_stream) {
        unlink(target.partial);
    }
    outcome = outcome == OUTCOME_OK ? conclude(cluster, request) : outcome;
    explicit_bzero(target.passphrase, sizeof target.passphrase);
    return outcome;
}

static enum outcome back_up_to_repository(struct cluster *cluster, struct request *request)
{
    static struct incremental backup;
    target.incremental = &backup;
    enum outcome outcome =
        incremental_open(&backup, cluster, request->file, request->passphrase_file,
                         request->reads_all, request->may_create);
    outcome = outcome == OUTCOME_OK ? take_world(cluster, &request->point, &target) : outcome;
    outcome = outcome == OUTCOME_OK ? incremental_finish(&backup, request->point.time_ms) : outcome;
    if (outcome == OUTCOME_OK) {
        outcome = conclude(cluster, request);
        outcome = incremental_report_damage(&backup) == OUTCOME_OK ? outcome : OUTCOME_DEGRADED;
    }
    incremental_close(&backup);
    return outcome;
}

static enum outcome run_backup(struct cluster *cluster, const struct arguments *arguments)
{
    char resolved[PATH_MAX];
    const char *at = arguments_option(arguments, &at_option);
    const bool is_incremental = arguments_has(arguments, &incremental_option);
    struct request request = {
        .file = arguments_word(arguments, 1),
        .passphrase_file = arguments_option(arguments, &passphrase_file_option),
        .reads_all = arguments_has(arguments, &read_all_option),
        .may_create = arguments_has(arguments, &new_repository_option),
        .as_json = arguments_want_json(arguments),
    };
    if (request.reads_all && !is_incremental) {
        return outcome_fail(OUTCOME_USAGE, "--read-all needs --incremental; a backup to a single "
                                           "file always reads every page");
    }
    if (request.may_create && !is_incremental) {
        return outcome_fail(OUTCOME_USAGE, NEW_REPOSITORY_OPTION " needs --incremental");
    }
    if (strcmp(request.file, "-") == 0 && (is_incremental || request.as_json)) {
        return outcome_fail(
            OUTCOME_USAGE, "with %s a backup cannot go to standard output; name a %s",
            is_incremental ? "--incremental" : "-o json", is_incremental ? "directory" : "file");
    }
    if (request.passphrase_file != NULL &&
        cluster_resolve(cluster, request.passphrase_file, resolved)) {
        request.passphrase_file = resolved; /* as the caller meant it */
    }
    TRY(at != NULL ? history_find(cluster, "backup", at, &request.point) : OUTCOME_OK);
    return is_incremental ? back_up_to_repository(cluster, &request)
                          : back_up_to_file(cluster, &request);
}

const struct command cmd_backup = {
    .name = "backup",
    .form = "DIR FILE [OPTIONS]",
    .summary = "write the world and the cluster's keys to an encrypted file",
    .details = "The cluster keeps running. The backup cannot be opened without its passphrase. A "
               "FILE of - is standard output. Exits with 3 if the backup may lack something, or if "
               "the repository has damaged files. An interrupted incremental backup resumes when "
               "it is run again. " HELP_RESTORE_POINT,
    .options = {&at_option, &incremental_option, &new_repository_option, &read_all_option,
                &passphrase_file_option, &output_option},
    .example = "backup demo monday.save",
    .refresh = REFRESH_ALWAYS,
    .with = run_backup,
};
