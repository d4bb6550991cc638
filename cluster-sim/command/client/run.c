/* `run`: runs a local program in a new session of the world.
 *
 * Its directory, without hidden files and clusters, is copied to below /srv/programs and stays
 * there; if it exceeds RUN_BYTES_MAX, only Python files and packages are copied. The session ends
 * with the program, and survives a disconnect of its client. */
#include "cluster-sim/command/client/run.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/base/child.h"
#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/client/exec.h"
#include "cluster-sim/command/client/input_limit.h"
#include "cluster-sim/command/client/python_text.h"
#include "cluster-sim/command/client/remote.h"
#include "cluster-sim/command/client/run_changes.h"
#include "cluster-sim/command/client/run_directory.h"
#include "cluster-sim/command/client/run_linux.h"
#include "cluster-sim/command/client/run_undo.h"
#include "cluster-sim/command/client/sessions.h"
#include "cluster-sim/command/client/system.h"
#include "cluster-sim/command/client/tar_write.h"
#include "cluster-sim/command/client/transfer.h"
#include "cluster-sim/command/compat/micropython.h"
#include "cluster-sim/command/state/cluster.h"
#include "include/disk/boot_config.h"

const struct command_option run_watch_option = {"--watch",
                                                .help = "restart the program when a file changes"};
const struct command_option run_alone_option = {
    "--alone", .help = "give a Python program its own process, outside the shared interpreter"};
const struct command_option run_dry_option = {
    "--dry-run", .help = "try the deployment in a temporary copy, and print what it would do"};

enum {
    SESSION_BYTES_MAX = 24, /* of a session's name: `-2` fits behind it */
    WATCH_PAUSE_MS = 300,
    NAME_WAIT_MS = 5000,
    NAME_PAUSE_MS = 20,
};

/* What comes of it, also when a child of this process runs it. */
struct round {
    char session[COMMAND_SESSION_NAME_BYTES_MAX + 1]; /* that it got; empty: none yet */
};

struct program {
    const struct cluster *cluster;
    char file[PATH_MAX];       /* absolute */
    char directory[PATH_MAX];  /* that it is in */
    const char *name;          /* within the directory */
    char place[NAME_MAX + 32]; /* the directory's path in the world */
    char session[64];          /* what it is to be called */
    struct round *round;
    char **arguments;
    int argument_count;
    const struct arguments *discards; /* the command's, if it has `--discard`; or NULL */
    bool is_trial;                    /* `cluster` is a temporary copy */
    bool is_large;                    /* its directory is */
    bool watched;                     /* it restarts when a file changes */
    bool is_linux;                    /* a program of the system runs it, and no session's Python */
    bool alone;                       /* the world's Python, but in a process of its own */
};

static bool is_in_session(const struct program *program)
{
    return !program->is_linux && !program->alone;
}

static uint64_t mark_of(const struct program *program)
{
    const bool sources_only = program->is_large && is_in_session(program);
    struct run_extent extent = {.filter = sources_only ? run_is_source : run_comes_along};
    run_measure(&extent, program->directory);
    return extent.mark;
}

static bool has_system(const struct program *program)
{
    return program->cluster->world_program == BOOT_WORLD_LINUX;
}

static bool is_linux(const struct program *program)
{
    return program->is_linux;
}

static enum outcome send_tar(const struct program *program, const struct run_tree *tree)
{
    char name[sizeof program->place + NAME_MAX + 1];
    struct tar_writer tar = tar_begin(tmpfile());
    (void)snprintf(name, sizeof name, "%s/%s", program->place, program->name);
    if (tree->filter != NULL) {
        tar_add_tree(&tar, program->directory, program->place, run_changes_include);
    }
    if (run_changes_include_program()) {
        tar_add_program(&tar, program->file, name);
    }
    return tar_send(&tar, program->cluster, "run", program->file);
}

