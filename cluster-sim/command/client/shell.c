#include "cluster-sim/command/client/shell.h"

#include <errno.h>
#include <netinet/in.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>

#include "cluster-sim/command/base/deadline.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/client/exec_input.h"
#include "cluster-sim/command/client/sessions.h"
#include "cluster-sim/command/client/terminal.h"
#include "cluster-sim/command/compat/micropython.h"
#include "cluster-sim/command/nodes/status/status.h"
#include "objects/world/port/limits.h"

const struct command_option shell_session_option = {
    "--session", "NAME",
    .help =
        "run in this session, or attach to it if it exists; Ctrl-] detaches and leaves it running",
    .fallback = "no session"};

enum {
    LOOK_IDLE_MS = 5000, /* look after the cluster so often while nothing comes */
    LOOK_PAUSE_MS = 500,
    HEAD_BYTES_MAX = 256,
    LEAVE_KEY = 0x1d,       /* Ctrl-], while the world does not answer */
    SIGNALS_UNHEARD_MAX = 3 /* then this command ends */
};

static struct cluster_status status;

/* --- Signals ---------------------------------------------------------------------------------- */

static const int passed_on[] = {SIGINT, SIGQUIT, SIGTERM, SIGHUP, SIGUSR1, SIGUSR2};
enum { PASSED_ON = sizeof passed_on / sizeof passed_on[0] };

static volatile sig_atomic_t came[PASSED_ON], size_changed, interruption;
static struct sigaction handled_before[PASSED_ON];

static void on_signal(int number)
{
    for (unsigned at = 0; at < PASSED_ON; at++) {
        came[at] = came[at] || passed_on[at] == number;
    }
    size_changed = size_changed || number == SIGWINCH;
    if (number == SIGINT || number == SIGTERM || number == SIGHUP) {
        interruption = number;
    }
    if (number == SIGTERM) {
        deadline_after_signal(number, DEADLINE_CLIENT_S);
    }
}

int shell_interruption(void)
{
    return interruption;
}

static void take_signals(void)
{
    const struct sigaction action = {.sa_handler = on_signal};
    for (unsigned at = 0; at < PASSED_ON; at++) {
        (void)sigaction(passed_on[at], &action, &handled_before[at]);
    }
    (void)sigaction(SIGWINCH, &action, NULL);
}

static void return_signals(void)
{
    for (unsigned at = 0; at < PASSED_ON; at++) {
        (void)sigaction(passed_on[at], &handled_before[at], NULL);
    }
}

/* --- The run ---------------------------------------------------------------------------------- */

struct run {
    const struct shell_program *program;
    int descriptor;
    bool terminal;
    struct termios before;
    struct exec_input input;
    char head[HEAD_BYTES_MAX]; /* of a frame, as far as it has come */
    size_t head_bytes;
    char kind; /* of the frame whose bytes come */
    uint64_t left;
    char sentence[HEAD_BYTES_MAX]; /* why the world refused it, or a line that is no answer */
    size_t sentence_bytes;
    bool begun, over, world_waits;
    int result;
    uint64_t heard_ms, look_ms;
    unsigned signals_unheard;
    uint64_t probe_ms; /* when to call await_termination next; 0: no SIGTERM was passed on */
};

static bool window_size(struct winsize *size)
{
    return ioctl(STDIN_FILENO, TIOCGWINSZ, size) == 0 && size->ws_col != 0 && size->ws_row != 0;
}

/* Encode the request as strings, each with a one-character tag. `terminal`: its type, or NULL. The
 * caller frees the result. NULL: it is too long, or memory is short; reported. */
static char *write_request(const struct shell_program *program, const char *terminal, size_t *bytes)
{
    char *wish = NULL;
    FILE *texts = open_memstream(&wish, bytes);
    if (texts == NULL) {
        (void)outcome_fail(OUTCOME_FAILED, "there is no memory");
        return NULL;
    }
    for (int at = 0; at < program->count; at++) {
        fprintf(texts, "a%s%c", program->words[at], 0);
    }
    if (program->directory != NULL) {
        fprintf(texts, "d%s%c", program->directory, 0);
    }
    if (program->logs_in) {
        fprintf(texts, "l%c", 0);
    }
    if (program->stays) {
        fprintf(texts, "k%c", 0);
    }
    if (terminal != NULL) {
        struct winsize size = {.ws_col = 80, .ws_row = 24};
        (void)window_size(&size);
        fprintf(texts, "t%ux%u%ceTERM=%s%c", size.ws_col, size.ws_row, 0, terminal, 0);
    }
    if (fclose(texts) == 0 && *bytes <= PORT_REQUEST_BYTES_MAX) {
        return wish;
    }
    free(wish);
    (void)outcome_fail(OUTCOME_FAILED,
                       "%s failed: its arguments and environment are too long: the limit is "
                       "%u KiB; pass the data in a file, or on standard input",
                       program->what, PORT_REQUEST_BYTES_MAX >> 10);
    return NULL;
}

