/* runs_poll forwards output. The session's thread delivers keys and handles timeouts. Its state is
 * all in the session, so a live update can restart it. */
#include "objects/world/run/sessions.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "objects/core/abi_calls.h"
#include "objects/core/gates.h"
#include "objects/core/language.h"
#include "objects/core/threads.h"
#include "objects/linux/process/task.h"
#include "objects/linux/signals/numbers.h"
#include "objects/linux/terminals/terminal.h"
#include "objects/session/input.h"
#include "objects/session/session.h"
#include "objects/session/viewers.h"
#include "objects/world/run/limits.h"
#include "objects/world/run/run.h"
#include "objects/world/run/run_start.h"

#define NS_PER_MS 1000000ull
#define LAST_WORDS_BYTES 64u /* of ours and the library's, behind the program's own */

struct program {
    struct run *run;   /* NULL: it has ended */
    uint64_t stall_ns; /* until when viewers that take nothing are waited for; 0: none is */
    uint64_t kill_ns;  /* when what has not heeded SIGHUP is killed; 0: nothing is */
    int groups[2];     /* that got it */
    int status;        /* as a shell's $? */
    bool is_stopped;   /* somebody ends the session */
    uint64_t reserved[8];
};

static_assert(sizeof(struct program) <= LANGUAGE_SESSION_BYTES, "it fits into its session");

static struct program *program_of(struct session *session)
{
    return session_language_state(session);
}

/* --- Keys in, output out ---------------------------------------------------------------------- */

/* Those that find no room stay with their viewers; behind the program's end nobody wants them. */
static void type_keys(struct session *session)
{
    struct run *run = program_of(session)->run;
    char keys[1024];
    size_t bytes;
    do {
        size_t room = run == NULL ? sizeof keys : run_room(run);
        bytes = session_take_keys(session, keys, room < sizeof keys ? room : sizeof keys);
        if (run != NULL && bytes > 0)
            (void)run_type(run, keys, bytes);
    } while (bytes > 0);
}

static void ask(void *session, size_t bytes_max)
{
    (void)bytes_max;
    type_keys(session);
}

/* How much can be said now: at least `least`, or nothing. */
static size_t find_room(struct session *session, size_t least)
{
    struct program *program = program_of(session);
    bool stalled = program->stall_ns != 0;
    size_t room = viewers_find_room(session, least, &program->stall_ns);
    if (room == 0 && !stalled)
        thread_wake(session_thread(session));
    return room;
}

static size_t output(void *session, bool errors, const char *text, size_t bytes)
{
    (void)errors;
    if (find_room(session, bytes) == 0)
        return 0;
    session_write(session, text, bytes);
    return bytes;
}

static bool ended(void *session, int status)
{
    struct program *program = program_of(session);
    char line[THREAD_RUNS_BYTES_MAX + 1];
    if (find_room(session, LAST_WORDS_BYTES) == 0)
        return false;
    program->run = NULL;
    program->status = (status & 127) != 0 ? 128 + (status & 127) : status >> 8 & 255;
    if (program->status != 0) /* cluster-sim/command/client/terminal.c knows it */
        session_write(session, line,
                      (size_t)snprintf(line, sizeof line, "(exit status %d) ", program->status));
    int bytes = snprintf(line, sizeof line, "nothing: it ended with status %d", program->status);
    thread_set_runs(session_thread(session), line, (size_t)bytes);
    thread_wake(session_thread(session));
    return true;
}

KEPT(153)
static const struct run_handler handler = {
    .merged = true, .output = output, .ended = ended, .ask = ask};

static void resized(struct session *session)
{
    unsigned columns, rows;
    session_size(session, &columns, &rows);
    if (program_of(session)->run != NULL)
        run_resize(program_of(session)->run, columns, rows);
}

/* --- What runs -------------------------------------------------------------------------------- */

static int group_in_front(const struct run *run)
{
    int group = 0;
    (void)terminal_of_session(run_process(run), &group);
    return group;
}

/* The first process that is left of a group; NULL: none is. */
static const struct process *first_of(int group)
{
    const struct process *first = NULL;
    for (const struct process *process = processes_next(NULL); process != NULL;
         process = processes_next(process)) {
        if (process->pgid == group && !process->ended &&
            (first == NULL || process->start_ns < first->start_ns))
            first = process;
    }
    return first;
}