/* A MicroPython world has no files. */
static enum outcome send_objects(const struct program *program, struct remote *remote)
{
    char own[NAME_MAX * 3 + sizeof program->place];
    enum outcome outcome = transfer_send(remote, program->directory, program->directory,
                                         program->place, run_changes_include);
    /* The program itself may have any name. */
    if (!remote->over && run_changes_include_program() &&
        remote_name_there(program->cluster, program->name, own, NAME_MAX * 3)) {
        char target[sizeof own + sizeof program->place];
        (void)snprintf(target, sizeof target, "%s/%s", program->place, own);
        enum outcome last = transfer_send(remote, program->file, program->name, target, NULL);
        outcome = last > outcome ? last : outcome;
    }
    return outcome;
}

/* NULL: only the program comes along. */
static transfer_filter *choose_filter(const struct program *program)
{
    if (!program->is_large) {
        return run_comes_along;
    }
    return is_in_session(program) ? run_is_source : NULL;
}

static enum outcome bring(const struct program *program)
{
    static struct remote remote;
    const struct run_tree tree = {.directory = program->directory,
                                  .name = program->name,
                                  .place = program->place,
                                  .filter = choose_filter(program),
                                  .as_tar = has_system(program),
                                  .is_trial = program->is_trial};
    TRY(remote_open(&remote, program->cluster, "run"));
    enum outcome outcome = run_changes_choose(&remote, &tree);
    if (outcome == OUTCOME_OK) {
        outcome = tree.as_tar ? send_tar(program, &tree) : send_objects(program, &remote);
    }
    outcome = outcome == OUTCOME_OK ? run_changes_record(&remote) : outcome;
    remote_close(&remote);
    return outcome;
}

/* --- Python for the world --- */

static void write_path(FILE *source, const struct program *program)
{
    char path[sizeof program->place + NAME_MAX + 8];
    (void)snprintf(path, sizeof path, "/%s/%s", program->place, program->name);
    python_write_literal(source, path);
}

/* What runs the program, as Python; to be freed. NULL: no memory. */
static char *write_source(const struct program *program)
{
    char *text = NULL;
    size_t bytes = 0;
    FILE *source = open_memstream(&text, &bytes);
    if (source == NULL) {
        return NULL;
    }
    if (program->is_trial || program->discards != NULL) {
        fputs("if not __import__('eidolon').run.__kwdefaults__: raise SystemExit('run failed: "
              "--dry-run and --discard need the Python of this release; first run `object "
              "upgrade`')\n",
              source);
    }
    fputs(program->is_trial ? "__import__('_sessions').imports.own_part('launch').rehearse("
          : program->alone  ? "__import__('eidolon').run_alone("
                            : "__import__('eidolon').run(",
          source);
    write_path(source, program);
    for (int at = 0; at < program->argument_count; at++) {
        fputs(", ", source);
        python_write_literal(source, program->arguments[at]);
    }
    if (program->discards != NULL) {
        fputs(", discard=", source);
        python_write_discards(source, program->discards);
    }
    fputs(")", source);
    fclose(source);
    return text;
}

/* --- Running it --- */

