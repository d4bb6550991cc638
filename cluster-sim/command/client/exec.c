#include "cluster-sim/command/client/exec.h"

#include <ctype.h>
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/client/exec_input.h"
#include "cluster-sim/command/client/terminal.h"
#include "cluster-sim/command/nodes/status/status.h"
#include "cluster-sim/command/state/files.h"

const struct command_option session_option = {"--session", "NAME", .help = "the session",
                                              .fallback = "main"};
static const struct command_option timeout_option = {
    "--timeout", "S",
    .help = "seconds to wait; after that the exit code is 5, and the code keeps running",
    .fallback = "no limit"};

enum {
    INTERRUPT_BYTE = 0x03, /* Ctrl-C, in the world's protocol */
    LOOK_IDLE_MS = 5000,   /* look after the cluster so often while nothing comes */
    LOOK_PAUSE_MS = 500,   /* the longest wait for bytes before anything else is looked at */
};

static struct cluster_status status;
static volatile sig_atomic_t interrupted;

static void on_interrupt(int signal_number)
{
    (void)signal_number;
    interrupted = 1;
}

/* --- The answer --- */

/* It is taken byte by byte: a head line, then as many bytes of output as it says. */
struct answer {
    struct exec_request *request;
    struct exec_input input; /* for the program */
    FILE *output;
    char head[256];
    size_t head_bytes;
    uint64_t output_left; /* of a piece */
    uint64_t output_most; /* of one that may come */
    char strange[256];    /* the first line that is no answer; empty: none */
    bool is_errors;       /* the piece is of standard error */
    bool begun;
    bool over;
    bool raised;
    bool broken;
};

/* The first line of a world that knows the target, or the refusal of one that does not: `r` in
 * the first worlds of Linux programs. */
static bool take_greeting(struct answer *answer)
{
    struct exec_request *request = answer->request;
    if (request->greeting == NULL || answer->begun) {
        return false;
    }
    request->unknown = (answer->head[0] == 'o' || answer->head[0] == 'r') && answer->head[1] == ' ';
    answer->over = answer->raised = request->unknown;
    return request->unknown || strcmp(answer->head, request->greeting) == 0;
}

static bool take_session(const struct answer *answer)
{
    static const char session[] = "session ";
    char *name = answer->request->session;
    if (name == NULL || strncmp(answer->head, session, sizeof session - 1) != 0) {
        return false;
    }
    text_copy(name, COMMAND_SESSION_NAME_BYTES_MAX + 1, answer->head + sizeof session - 1);
    return true;
}

static bool take_end(struct answer *answer)
{
    uint64_t ended = 0;
    answer->over =
        strncmp(answer->head, "x ", 2) == 0 && parse_number(answer->head + 2, 0, 255, &ended);
    answer->raised = ended != 0;
    answer->request->status = (int)ended;
    return answer->over;
}

static bool take_output(struct answer *answer)
{
    answer->is_errors = answer->head[0] == 'e' && answer->begun && answer->request->feeds;
    if ((answer->head[0] != 'o' && !answer->is_errors) || answer->head[1] != ' ' ||
        !parse_number(answer->head + 2, 0, answer->output_most, &answer->output_left)) {
        return false;
    }
    answer->output_most -= answer->request->output == NULL ? 0 : answer->output_left;
    return true;
}

/* The program reads. */
static bool take_ask(struct answer *answer)
{
    uint64_t most;
    if (!answer->request->feeds || answer->head[0] != 'i' || answer->head[1] != ' ' ||
        !parse_number(answer->head + 2, 1, UINT32_MAX, &most)) {
        return false;
    }
    exec_input_ask(&answer->input, most);
    return true;
}

