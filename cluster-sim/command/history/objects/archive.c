/* `eidolon object export` and `object import`: an object graph as a file (docs/formats.md).
 *
 * The file is the line FIRST_LINE, a body, and the SHA-256 of both. Only archive.py, in a world,
 * interprets the body. */
#include <errno.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/replacement.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/client/input_limit.h"
#include "cluster-sim/command/client/python_text.h"
#include "cluster-sim/command/client/sessions.h"
#include "cluster-sim/command/client/transfer.h"
#include "cluster-sim/command/history/objects/pause.h"
#include "cluster-sim/command/history/objects/script.h"
#include "cluster-sim/command/nodes/operation.h"
#include "cluster-sim/command/nodes/restore_point_hold.h"
#include "cluster-sim/command/nodes/status/status.h"
#include "cluster-sim/command/rootfs/scratch.h"

#define FORMAT_NAME "eidolon objects "
#define FIRST_LINE FORMAT_NAME "1\n"

enum {
    FIRST_LINE_BYTES = sizeof FIRST_LINE - 1,
    DIGEST_BYTES = crypto_hash_sha256_BYTES,
    PIECE_BYTES = 96 << 10, /* as in objects/python/root/past.py */
};

struct job {
    struct script script;
    const char *shown;                        /* FILE, as the user has named it */
    char file[PATH_MAX];                      /* absolute, or `-` */
    char path[2 * REMOTE_NAME_BYTES_MAX + 1]; /* PATH, in hexadecimal digits */
    bool is_forced;
    unsigned long long pause_token; /* of the pause in which the snapshot was requested */
};

static const struct command_option force_option = {
    "--force", .help = "go on if a call or alarm does not return"};

static uint8_t piece[PIECE_BYTES];

/* `stream`: the descriptor that `-` means. */
static enum outcome take_arguments(struct job *job, const char *path, const char *file, int stream)
{
    const struct cluster *cluster = job->script.cluster;
    if (*path == 0 || strlen(path) >= REMOTE_NAME_BYTES_MAX) {
        return outcome_fail(OUTCOME_USAGE,
                            "the object's path is empty or too long: the limit is %d bytes",
                            REMOTE_NAME_BYTES_MAX - 1);
    }
    format_hex((const uint8_t *)path, strlen(path), job->path);
    job->shown = file;
    text_copy(job->file, sizeof job->file, file);
    if (strcmp(file, "-") == 0 && isatty(stream)) {
        return outcome_fail(OUTCOME_USAGE, "`-` is a terminal here; name a file, or use a pipe");
    }
    if (*file == 0 || (strcmp(file, "-") != 0 && !cluster_resolve(cluster, file, job->file))) {
        return outcome_fail(OUTCOME_USAGE, "the file's name is empty or too long");
    }
    return OUTCOME_OK;
}

static enum outcome fail_file(const struct job *job, const char *why)
{
    return outcome_fail(OUTCOME_FAILED, "%s failed: `%s`: %s; nothing was changed",
                        job->script.what, job->shown, why);
}

/* --- Export --- */

static enum outcome export_in_copy(void *context)
{
    struct job *job = context;
    if (!job->is_forced) {
        TRY(script_run(&job->script, &job->script.copy.cluster, "%s\nconfirm(%llu)", script_pause,
                       job->pause_token));
        if (strcmp(job->script.last, "held") != 0) {
            return script_fail(&job->script, "objects were changing at its snapshot; try again");
        }
    }
    TRY(script_collect(&job->script, "%s", script_trial));
    TRY(script_collect(&job->script, "%s\nwrite_archive('%s')", script_archive, job->path));
    return job->script.copy.has_loss ? script_fail(&job->script, "pages of the world are lost")
                                     : OUTCOME_OK;
}

/* Calls wait only while the snapshot is taken. */
static enum outcome export_between_turns(struct job *job)
{
    static struct cluster_status status;
    struct script *script = &job->script;
    struct pause pause = {script->cluster, script->what, job->is_forced, 0};
    TRY(status_await_world(script->cluster, &status, script->what, 0));
    TRY(pause_begin(&pause));
    job->pause_token = pause.token;
    script->point.number = restore_point_hold_present(script->cluster);
    pause_end(&pause);
    if (script->point.number == 0) {
        return script_fail(script, SCRIPT_NO_POINT);
    }
    const enum outcome outcome = script_with_copy(script, export_in_copy, job);
    restore_point_hold_end(script->cluster);
    return outcome;
}