static void look(struct session *session)
{
    const struct program *program = program_of(session);
    struct thread *thread = session_thread(session);
    const struct process *front =
        program->run == NULL ? NULL : first_of(group_in_front(program->run));
    if (front == NULL)
        return;
    char words[THREAD_RUNS_BYTES_MAX + 1];
    uint64_t all = front->arguments[1] - front->arguments[0];
    int64_t got = process_copy(front, front->arguments[0], words,
                               all < sizeof words ? all : sizeof words, false);
    size_t bytes = got < 0 ? 0 : (size_t)got;
    while (bytes > 0 && words[bytes - 1] == 0)
        bytes--;
    for (char *zero; (zero = memchr(words, 0, bytes)) != NULL;)
        *zero = ' ';
    /* A login shell, and only that, has a dash before its name. */
    bool is_at_prompt = front->id == run_process(program->run) && bytes > 0 && words[0] == '-';
    thread_set_runs(thread, words, is_at_prompt ? 0 : bytes);
    thread->since_ns -= abi_clock() - front->start_ns;
}

/* --- The end ---------------------------------------------------------------------------------- */

static void signal_groups(const struct program *program, int number)
{
    for (struct process *process = processes_next(NULL); process != NULL;
         process = processes_next(process)) {
        if (process->pgid == program->groups[0] || process->pgid == program->groups[1]) {
            signals_note_group(process, number);
            signal_send(process, NULL, number);
        }
    }
}

static void look_after_hang_up(struct program *program)
{
    bool are_gone = first_of(program->groups[0]) == NULL && first_of(program->groups[1]) == NULL;
    if (program->kill_ns == 0 || (!are_gone && abi_clock() < program->kill_ns))
        return;
    signal_groups(program, SIGKILL);
    program->kill_ns = 0;
}

static bool stop(struct session *session)
{
    struct program *program = program_of(session);
    if (program->run != NULL && run_process(program->run) != 0 && !program->is_stopped) {
        program->is_stopped = true;
        program->groups[0] = run_process(program->run);
        program->groups[1] = group_in_front(program->run);
        program->kill_ns = abi_clock() + LOGIN_HANG_UP_MS * NS_PER_MS;
        signal_groups(program, SIGHUP);
        signal_groups(program, SIGCONT);
        thread_wake(session_thread(session));
    }
    return program->run != NULL || program->kill_ns != 0;
}

/* Returns while viewers have not seen all. */
static void end_when_seen(struct session *session)
{
    struct program *program = program_of(session);
    if (program->stall_ns == 0)
        program->stall_ns = abi_clock() + VIEWER_STALL_MS * NS_PER_MS;
    if (viewers_have_all(session) || abi_clock() >= program->stall_ns)
        session_end(session);
    (void)thread_park(session_screen(session), program->stall_ns);
}

static void forget(struct session *session)
{
    struct program *program = program_of(session);
    if (program->run != NULL)
        run_leave(program->run);
    *program = (struct program){.run = NULL};
}

/* --- The language ----------------------------------------------------------------------------- */

static void converse(struct session *session)
{
    struct program *program = program_of(session);
    for (;;) {
        if (threads_rest)
            thread_rest(NULL, REST_PROGRAM);
        type_keys(session);
        look_after_hang_up(program);
        bool is_over = program->run == NULL && program->kill_ns == 0;
        if (is_over && (program->is_stopped || session_count_viewers(session) > 0)) {
            end_when_seen(session);
            continue;
        }
        /* Behind a stall that is over runs_poll comes before anything else. */
        uint64_t due_ns = program->stall_ns > abi_clock() ? program->stall_ns : ABI_NEVER;
        if (program->kill_ns != 0)
            (void)thread_park(processes_events(),
                              due_ns < program->kill_ns ? due_ns : program->kill_ns);
        else
            (void)thread_park(session_input_event(session), due_ns);
    }
}

static bool may_wait(void)
{
    return false;
}

static bool has_names(struct session *session)
{
    return program_of(session)->run != NULL;
}

KEPT(154)
static const struct language language = {.converse = converse,
                                         .may_wait = may_wait,
                                         .has_names = has_names,
                                         .forget = forget,
                                         .resized = resized,
                                         .look = look,
                                         .stop = stop};

const char *sessions_begin_program(const char *name, size_t name_bytes, char *launch_request,
                                   size_t bytes)
{
    unsigned columns, rows;
    const char *refusal = "a session's program needs a terminal";
    struct session *session = request_terminal(launch_request, bytes, &columns, &rows)
                                  ? session_create_in(&language, name, name_bytes, &refusal)
                                  : NULL;
    if (session == NULL) {
        free(launch_request);
        return refusal;
    }
    struct program *program = program_of(session);
    session_set_size(session, columns, rows);
    program->run = run_begin(&handler, session, launch_request, bytes);
    program->is_stopped = program->run == NULL; /* it ends when its thread first runs */
    return program->run == NULL ? RUN_NO_PLACE : NULL;
}

int sessions_program_process(struct session *session)
{
    const struct run *run =
        session_language(session) == &language ? program_of(session)->run : NULL;
    return run == NULL ? 0 : run_process(run);
}

bool sessions_program_is_over(struct session *session)
{
    return session_language(session) == &language && program_of(session)->run == NULL;
}
