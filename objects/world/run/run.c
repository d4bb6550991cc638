#include "objects/world/run/run.h"

#include <asm-generic/errno.h>
#include <asm/signal.h>
#include <stdlib.h>
#include <string.h>

#include "objects/core/gates.h"
#include "objects/core/state.h"
#include "objects/core/threads.h"
#include "objects/linux/files/file.h"
#include "objects/linux/files/pipes.h"
#include "objects/linux/terminals/terminal.h"
#include "objects/world/run/limits.h"
#include "objects/world/run/run_start.h"
#include "objects/world/services/utmp.h"

enum { EXITED = 8 }; /* bits, of a status */

struct run {
    const struct run_handler *handler;
    void *client;         /* NULL: it has gone */
    char *launch_request; /* until it has begun */
    size_t request_bytes;
    struct thread *thread;     /* that begins it */
    struct terminal *terminal; /* NULL: it has none */
    struct file *files[3];     /* of the program, until it has begun */
    struct file *ends[3]; /* the other ends: of its input, output, errors; NULL: closed, or none */
    int process;          /* 0: it has not begun, or has ended */
    int signal;           /* came before it began; 0: none */
    int status;           /* as from wait4(2) */
    bool used;
    bool stays;    /* without its client, too */
    bool over;     /* the client is to hear the status, when it has all output */
    uint64_t user; /* the real user id that its program began with */
    uint64_t reserved[3];
};

static struct run runs[PORT_RUNS_STATIC];
STATE_VARIABLE(struct run * [PORT_RUNS_MAX - PORT_RUNS_STATIC], added_runs); /* never freed */
static unsigned runs_used; /* no run stands behind so many */
static bool runs_are_due;

/* NULL: it was never allocated. */
static struct run *run_at(unsigned index)
{
    return index < PORT_RUNS_STATIC ? &runs[index] : STATE(added_runs)[index - PORT_RUNS_STATIC];
}

/* NULL: there are too many, or no memory. */
static struct run *take_free_run(void)
{
    for (unsigned index = 0; index < runs_used; index++) {
        if (!run_at(index)->used)
            return run_at(index);
    }
    if (runs_used == PORT_RUNS_MAX)
        return NULL;
    if (run_at(runs_used) == NULL)
        STATE(added_runs)[runs_used - PORT_RUNS_STATIC] = calloc(1, sizeof(struct run));
    return run_at(runs_used) == NULL ? NULL : run_at(runs_used++);
}

struct table_use table_use_runs(void)
{
    unsigned count = 0;
    for (unsigned index = 0; index < runs_used; index++)
        count += run_at(index)->used;
    return (struct table_use){count, PORT_RUNS_MAX};
}

unsigned runs_count_of(uint32_t user)
{
    unsigned count = 0;
    for (unsigned index = 0; index < runs_used; index++)
        count += run_at(index)->user == user;
    return count;
}

/* --- Ends ------------------------------------------------------------------------------------- */

static void close_end(struct run *run, unsigned which)
{
    struct file *end = run->ends[which];
    run->ends[which] = NULL;
    if (end != NULL)
        file_release(end);
}

static void forget(struct run *run)
{
    for (unsigned i = 0; i < 3; i++) {
        close_end(run, i);
        if (run->files[i] != NULL)
            file_release(run->files[i]);
    }
    if (run->terminal != NULL)
        terminal_leave(run->terminal);
    free(run->launch_request);
    *run = (struct run){.used = false};
    while (runs_used > 0 && !run_at(runs_used - 1)->used)
        runs_used--;
}

/* The process may outlive its client; nobody waits for it then. */
static void let_go(struct run *run)
{
    struct process *process = process_of(run->process);
    run->process = 0;
    if (process == NULL)
        return;
    if (run->terminal != NULL)
        utmp_log_out(process->id);
    process->watched = false;
    if (process->ended)
        process_reap(process, false);
}

/* --- The beginning ---------------------------------------------------------------------------- */