static void take_head(struct answer *answer)
{
    bool marked =
        answer->head_bytes > 0 && answer->head[answer->head_bytes - 1] == COMMAND_LATE_MARK;
    answer->head[answer->head_bytes] = 0;
    answer->head_bytes = 0;
    if (marked && !answer->begun) {
        answer->strange[0] = 0; /* the request came late: a session had the word until now */
    } else if (answer->strange[0] == 0) {
        if (take_greeting(answer) || take_end(answer) || take_output(answer) ||
            (answer->begun && (take_session(answer) || take_ask(answer)))) {
            answer->begun = true;
        } else {
            text_copy(answer->strange, sizeof answer->strange,
                      answer->head[0] == 0 ? " " : answer->head);
            answer->broken = answer->begun;
        }
    }
}

static void take_answer(struct answer *answer, const char *bytes, size_t count)
{
    for (size_t at = 0; at < count && !answer->over && !answer->broken;) {
        if (answer->output_left > 0) {
            size_t part =
                count - at < answer->output_left ? count - at : (size_t)answer->output_left;
            if (answer->is_errors) {
                (void)fflush(answer->output); /* both may be one terminal */
            }
            fwrite(bytes + at, 1, part, answer->is_errors ? stderr : answer->output);
            answer->output_left -= part;
            at += part;
        } else if (bytes[at] == '\n') {
            take_head(answer);
            at++;
        } else if (answer->head_bytes + 1 < sizeof answer->head) {
            answer->head[answer->head_bytes++] = bytes[at++];
        } else {
            take_head(answer); /* too long for one */
        }
    }
}

/* The first Ctrl-C interrupts the source; its exception then ends the answer. A second one ends this
 * command. */
static void pass_on_interrupt(const struct answer *answer, int descriptor)
{
    static const char interrupt = INTERRUPT_BYTE;
    struct sigaction action = {.sa_handler = SIG_DFL};
    if (interrupted) {
        sigaction(SIGINT, &action, NULL);
    }
    if (interrupted && !exec_input_waits(&answer->input)) {
        interrupted = 0;
        if (write(descriptor, &interrupt, 1) != 1) {
            progress("the interrupt could not be sent; Ctrl-C again ends this command");
        }
    }
}

/* Hand on what has come. False: nobody takes it any more. */
static bool put_out(const struct answer *answer)
{
    return fflush(answer->output) == 0 && !ferror(answer->output);
}

static enum outcome fail_output(const char *source)
{
    return outcome_fail(OUTCOME_FAILED, "standard output cannot be written: %s; the source %s",
                        strerror(errno), source);
}

static enum outcome fail_ended(const struct cluster *cluster)
{
    return outcome_fail(OUTCOME_FAILED,
                        "the connection to the world ended before the source did; look at: %s "
                        "status %s",
                        command_name(), cluster->shown);
}

/* Take what has come. Not OK: said. */
static enum outcome take_bytes(struct answer *answer, int descriptor)
{
    char bytes[16384];
    ssize_t got = read(descriptor, bytes, sizeof bytes);
    if (got > 0) {
        take_answer(answer, bytes, (size_t)got);
    } else if (got == 0 && answer->strange[0] != 0) {
        answer->broken = true;
    } else if (got == 0 || (errno != EAGAIN && errno != EINTR)) {
        return fail_ended(answer->request->cluster);
    }
    return OUTCOME_OK;
}

/* Wait for something to take from the world, or from standard input for the program. Not OK: said. */
static enum outcome take_next(struct answer *answer, int descriptor, int wait_ms, uint64_t *look_ms)
{
    const struct cluster *cluster = answer->request->cluster;
    struct exec_input *input = &answer->input;
    bool sends = exec_input_waits(input);
    struct pollfd waits[] = {
        {.fd = descriptor, .events = (short)(POLLIN | (sends ? POLLOUT : 0))},
        {.fd = !sends && exec_input_is_wanted(input) ? STDIN_FILENO : -1, .events = POLLIN}};
    int ready = poll(waits, 2, wait_ms);
    if (ready > 0 && waits[1].revents != 0) {
        exec_input_read(input);
    }
    if (ready > 0 && (waits[0].revents & POLLOUT) != 0 && !exec_input_send(input, descriptor)) {
        return fail_ended(cluster);
    }
    if (ready > 0 && (waits[0].revents & ~POLLOUT) != 0) {
        *look_ms = clock_ms();
        return take_bytes(answer, descriptor);
    }
    if (clock_ms() >= *look_ms + LOOK_IDLE_MS) {
        status_collect(cluster, &status);
        if (status_stays_stopped(&status)) {
            return status_require_world(cluster, &status, answer->request->what);
        }
        *look_ms = clock_ms();
    }
    return OUTCOME_OK;
}