/* In a session of its own, which ends with it. */
static enum outcome execute(const struct program *program)
{
    if (is_linux(program)) {
        const struct run_linux same = {.cluster = program->cluster,
                                       .file = program->file,
                                       .name = program->name,
                                       .place = program->place,
                                       .arguments = program->arguments,
                                       .argument_count = program->argument_count,
                                       .stays = !program->watched};
        return (enum outcome)run_linux_execute(&same);
    }
    char target[sizeof program->session + 8], feeding[sizeof program->session + 24];
    char *source = write_source(program);
    (void)snprintf(target, sizeof target, "/run/%s", program->session);
    (void)snprintf(feeding, sizeof feeding, "/run-%s/%s",
                   has_system(program) ? "as-command" : "with-input", program->session);
    if (source == NULL) {
        return outcome_fail(OUTCOME_FAILED, "run failed: no memory");
    }
    if (strlen(source) > COMMAND_SOURCE_BYTES_MAX) {
        free(source);
        return outcome_fail(OUTCOME_FAILED,
                            "run failed: its arguments are too long: the limit is %d KiB; pass the "
                            "data in a file, or on standard input",
                            COMMAND_SOURCE_BYTES_MAX >> 10);
    }
    struct exec_request request = {.cluster = program->cluster,
                                   .what = "run",
                                   .target = target,
                                   .greeting = "run 1",
                                   .source = source,
                                   .bytes = strlen(source),
                                   .session = program->round->session};
    enum outcome outcome = exec_send_with_input(&request, feeding);
    if (request.unknown) {
        outcome = outcome_fail(OUTCOME_FAILED,
                               "run failed: this world has an early MicroPython; use `put` and "
                               "`exec`; " MICROPYTHON_ADVICE);
    }
    free(source);
    return has_system(program) && request.status != 0 ? (enum outcome)request.status : outcome;
}

/* --- Once, or again and again --- */

/* Only then is the world asked, which takes a session. */
static bool may_deploy(const struct program *program)
{
    struct run_extent extent = {.filter = run_is_source, .seeks_application = true};
    if (!has_system(program) || !is_in_session(program)) {
        return false;
    }
    run_measure(&extent, program->directory);
    return !extent.seeks_application || run_may_be_application(program->file);
}

/* One for each command, so that `--watch` does not displace the other restore points. */
static enum outcome keep_undo(const struct program *program, bool *has_undo)
{
    char literal[8 * NAME_MAX + sizeof program->place] = "";
    if (*has_undo || !may_deploy(program)) {
        return OUTCOME_OK;
    }
    FILE *source = fmemopen(literal, sizeof literal, "w");
    if (source == NULL) {
        return outcome_fail(OUTCOME_FAILED, "run failed: no memory");
    }
    write_path(source, program);
    (void)fclose(source);
    return run_undo_prepare(program->cluster, literal, has_undo);
}

static enum outcome run_once(const struct program *program)
{
    bool has_undo = false;
    TRY(bring(program)); /* says it if the world knows no files */
    TRY(keep_undo(program, &has_undo));
    return execute(program);
}

static volatile sig_atomic_t interrupted;

static void on_interrupt(int number)
{
    (void)number;
    interrupted = 1;
}

/* Wait until a file changes or Ctrl-C. The program runs in `child`, 0 when it has ended. */
static bool watch(const struct program *program, uint64_t mark, pid_t *child, enum outcome *outcome)
{
    while (!interrupted || *child != 0) {
        if (*child != 0 && !child_runs(*child, 0)) {
            const int end = child_wait(*child);
            *outcome = end >= 0 ? (enum outcome)end : OUTCOME_FAILED;
            *child = 0;
            if (!interrupted) {
                progress("[the program has ended; it runs again when a file changes]");
            }
        }
        uint64_t now = mark_of(program);
        if (now != mark && !interrupted) {
            do { /* an editor may still be writing */
                mark = now;
                sleep_ms(WATCH_PAUSE_MS);
                now = mark_of(program);
            } while (now != mark);
            return true;
        }
        sleep_ms(WATCH_PAUSE_MS);
    }
    return false;
}

/* End the round: whatever of it still runs, in the child or in the world. */
static enum outcome end_round(const struct program *program, pid_t child)
{
    struct round *round = program->round;
    /* The world is about to say which session it is. */
    for (unsigned waited_ms = 0; !is_linux(program) && round->session[0] == 0 &&
                                 waited_ms < NAME_WAIT_MS && child_runs(child, 0);
         waited_ms += NAME_PAUSE_MS) {
        sleep_ms(NAME_PAUSE_MS);
    }
    if (child != 0 && is_linux(program)) {
        kill(child, SIGTERM); /* it passes that on, and ends with the program */
        (void)child_runs(child, NAME_WAIT_MS);
    }
    child_kill(child);
    const enum outcome outcome = round->session[0] != 0
                                     ? sessions_end_if_there(program->cluster, round->session)
                                     : OUTCOME_OK;
    round->session[0] = 0;
    return outcome;
}