/* --- What the world says ---------------------------------------------------------------------- */

static void take_head(struct run *run)
{
    char kind = run->head[0];
    uint64_t number;
    bool late = run->head_bytes > 0 && run->head[run->head_bytes - 1] == COMMAND_LATE_MARK;
    run->head[run->head_bytes] = 0;
    run->head_bytes = 0;
    if (!run->begun) { /* until then a greeting for others may come */
        run->begun = strcmp(run->head, "p 1") == 0;
        text_copy(run->sentence, sizeof run->sentence, run->begun || late ? "" : run->head);
        return;
    }
    if (run->head[1] != ' ' || !parse_number(run->head + 2, 0, UINT32_MAX, &number)) {
        text_copy(run->sentence, sizeof run->sentence, "an invalid answer");
        run->over = true;
    } else if (kind == 'i') {
        exec_input_ask(&run->input, number);
    } else if (kind == 'x' || kind == 'k') {
        run->over = true;
        run->result = (int)number + (kind == 'k' ? 128 : 0);
    } else {
        run->kind = kind;
        run->left = number;
        run->over = kind == 'r' && number == 0;
    }
}

/* Output, errors, or a sentence. 0, or an errno value: it cannot be written. */
static int take_data(struct run *run, const char *data, size_t bytes)
{
    run->left -= bytes;
    if (run->kind == 'o' || run->kind == 'e') {
        int output = run->program->output != 0 ? run->program->output : STDOUT_FILENO;
        int errors = run->program->errors != 0 ? run->program->errors : STDERR_FILENO;
        return file_write_all(run->kind == 'o' ? output : errors, data, bytes);
    }
    size_t room = sizeof run->sentence - 1 - run->sentence_bytes;
    size_t part = run->kind != 'r' ? 0 : bytes < room ? bytes : room;
    memcpy(run->sentence + run->sentence_bytes, data, part);
    run->sentence_bytes += part;
    run->sentence[run->sentence_bytes] = 0;
    run->over = run->kind == 'r' && run->left == 0;
    return 0;
}

/* It ends as a program whose reader has gone. */
static void end_unread(struct run *run, int error)
{
    if (error != EPIPE && run->kind == 'o' && run->program->output == 0) {
        (void)outcome_fail(OUTCOME_FAILED, "standard output cannot be written: %s",
                           strerror(error));
    }
    run->over = true;
    run->result = error == EPIPE && run->program->is_viewer ? 0 : 128 + SIGPIPE;
}

static void take_bytes(struct run *run, const char *bytes, size_t count)
{
    for (size_t at = 0; at < count && !run->over;) {
        if (run->left > 0) {
            size_t part = count - at < run->left ? count - at : (size_t)run->left;
            const int error = take_data(run, bytes + at, part);
            if (error != 0) {
                end_unread(run, error);
            }
            at += part;
        } else if (bytes[at] == '\n' || run->head_bytes == sizeof run->head - 1) {
            at += bytes[at] == '\n';
            take_head(run);
        } else {
            run->head[run->head_bytes++] = bytes[at++];
        }
    }
}

/* False: the connection has ended. */
static bool hear(struct run *run)
{
    char bytes[16384];
    ssize_t got = read(run->descriptor, bytes, sizeof bytes);
    if (got < 0 && (errno == EAGAIN || errno == EINTR)) {
        return true;
    }
    if (got <= 0) {
        return false;
    }
    run->heard_ms = clock_ms();
    run->signals_unheard = 0;
    if (run->world_waits) {
        progress("%s[the world has resumed]%s", run->terminal ? "\r\n" : "",
                 run->terminal ? "\r" : "");
        run->world_waits = false;
    }
    take_bytes(run, bytes, (size_t)got);
    return true;
}

/* --- What this end says ----------------------------------------------------------------------- */

static bool say(struct run *run, const char *line)
{
    return descriptor_write(run->descriptor, line, strlen(line), &(sig_atomic_t){0}) == 0;
}