/* Each of its three files has its other end here, but for a terminal, and for errors that are output. */
static bool open_files(struct run *run)
{
    unsigned columns, rows;
    if (request_terminal(run->launch_request, run->request_bytes, &columns, &rows)) {
        run->terminal = terminal_new();
        if (run->terminal == NULL)
            return false;
        terminal_set_window(run->terminal, (uint16_t)rows, (uint16_t)columns);
        run->files[0] = terminal_file(run->terminal);
        return run->files[0] != NULL;
    }
    for (unsigned i = 0; i < (run->handler->merged ? 2 : 3); i++) {
        struct file *ends[2];
        if (!pipe_files(ends))
            return false;
        if (i == 0)
            pipe_zero_when_read(pipe_of(ends[0]));
        run->files[i] = ends[i > 0];
        run->ends[i] = ends[i == 0];
    }
    return true;
}

static void put_error(struct run *run, const char *line)
{
    if (run->terminal != NULL)
        (void)pipe_put(terminal_screen(run->terminal), line, strlen(line));
    else
        (void)pipe_put(pipe_of(run->ends[run->handler->merged ? 1 : 2]), line, strlen(line));
}

static void fail(struct run *run, const char *reason, int status)
{
    put_error(run, reason);
    run->over = true;
    run->status = status << EXITED;
}

/* In a thread, as loading a program may take memory of its space. It does not wait. */
static void run_thread(void *argument)
{
    struct run *run = argument;
    char reason[400];
    int status;
    run->thread = NULL;
    if (run->client == NULL && !run->stays) {
        forget(run);
        return;
    }
    struct process *process = run_start(run->launch_request, run->request_bytes, run->files, reason,
                                        sizeof reason, &status);
    memset(run->files, 0, sizeof run->files);
    free(run->launch_request);
    run->launch_request = NULL;
    if (process == NULL) {
        fail(run, reason, status);
        return;
    }
    if (reason[0] != 0)
        put_error(run, reason);
    run->process = process->id;
    run->user = process->cred.uids[REAL];
    if (run->terminal != NULL)
        terminal_set_session(run->terminal, process->sid);
    if (run->signal != 0)
        run_signal(run, run->signal);
}

GATE(160, run_thread);

struct run *run_begin(const struct run_handler *handler, void *client, char *launch_request,
                      size_t bytes)
{
    struct run *run = take_free_run();
    if (run == NULL) {
        free(launch_request);
        return NULL;
    }
    *run = (struct run){.used = true,
                        .handler = handler,
                        .client = client,
                        .launch_request = launch_request,
                        .request_bytes = bytes};
    runs_are_due = true;
    run->stays = request_has(launch_request, bytes, 'k');
    if (open_files(run))
        return run;
    forget(run);
    return NULL;
}

struct terminal *run_terminal(const struct run *run)
{
    return run->terminal;
}

int run_process(const struct run *run)
{
    return run->process;
}

/* --- From the client -------------------------------------------------------------------------- */

size_t run_room(const struct run *run)
{
    if (run->terminal != NULL)
        return terminal_room(run->terminal);
    return run->ends[0] == NULL ? 0 : pipe_room(pipe_of(run->ends[0]));
}

size_t run_type(struct run *run, const char *input, size_t bytes)
{
    size_t room = run_room(run);
    bytes = bytes < room ? bytes : room;
    if (run->terminal != NULL) {
        terminal_type(run->terminal, input, bytes);
        return bytes;
    }
    if (run->ends[0] == NULL)
        return bytes; /* nobody reads it any more */
    int64_t taken = pipe_put(pipe_of(run->ends[0]), input, bytes);
    return taken == -EPIPE ? bytes : taken < 0 ? 0 : (size_t)taken;
}

void run_widen_input(struct run *run)
{
    if (run->ends[0] == NULL)
        return;
    struct pipe *pipe = pipe_of(run->ends[0]);
    const size_t bytes = 2 * (size_t)pipe_control_bytes(run->ends[0], false, 0);
    if (bytes <= PORT_INPUT_PIPE_BYTES_MAX && pipe_reserve(pipe, bytes - pipe_bytes(pipe)))
        (void)pipe_control_bytes(run->ends[0], true, bytes);
}