static enum outcome read_answer(struct exec_request *request, int descriptor, uint64_t deadline_ms)
{
    static struct answer answer;
    answer =
        (struct answer){.request = request,
                        .output = request->output == NULL ? stdout : request->output,
                        .output_most = request->output == NULL          ? UINT32_MAX
                                       : request->output_bytes_max != 0 ? request->output_bytes_max
                                                                        : COMMAND_ANSWER_BYTES_MAX};
    uint64_t look_ms = clock_ms();
    while (!answer.over && !answer.broken) {
        uint64_t now_ms = clock_ms();
        if (!put_out(&answer)) {
            return fail_output("keeps running in its session");
        }
        if (deadline_ms != 0 && now_ms >= deadline_ms) {
            return outcome_fail(
                OUTCOME_TIMED_OUT,
                "the source did not end in time; it keeps running in its session; to end it, find "
                "it with eidolon.threads(), then call eidolon.interrupt(thread)");
        }
        pass_on_interrupt(&answer, descriptor);
        bool soon = deadline_ms != 0 && deadline_ms - now_ms < LOOK_PAUSE_MS;
        enum outcome outcome = take_next(
            &answer, descriptor, soon ? (int)(deadline_ms - now_ms) : LOOK_PAUSE_MS, &look_ms);
        if (outcome != OUTCOME_OK) {
            return outcome;
        }
    }
    if (answer.broken) {
        return outcome_fail(OUTCOME_FAILED, "%s failed: the world reported: %s", request->what,
                            answer.strange);
    }
    if (!put_out(&answer)) {
        return fail_output("has ended");
    }
    return answer.raised ? OUTCOME_FAILED : OUTCOME_OK;
}

/* --- The request --- */

enum outcome exec_send(struct exec_request *request)
{
    int descriptor = -1;
    uint64_t deadline_ms =
        request->timeout_s == 0 ? 0 : clock_ms() + (uint64_t)request->timeout_s * 1000;
    TRY(terminal_connect(request->cluster, request->what, deadline_ms, &descriptor));
    if (deadline_ms != 0 && clock_ms() >= deadline_ms) {
        close(descriptor);
        return outcome_fail(OUTCOME_TIMED_OUT,
                            "the world was not reached in time; nothing was run");
    }
    char line[96];
    int length = snprintf(line, sizeof line, "exec %s %zu\n", request->target, request->bytes);
    struct sigaction action = {.sa_handler = on_interrupt};
    sigaction(SIGINT, &action, NULL);
    int error = descriptor_write(descriptor, line, (size_t)length, &interrupted);
    if (error == 0) {
        error = descriptor_write(descriptor, request->source, request->bytes, &interrupted);
    }
    enum outcome outcome =
        error == 0 ? read_answer(request, descriptor, deadline_ms)
                   : outcome_fail(OUTCOME_FAILED, "the connection to the world ended: %s",
                                  strerror(error));
    close(descriptor);
    return outcome;
}

static enum outcome read_source(const char **source, size_t *bytes)
{
    static char text[COMMAND_SOURCE_BYTES_MAX + 1];
    if (strcmp(*source, "-") != 0) {
        *bytes = strlen(*source);
    } else {
        *bytes = fread(text, 1, sizeof text, stdin);
        *source = text;
        if (ferror(stdin)) {
            return outcome_fail(OUTCOME_FAILED, "standard input cannot be read: %s",
                                strerror(errno));
        }
    }
    if (*bytes > COMMAND_SOURCE_BYTES_MAX) {
        return outcome_fail(OUTCOME_USAGE, "the source is longer than %d bytes",
                            COMMAND_SOURCE_BYTES_MAX);
    }
    return OUTCOME_OK;
}