static enum outcome run_and_watch(struct program *program)
{
    enum outcome outcome = OUTCOME_OK;
    struct sigaction action = {.sa_handler = on_interrupt};
    bool begun = false, has_undo = false;
    for (bool again = true; again;) {
        uint64_t mark = mark_of(program);
        outcome = bring(program);
        if (outcome > OUTCOME_FAILED || (outcome != OUTCOME_OK && !begun)) {
            return outcome;
        }
        TRY(keep_undo(program, &has_undo));
        begun = true;
        fflush(stdout);
        pid_t child = child_fork(&(struct child_setup){.death_signal = SIGTERM});
        if (child < 0) {
            return outcome_fail(OUTCOME_FAILED, "run failed: %s", strerror(errno));
        }
        if (child == 0) {
            outcome = execute(program);
            fflush(stdout);
            _exit((int)outcome);
        }
        program->discards = NULL;         /* a later loss is another one */
        sigaction(SIGINT, &action, NULL); /* the child hands Ctrl-C on to the program */
        again = watch(program, mark, &child, &outcome);
        if (again) {
            progress("[a file has changed: the program restarts]");
        }
        enum outcome end = end_round(program, child);
        if (end != OUTCOME_OK) {
            return end;
        }
    }
    return outcome;
}

/* --- The command --- */

/* The session is named after the file. */
static enum outcome find_program(struct program *program, const char *path)
{
    char given[PATH_MAX];
    struct stat facts;
    if (!cluster_resolve(program->cluster, path, given) || realpath(given, program->file) == NULL ||
        stat(program->file, &facts) != 0) {
        return outcome_fail(OUTCOME_FAILED, "`%s` cannot be run: %s", path, strerror(errno));
    }
    if (!S_ISREG(facts.st_mode)) {
        return outcome_fail(OUTCOME_FAILED, "`%s` cannot be run: it is not a regular file", path);
    }
    if (facts.st_size > (off_t)RUN_PROGRAM_MIB_MAX << 20) {
        return outcome_fail(OUTCOME_FAILED,
                            "`%s` cannot be run: `run` takes a program of at most %d GiB; copy a "
                            "larger one with `put`, and start it with `shell`",
                            path, RUN_PROGRAM_MIB_MAX >> 10);
    }
    const char *too_large = input_limit_check(program->cluster, (uint64_t)facts.st_size);
    if (too_large != NULL) {
        return outcome_fail(OUTCOME_FAILED, "`%s` cannot be run: %s", path, too_large);
    }
    text_copy(program->directory, sizeof program->directory, program->file);
    char *last = strrchr(program->directory, '/');
    *last = 0;
    program->name = strrchr(program->file, '/') + 1;
    size_t bytes = 0;
    for (const char *at = program->name;
         *at != 0 && strcasecmp(at, ".py") != 0 && bytes < SESSION_BYTES_MAX; at++) {
        program->session[bytes++] =
            isalnum((unsigned char)*at) || strchr("-_.", *at) != NULL ? *at : '_';
    }
    program->session[bytes] = 0;
    return OUTCOME_OK;
}

/* An application is identified by its directory, so a stored cluster's stay where they are. */
static const char *home_of(const struct program *program)
{
    const bool stays = program->cluster->python_first != 0 && !program->alone &&
                       run_linux_is_python(program->file);
    return stays || !has_system(program) ? "programs" : "srv/programs";
}

/* The directory in the world is named after the local one and its full path, so that two programs
 * do not collide. */