/* False: the connection has ended, or nobody there hears signals any more. */
static bool pass_signals_on(struct run *run)
{
    char line[32];
    for (unsigned at = 0; at < PASSED_ON; at++) {
        if (came[at] == 0) {
            continue;
        }
        came[at] = 0;
        (void)snprintf(line, sizeof line, "s %d\n", passed_on[at]);
        if (++run->signals_unheard > SIGNALS_UNHEARD_MAX || !say(run, line)) {
            return false;
        }
        if (passed_on[at] == SIGTERM && run->program->decides_on_sigterm) {
            run->probe_ms = clock_ms() + LOOK_PAUSE_MS;
        }
    }
    struct winsize size;
    if (size_changed && run->terminal && window_size(&size)) {
        size_changed = 0;
        (void)snprintf(line, sizeof line, "w %ux%u\n", size.ws_col, size.ws_row);
        return say(run, line);
    }
    return true;
}

/* While the world says nothing, one key still ends this command. True: it was typed. */
static bool wants_to_leave(const struct run *run)
{
    return run->world_waits && run->terminal &&
           memchr(run->input.bytes + run->input.from, LEAVE_KEY,
                  run->input.filled - run->input.from) != NULL;
}

static void look_after_cluster(struct run *run)
{
    uint64_t now_ms = clock_ms();
    if (now_ms < run->heard_ms + LOOK_IDLE_MS || now_ms < run->look_ms + LOOK_IDLE_MS) {
        return;
    }
    run->look_ms = now_ms;
    status_collect(run->program->cluster, &status);
    bool gone = status_stays_stopped(&status);
    if (gone) {
        run->over = true;
        run->result =
            status_require_world(run->program->cluster, &status, run->program->what) == OUTCOME_OK
                ? 0
                : SHELL_FAILED;
    } else if (!run->world_waits &&
               (status.state == CLUSTER_NO_QUORUM || status.state == CLUSTER_STOPPED)) {
        const char *keys = run->program->is_viewer ? "Ctrl-C" : "Ctrl-C, four times,";
        run->world_waits = true;
        progress("%s[%s: the world waits, and the program with it; %s ends this command]%s",
                 run->terminal ? "\r\n" : "", cluster_state_name(status.state),
                 run->terminal ? "Ctrl-]" : keys, run->terminal ? "\r" : "");
    }
}

/* A program may take its time over SIGTERM, but only while its world answers. */
static void await_termination(struct run *run)
{
    static const char question[] = "system 0\n";
    struct sockaddr_in peer = {0};
    char byte;
    if (getpeername(run->descriptor, (struct sockaddr *)&peer, &(socklen_t){sizeof peer}) != 0) {
        return;
    }
    const int probe = local_connect(ntohs(peer.sin_port));
    if (probe >= 0) {
        if (write(probe, question, sizeof question - 1) > 0 &&
            descriptor_wait(probe, POLLIN, clock_ms() + DEADLINE_CLIENT_S * 1000) &&
            read(probe, &byte, 1) == 1) {
            deadline_extend(DEADLINE_CLIENT_S);
        }
        close(probe);
    }
    run->probe_ms = clock_ms() + LOOK_PAUSE_MS;
}

/* --- Both ways -------------------------------------------------------------------------------- */

/* One round. False: the connection has ended. */
static bool carry(struct run *run)
{
    struct exec_input *input = &run->input;
    const struct shell_program *program = run->program;
    if ((program->no_input || program->is_viewer) && exec_input_is_wanted(input)) {
        input->requests = 0;
        return say(run, "i 0\n");
    }
    bool sends = exec_input_waits(input);
    if (!sends && !pass_signals_on(run)) {
        return false;
    }
    if (run->probe_ms != 0 && clock_ms() >= run->probe_ms) {
        await_termination(run);
    }
    struct pollfd waits[] = {
        {.fd = run->descriptor, .events = (short)(POLLIN | (sends ? POLLOUT : 0))},
        {.fd = !sends && exec_input_is_wanted(input) ? STDIN_FILENO : -1, .events = POLLIN},
        {.fd = program->is_viewer ? STDOUT_FILENO : -1}};
    int ready = poll(waits, 3, LOOK_PAUSE_MS);
    if (waits[2].revents != 0) {
        end_unread(run, EPIPE);
        return true;
    }
    if (ready > 0 && waits[1].revents != 0) {
        exec_input_read(input);
        if (wants_to_leave(run)) {
            return false;
        }
    }
    if (ready > 0 && (waits[0].revents & POLLOUT) != 0 &&
        !exec_input_send(input, run->descriptor)) {
        return false;
    }
    if (ready > 0 && (waits[0].revents & ~POLLOUT) != 0) {
        return hear(run);
    }
    look_after_cluster(run);
    return true;
}

static void begin_terminal(struct run *run)
{
    run->terminal = run->program->output == 0 && !run->program->no_terminal &&
                    !run->program->is_viewer && isatty(STDIN_FILENO) && isatty(STDOUT_FILENO) &&
                    tcgetattr(STDIN_FILENO, &run->before) == 0;
}