/* Returns 0 or an errno value. */
static int write_file(struct script *script, int descriptor)
{
    crypto_hash_sha256_state hash;
    crypto_hash_sha256_init(&hash);
    crypto_hash_sha256_update(&hash, (const uint8_t *)FIRST_LINE, FIRST_LINE_BYTES);
    int error = file_write_all(descriptor, FIRST_LINE, FIRST_LINE_BYTES);
    for (const char *line; error == 0 && (line = script_next_line(script, 'p')) != NULL;) {
        size_t bytes;
        if (sodium_base642bin(piece, sizeof piece, line, strlen(line), NULL, &bytes, NULL,
                              sodium_base64_VARIANT_ORIGINAL) != 0) {
            return EPROTO;
        }
        crypto_hash_sha256_update(&hash, piece, bytes);
        error = file_write_all(descriptor, piece, bytes);
    }
    crypto_hash_sha256_final(&hash, piece);
    error = ferror(script->lines) ? EIO : error;
    return error != 0 ? error : file_write_all(descriptor, piece, DIGEST_BYTES);
}

static enum outcome export_to_file(struct job *job)
{
    struct replacement file;
    enum outcome outcome = OUTCOME_OK;
    int error = replacement_open(&file, job->file, 0600);
    if (error == 0 && !file.replaces) {
        outcome = export_between_turns(job);
        error = outcome == OUTCOME_OK ? write_file(&job->script, file.descriptor) : ECANCELED;
    }
    if (error == 0 && file.place[0] != 0) {
        error = fsync(file.descriptor) != 0 ? errno : access(file.place, F_OK) == 0 ? EEXIST : 0;
    }
    error = replacement_close(&file, error);
    TRY(outcome);
    if (error != 0) {
        return fail_file(job,
                         error == EEXIST ? "it exists, so name another file" : strerror(error));
    }
    script_print_notes(&job->script, stderr);
    return script_next_line(&job->script, '!') == NULL
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_FAILED, "the file lacks the objects that cannot be copied");
}

static enum outcome export_command(struct cluster *cluster, const struct arguments *arguments)
{
    struct job job = {
        .script = {.cluster = cluster, .what = "object export", .session = "eidolon-export"},
        .is_forced = arguments_has(arguments, &force_option)};
    TRY(take_arguments(&job, arguments_word(arguments, 1), arguments_word(arguments, 2),
                       STDOUT_FILENO));
    const enum outcome outcome = export_to_file(&job);
    script_end(&job.script);
    return outcome;
}

/* --- Import --- */

/* Copies all that follows the first line. Returns why not, or NULL. */
static const char *read_file(const struct cluster *cluster, FILE *file, struct stretch *rest)
{
    struct stat facts = {0};
    size_t bytes = fread(piece, 1, FIRST_LINE_BYTES, file);
    if (bytes < FIRST_LINE_BYTES || memcmp(piece, FORMAT_NAME, strlen(FORMAT_NAME)) != 0) {
        return ferror(file) ? strerror(errno) : "it is not a file of `object export`";
    }
    if (memcmp(piece, FIRST_LINE, FIRST_LINE_BYTES) != 0) {
        return "its format needs a later release of Eidolon";
    }
    (void)fstat(fileno(file), &facts);
    const char *wrong = input_limit_check(cluster, (uint64_t)facts.st_size);
    wrong = wrong != NULL ? wrong : scratch_new(rest);
    while (wrong == NULL && (bytes = fread(piece, 1, sizeof piece, file)) > 0) {
        wrong = input_limit_check(cluster, rest->bytes + bytes);
        wrong = wrong != NULL ? wrong : scratch_add(rest, piece, bytes);
    }
    return ferror(file) ? strerror(errno) : wrong;
}

/* The next part of the body, into `piece`. 0: its end, or an error. */
static size_t read_piece(const struct stretch *rest, uint64_t *at)
{
    const uint64_t left = rest->bytes - DIGEST_BYTES - *at;
    const size_t bytes = left < sizeof piece ? left : sizeof piece;
    if (pread(rest->file, piece, bytes, (off_t)*at) != (ssize_t)bytes) {
        return 0;
    }
    *at += bytes;
    return bytes;
}

