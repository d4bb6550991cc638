#include "cluster-sim/command/compose/data/transfer.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/base/child.h"
#include "cluster-sim/command/base/plain.h"
#include "cluster-sim/command/client/capture.h"
#include "cluster-sim/command/client/shell.h"
#include "cluster-sim/command/compose/data/tar.h"
#include "cluster-sim/command/compose/limits.h"
#include "include/check.h"
#include "include/world/container_store.h"

enum { CHILD_DONE, CHILD_FAILED, CHILD_LOST_PEER };

/* Takes `file`. */
static void set_input(int file)
{
    const int result = dup2(file, STDIN_FILENO);
    CHECK(result == STDIN_FILENO);
    close(file);
}

static bool convert(const struct data_transfer *transfer, struct stream *stream)
{
    if (transfer->source != NULL) {
        return stream_pack(stream, transfer->source) && stream_write_end(stream);
    }
    if (transfer->target != NULL) {
        return stream_unpack(stream, transfer->target);
    }
    return transfer->is_upload ? tar_to_stream(transfer->tar, stream)
                               : tar_from_stream(stream, transfer->top, transfer->tar);
}

/* A child that creates files ends with its stream, so that it removes the unfinished one. */
static _Noreturn void be_child(const struct data_transfer *transfer, int pipe)
{
    static struct stream stream;
    static char buffer[STREAM_PIECE_BYTES];
    const sighandler_t action = transfer->target != NULL ? SIG_IGN : SIG_DFL;
    (void)signal(SIGHUP, action);
    (void)signal(SIGINT, action);
    (void)signal(SIGTERM, action);
    stream.file = fdopen(pipe, transfer->is_upload ? "w" : "r");
    CHECK(stream.file != NULL);
    (void)setvbuf(stream.file, buffer, _IOFBF, sizeof buffer);
    if (convert(transfer, &stream)) {
        _exit(CHILD_DONE);
    }
    if (!stream.is_broken) {
        (void)outcome_fail(OUTCOME_FAILED, "%s", stream.error);
    }
    _exit(stream.is_broken ? CHILD_LOST_PEER : CHILD_FAILED);
}

/* Takes `pipe`. Returns as shell_run. */
static int run_verb(const struct data_transfer *transfer, int pipe, int errors)
{
    struct shell_program program = {.cluster = transfer->cluster,
                                    .what = transfer->what,
                                    .words = (char **)transfer->words,
                                    .output = transfer->is_upload ? errors : pipe,
                                    .errors = errors};
    while (transfer->words[program.count] != NULL) {
        program.count++;
    }
    set_input(transfer->is_upload ? dup(pipe) : open("/dev/null", O_RDONLY));
    const int code = shell_run(&program);
    set_input(open("/dev/null", O_RDONLY));
    close(pipe);
    return code;
}

/* Only the end that failed first says why. */
static enum outcome judge(const struct data_transfer *transfer, int status, int code,
                          const char *errors)
{
    if (status == CHILD_FAILED) {
        return OUTCOME_FAILED;
    }
    if (*errors != 0) {
        plain_print(stderr, "", errors, strlen(errors));
    }
    if (code == 0 && status == 0) {
        return OUTCOME_OK;
    }
    return code == SHELL_FAILED || (code == CONTAINER_FAILED && *errors != 0)
               ? OUTCOME_FAILED
               : outcome_fail(OUTCOME_FAILED, "`%s` was interrupted; run it again", transfer->what);
}

enum outcome data_transfer_run(const struct data_transfer *transfer)
{
    int ends[2];
    const struct child_setup setup = {.death_signal = SIGTERM};
    const pid_t child = pipe2(ends, O_CLOEXEC) == 0 ? child_fork(&setup) : -1;
    if (child < 0) {
        return outcome_fail(OUTCOME_FAILED, "cannot start a process: %s", strerror(errno));
    }
    const int theirs = ends[transfer->is_upload], ours = ends[!transfer->is_upload];
    close(child == 0 ? ours : theirs);
    if (child == 0) {
        be_child(transfer, theirs);
    }
    const int capture = open_capture(COMPOSE_REPORT_BYTES_MAX);
    const int code = run_verb(transfer, ours, capture);
    if (code != 0) {
        (void)kill(child, SIGTERM); /* it may wait for the user's pipe */
    }
    const int status = child_wait(child);
    char *errors = close_capture(capture);
    const enum outcome outcome = judge(transfer, status, code, errors);
    free(errors);
    return outcome;
}

enum outcome data_open_archive(const char *path, int *file)
{
    struct stat facts;
    *file = strcmp(path, "-") == 0 ? fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0)
                                   : open(path, O_RDONLY | O_CLOEXEC);
    if (*file < 0 || fstat(*file, &facts) != 0) {
        return outcome_fail(OUTCOME_FAILED, "cannot read %s: %s", path, strerror(errno));
    }
    if (S_ISDIR(facts.st_mode) || isatty(*file)) {
        return outcome_fail(OUTCOME_USAGE,
                            "the input is a %s, not a tar archive; pipe one in, as from: tar -c -C "
                            "DIRECTORY .",
                            S_ISDIR(facts.st_mode) ? "directory" : "terminal");
    }
    set_input(open("/dev/null", O_RDONLY));
    return OUTCOME_OK;
}

enum outcome data_check_output(const char *path)
{
    return strcmp(path, "-") == 0 && isatty(STDOUT_FILENO)
               ? outcome_fail(OUTCOME_USAGE,
                              "a tar archive is not written to a terminal; redirect the output")
               : OUTCOME_OK;
}

uint64_t data_archive_bytes(int file)
{
    struct stat facts;
    return fstat(file, &facts) == 0 ? (uint64_t)facts.st_size : 0;
}

enum outcome data_resolve(const struct cluster *cluster, const char *path, char absolute[PATH_MAX])
{
    return cluster_resolve(cluster, path, absolute)
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_USAGE, "the path %.100s... is too long", path);
}

const char *data_top_name(const char *path)
{
    static char copy[PATH_MAX];
    (void)snprintf(copy, sizeof copy, "%s", path);
    const char *name = basename(copy);
    return *name == '/' || strcmp(name, "..") == 0 ? "." : name;
}