static void set_raw(const struct run *run)
{
    struct termios raw = run->before;
    if (run->terminal) {
        deadline_restore_terminal(&run->before);
        cfmakeraw(&raw);
        (void)tcsetattr(STDIN_FILENO, TCSADRAIN, &raw);
    }
}

static int tell_end(const struct run *run, bool connected)
{
    const struct cluster *cluster = run->program->cluster;
    if (run->sentence[0] != 0) {
        (void)outcome_fail(OUTCOME_FAILED, "%s failed: the world reported: %s", run->program->what,
                           run->sentence);
        return SHELL_FAILED;
    }
    if (!connected) {
        (void)outcome_fail(OUTCOME_FAILED,
                           "the connection to the world ended before the program did; look at: %s "
                           "status %s",
                           command_name(), cluster->shown);
        return SHELL_FAILED;
    }
    return run->result;
}

int shell_run(const struct shell_program *program)
{
    static struct run run;
    char first[48];
    size_t bytes = 0;
    run = (struct run){.program = program, .descriptor = -1, .heard_ms = clock_ms()};
    begin_terminal(&run);
    const char *kind = getenv("TERM") == NULL ? "xterm" : getenv("TERM");
    char *wish = write_request(program, run.terminal ? kind : NULL, &bytes);
    if (wish == NULL ||
        terminal_connect(program->cluster, program->what, 0, &run.descriptor) != OUTCOME_OK) {
        free(wish);
        return SHELL_FAILED;
    }
    (void)snprintf(first, sizeof first, "program %zu\n", bytes);
    if (!program->is_viewer) {
        take_signals();
    }
    bool connected =
        say(&run, first) && descriptor_write(run.descriptor, wish, bytes, &(sig_atomic_t){0}) == 0;
    free(wish);
    set_raw(&run);
    while (connected && !run.over) {
        connected = carry(&run);
    }
    if (run.terminal) {
        (void)tcsetattr(STDIN_FILENO, TCSADRAIN, &run.before);
        deadline_restore_terminal(NULL);
    }
    close(run.descriptor);
    if (!program->is_viewer) {
        return_signals();
    }
    return tell_end(&run, connected);
}

/* --- In a session ----------------------------------------------------------------------------- */

/* Its screen is drawn for any terminal that comes, so it has a kind of its own. Who names a program, or
 * cannot watch, wants no last screen of one that has ended. */
static int run_in_session(const struct shell_program *program, const char *session)
{
    const struct cluster *cluster = program->cluster;
    bool watches = isatty(STDIN_FILENO), begun = false;
    size_t bytes = 0;
    int exit_status = 0;
    if (terminal_check_session(&session) != OUTCOME_OK) {
        return OUTCOME_USAGE;
    }
    char *wish = write_request(program, "xterm-256color", &bytes);
    if (wish == NULL) {
        return SHELL_FAILED;
    }
    enum outcome outcome =
        sessions_begin(cluster, session, wish, bytes, !watches || !program->logs_in, &begun);
    free(wish);
    if (outcome == OUTCOME_OK && !begun && !program->logs_in && !watches) {
        outcome = outcome_fail(OUTCOME_FAILED,
                               "session %s is there already, so `%s` was not started; choose "
                               "another name, or first: %s session end %s %s",
                               session, program->words[0], command_name(), cluster->shown, session);
    } else if (outcome == OUTCOME_OK && !begun && !program->logs_in) {
        progress("session %s is there already, so `%s` was not started", session,
                 program->words[0]);
    }
    if (outcome == OUTCOME_OK && watches) {
        outcome = terminal_attach_program(cluster, session, &exit_status);
    } else if (outcome == OUTCOME_OK) {
        progress("session %s runs, and takes no input from here; from a terminal: %s shell %s "
                 "--session %s",
                 session, command_name(), cluster->shown, session);
    }
    return outcome == OUTCOME_OK ? exit_status : SHELL_FAILED;
}

/* --- The command ------------------------------------------------------------------------------ */

enum outcome shell_command(struct cluster *cluster, const struct arguments *arguments)
{
    static char *usual[] = {(char *)"/bin/sh", (char *)"-l"};
    bool given = arguments->rest_count > 0;
    const struct shell_program program = {.cluster = cluster,
                                          .what = "shell",
                                          .words = given ? arguments->rest : usual,
                                          .count = given ? arguments->rest_count : 2,
                                          .logs_in = !given,
                                          .decides_on_sigterm = true};
    if (micropython_refuse(cluster, "shell") != OUTCOME_OK) {
        return (enum outcome)SHELL_FAILED;
    }
    const char *session = arguments_option(arguments, &shell_session_option);
    return (enum outcome)(session == NULL ? shell_run(&program)
                                          : run_in_session(&program, session));
}