void run_end_input(struct run *run)
{
    close_end(run, 0);
}

static void signal_group(struct run *run, int number, uint64_t sender)
{
    const struct process *first = process_of(run->process);
    if (run->process == 0)
        run->signal = number;
    for (struct process *process = processes_next(NULL); process != NULL && first != NULL;
         process = processes_next(process)) {
        const uint32_t *users = process->cred.uids;
        if (process->pgid == first->pgid &&
            (sender == 0 || sender == users[REAL] || sender == users[SAVED])) {
            signals_note_group(process, number);
            signal_send(process, NULL, number);
        }
    }
}

void run_signal(struct run *run, int number)
{
    signal_group(run, number, 0);
}

void run_signal_as_user(struct run *run, int number)
{
    signal_group(run, number, run->user);
}

void run_resize(struct run *run, unsigned columns, unsigned rows)
{
    if (run->terminal != NULL)
        terminal_set_window(run->terminal, (uint16_t)rows, (uint16_t)columns);
}

void run_leave(struct run *run)
{
    run->client = NULL;
    if (run->thread != NULL)
        return; /* that looks */
    if (run->stays && (run->process != 0 || run->launch_request != NULL)) {
        run_end_input(run);
        return;
    }
    if (run->terminal != NULL || !run->handler->as_sshd) {
        run_signal(run, SIGHUP);
        run_signal(run, SIGCONT);
    }
    let_go(run);
    forget(run);
}

/* --- To the client ---------------------------------------------------------------------------- */

/* Hand on what stands in the pipe. True: all of it. */
static bool hand_on(struct run *run, struct pipe *pipe, bool errors)
{
    char piece[PORT_PIECE_BYTES];
    int64_t bytes;
    while ((bytes = pipe_peek(pipe, piece, sizeof piece)) > 0) {
        size_t taken = run->client == NULL
                           ? (size_t)bytes
                           : run->handler->output(run->client, errors, piece, (size_t)bytes);
        if (taken > 0)
            (void)pipe_take(pipe, piece, taken);
        if (taken < (size_t)bytes)
            return false;
    }
    return bytes == 0 || run->terminal != NULL || !run->handler->as_sshd;
}

static void ask_for_input(struct run *run)
{
    if (run->terminal != NULL) {
        if (run_room(run) >= PORT_TYPED_BYTES)
            run->handler->ask(run->client, PORT_TYPED_BYTES);
    } else if (run->ends[0] != NULL && pipe_is_wanted(pipe_of(run->ends[0]))) {
        run->handler->ask(run->client, run_room(run));
    }
}

static void bring_on(struct run *run)
{
    const struct process *process = process_of(run->process);
    if (process != NULL && process->ended) {
        run->over = true;
        run->status = process->status;
        let_go(run);
    }
    bool all = run->terminal != NULL ? hand_on(run, terminal_screen(run->terminal), false) : true;
    for (unsigned i = 1; i < 3; i++)
        all = (run->ends[i] == NULL || hand_on(run, pipe_of(run->ends[i]), i == 2)) && all;
    bool is_through = run->over && all;
    if (!is_through && run->client != NULL && (!run->over || run->handler->as_sshd))
        ask_for_input(run);
    else if (is_through && (run->client == NULL || run->handler->ended(run->client, run->status)))
        forget(run);
}

void runs_poll(bool may_start)
{
    if (runs_are_due)
        runs_are_due = false;
    for (unsigned index = 0; index < runs_used; index++) {
        struct run *run = run_at(index);
        if (!run->used || run->thread != NULL || (run->launch_request != NULL && !may_start))
            continue;
        if (run->launch_request != NULL) /* no thread: many begin at once, and each is quick */
            run->thread = thread_create(THREAD_EXEC, gate_run_thread, run, NULL);
        else
            bring_on(run);
    }
}

void runs_note_due(void)
{
    runs_are_due = true;
}

bool runs_are_many(void)
{
    return runs_used > VIEWERS_MAX;
}

bool runs_poll_is_due(void)
{
    return runs_are_due;
}