enum outcome exec_send_with_input(struct exec_request *request, const char *target)
{
    struct exec_request feeding = *request;
    feeding.target = target;
    feeding.greeting = "input 1";
    feeding.feeds = true;
    enum outcome outcome = exec_send(&feeding);
    request->status = feeding.status;
    return feeding.unknown ? exec_send(request) : outcome;
}

void exec_hint_shell(const char *directory, const char *source)
{
    char program[NAME_MAX], word[PATH_MAX];
    (void)snprintf(program, sizeof program, "%.*s", (int)strcspn(source, " "), source);
    if (isatty(STDERR_FILENO) && strpbrk(source, "\n([") == NULL && strstr(source, " = ") == NULL &&
        program[0] != 0 && (program[0] == '/' || file_in_path(program))) {
        text_shell_word(word, sizeof word, directory);
        progress("this session runs Python; for a Linux command, use: %s shell %s -- %s ...",
                 command_name(), word, program);
    }
}

/* If the source is `-`, it is standard input, and the program has none. */
static enum outcome exec_source(struct cluster *cluster, const struct arguments *arguments)
{
    const char *source = arguments_word(arguments, 1);
    struct exec_request request = {.cluster = cluster,
                                   .what = "exec",
                                   .target = arguments_option(arguments, &session_option),
                                   .source = source,
                                   .timeout_s = arguments_number(arguments, &timeout_option, 0)};
    TRY(terminal_check_session(&request.target));
    TRY(read_source(&request.source, &request.bytes));
    char target[COMMAND_SESSION_NAME_BYTES_MAX + 16];
    (void)snprintf(target, sizeof target, "/with-input/%s", request.target);
    enum outcome outcome =
        strcmp(source, "-") == 0 ? exec_send(&request) : exec_send_with_input(&request, target);
    char path[PATH_MAX], word[PATH_MAX];
    if (outcome == OUTCOME_FAILED && source[strcspn(source, "\n()=")] == 0 &&
        cluster_resolve(cluster, source, path) && access(path, R_OK) == 0) {
        text_shell_word(word, sizeof word, source);
        progress("%s is a file here; to run it: %s run %s %s", word, command_name(), cluster->shown,
                 word);
    }
    if (outcome == OUTCOME_FAILED && isalpha((unsigned char)*source) &&
        strpbrk(source, " \n()[=/") == NULL && access(COMPOSE_LOCK_FILE, F_OK) == 0) {
        progress("`exec` runs Python; for a Compose service, use: %s compose %s exec %s PROGRAM",
                 command_name(), cluster->shown, source);
    } else if (outcome == OUTCOME_FAILED) {
        exec_hint_shell(arguments_word(arguments, 0), source);
    }
    return outcome;
}

enum outcome exec_ask(struct exec_request *request, char **answer, size_t *bytes)
{
    *answer = NULL;
    request->output = open_memstream(answer, bytes);
    if (request->output == NULL) {
        return outcome_fail(OUTCOME_FAILED, "no memory for the world's answer");
    }
    enum outcome outcome = exec_send(request);
    fclose(request->output);
    request->output = NULL;
    return outcome;
}

const struct command cmd_exec = {
    .name = "exec",
    .form = "DIR [OPTIONS] SOURCE",
    .summary = "run Python code in a session",
    .details = "SOURCE is the code, or - for standard input. The value of an expression is "
               "printed. The exit code is 1 if the code raises an exception.",
    .options = {&session_option, &timeout_option},
    .example = "exec demo 'print(6 * 7)'",
    .deadline = &timeout_option,
    .needs = NEEDS_PYTHON,
    .with = exec_source,
};