static void choose_place(struct program *program)
{
    uint64_t mark = 0xcbf29ce484222325;
    for (const char *at = program->directory; *at != 0; at++) {
        mark = run_mix(mark, (unsigned char)*at);
    }
    char name[64] = "";
    const char *directory = strrchr(program->directory, '/');
    size_t bytes = 0;
    for (const char *at = directory == NULL ? "" : directory + 1;
         *at != 0 && bytes + 1 < sizeof name; at++) {
        name[bytes++] = isalnum((unsigned char)*at) ? *at : '_';
    }
    (void)snprintf(program->place, sizeof program->place, "%s/%s-%04x", home_of(program), name,
                   (unsigned)(mark >> 48));
    if (*program->directory == 0) {
        text_copy(program->directory, sizeof program->directory, "/");
    }
}

static void choose_extent(struct program *program)
{
    struct run_extent extent = {.filter = run_comes_along};
    run_measure(&extent, program->directory);
    program->is_large = extent.files > RUN_FILES_MAX || extent.bytes > RUN_BYTES_MAX;
    if (program->is_large) {
        progress("the directory of %s has more than %d files or %d MiB: only %s along; for others "
                 "there is `put`",
                 program->name, RUN_FILES_MAX, RUN_BYTES_MAX >> 20,
                 is_in_session(program) ? "its Python files and packages come" : "that file comes");
    }
}

/* Python is the sessions', unless the system has one of another version: that has its packages. */
static enum outcome choose_runner(struct program *program)
{
    struct system_look look = {.python = PYTHON_UNTOLD};
    TRY(program->alone ? micropython_refuse(program->cluster, "run --alone") : OUTCOME_OK);
    enum outcome outcome = has_system(program) && run_linux_is_python(program->file)
                               ? system_ask(program->cluster, "run", &look)
                               : OUTCOME_OK;
    program->is_linux = has_system(program) && look.python != PYTHON_THERE;
    return outcome;
}

static enum outcome check_deployment_options(const struct program *program)
{
    if (program->is_trial && program->watched) {
        return outcome_fail(OUTCOME_USAGE, "--dry-run and --watch exclude each other");
    }
    const bool can_deploy = has_system(program) && is_in_session(program);
    return can_deploy || (!program->is_trial && program->discards == NULL)
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_USAGE,
                              "%s is only for deployments, and `%s` does not run in the world's "
                              "shared Python",
                              program->is_trial ? "--dry-run" : "--discard", program->name);
}

static struct program prepared;

enum outcome run_prepare(const struct cluster *cluster, const struct arguments *arguments)
{
    prepared = (struct program){
        .cluster = cluster, .arguments = arguments->rest, .argument_count = arguments->rest_count};
    TRY(find_program(&prepared, arguments_word(arguments, 1)));
    prepared.alone = arguments_has(arguments, &run_alone_option);
    TRY(choose_runner(&prepared));
    prepared.round = mmap(NULL, sizeof *prepared.round, PROT_READ | PROT_WRITE,
                          MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (prepared.round == MAP_FAILED) {
        return outcome_fail(OUTCOME_FAILED, "run failed: %s", strerror(errno));
    }
    prepared.watched = arguments_has(arguments, &run_watch_option);
    prepared.is_trial = arguments_has(arguments, &run_dry_option);
    prepared.discards =
        arguments_repeated(arguments, &discard_option, 0) != NULL ? arguments : NULL;
    TRY(check_deployment_options(&prepared));
    choose_place(&prepared);
    choose_extent(&prepared);
    return OUTCOME_OK;
}

enum outcome run_start(void)
{
    return prepared.watched ? run_and_watch(&prepared) : run_once(&prepared);
}

enum outcome run_try(const struct cluster *copy, const char *session)
{
    prepared.cluster = copy;
    TRY(bring(&prepared));
    char *source = write_source(&prepared);
    if (source == NULL) {
        return outcome_fail(OUTCOME_FAILED, "run failed: no memory");
    }
    struct exec_request request = {.cluster = copy,
                                   .what = "run",
                                   .target = session,
                                   .source = source,
                                   .bytes = strlen(source)};
    const enum outcome outcome = exec_send(&request);
    free(source);
    return outcome;
}