static bool is_intact(const struct stretch *rest)
{
    crypto_hash_sha256_state hash;
    uint8_t digest[DIGEST_BYTES];
    uint64_t at = 0;
    crypto_hash_sha256_init(&hash);
    crypto_hash_sha256_update(&hash, (const uint8_t *)FIRST_LINE, FIRST_LINE_BYTES);
    for (size_t bytes; rest->bytes > DIGEST_BYTES && (bytes = read_piece(rest, &at)) > 0;) {
        crypto_hash_sha256_update(&hash, piece, bytes);
    }
    crypto_hash_sha256_final(&hash, digest);
    return pread(rest->file, piece, DIGEST_BYTES, (off_t)at) == DIGEST_BYTES &&
           memcmp(piece, digest, DIGEST_BYTES) == 0;
}

static enum outcome send_body(struct job *job, const struct stretch *rest,
                              const struct arguments *arguments)
{
    static char text[PIECE_BYTES / 3 * 4 + 1];
    struct script *script = &job->script;
    const struct cluster *cluster = script->cluster;
    uint64_t at = 0;
    TRY(operation_claim(cluster, "object import"));
    TRY(sessions_end_if_there(cluster, script->session)); /* of an interrupted command */
    TRY(script_run(script, cluster, "%s", script_restore));
    TRY(script_run(script, cluster, "%s\ncoming = ArchiveImport('%s')", script_archive, job->path));
    for (size_t bytes; (bytes = read_piece(rest, &at)) > 0;) {
        sodium_bin2base64(text, sizeof text, piece, bytes, sodium_base64_VARIANT_ORIGINAL);
        TRY(script_run(script, cluster, "coming.take('%s')", text));
    }
    char *discards = python_discards(arguments);
    if (discards == NULL) {
        return script_fail(script, strerror(ENOMEM));
    }
    script->shows_notes = true;
    const enum outcome outcome = script_run(script, cluster, "coming.finish(%s)", discards);
    free(discards);
    TRY(outcome);
    printf("%s\n", script->last);
    return OUTCOME_OK;
}

static enum outcome import_command(struct cluster *cluster, const struct arguments *arguments)
{
    struct job job = {
        .script = {.cluster = cluster, .what = "object import", .session = "eidolon-import"}};
    struct stretch rest = {.file = -1};
    TRY(take_arguments(&job, arguments_word(arguments, 2), arguments_word(arguments, 1),
                       STDIN_FILENO));
    scratch_choose(cluster->directory);
    FILE *file = strcmp(job.file, "-") == 0 ? stdin : fopen(job.file, "re");
    if (file == NULL) {
        return fail_file(&job, strerror(errno));
    }
    const char *wrong = read_file(cluster, file, &rest);
    if (file != stdin) {
        (void)fclose(file);
    }
    if (wrong == NULL && !is_intact(&rest)) {
        wrong = "it is truncated or damaged, so export it again";
    }
    const enum outcome outcome =
        wrong == NULL ? send_body(&job, &rest, arguments) : fail_file(&job, wrong);
    if (rest.file >= 0) {
        close(rest.file);
    }
    script_end(&job.script);
    return outcome;
}

const struct command cmd_object_export = {
    .name = "object export",
    .form = "DIR PATH FILE [OPTIONS]",
    .summary = "write a Python object and all that it refers to into a file",
    .details = "PATH is an object, a directory with its objects and files, or / for all objects. "
               "FILE must not exist; - is standard output. It is not encrypted. The world keeps "
               "running, and does not change. The export waits until running calls and alarms "
               "have returned, and fails if one takes over 10 s. What cannot be copied is listed.",
    .options = {&force_option},
    .example = "object export demo /shop shop.objects",
    .needs = NEEDS_LINUX | NEEDS_PYTHON,
    .with = export_command,
};

const struct command cmd_object_import = {
    .name = "object import",
    .form = "DIR FILE PATH [OPTIONS]",
    .summary = "add the objects of an exported file to the world",
    .details = "FILE is from `object export`; - is standard input. If a name is in use, nothing is "
               "imported. Importing runs code from the file as root in the world, so import only "
               "files that you trust. Objects of a deployed application take its code; if that "
               "would lose data, the import is refused and names the loss.",
    .options = {&discard_option},
    .example = "object import demo shop.objects /shop",
    .needs = NEEDS_LINUX | NEEDS_PYTHON,
    .with = import_command,
};
