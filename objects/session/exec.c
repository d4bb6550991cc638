/* States of an exec: free -> receiving source -> waiting for a thread -> running -> finished ->
 * free. The client owns it: on disconnect, the program's threads lose their exec. */
#include "objects/session/exec.h"

#include <string.h>

#include "objects/core/abi_calls.h"
#include "objects/core/gates.h"
#include "objects/core/language.h"
#include "objects/core/limits.h"
#include "objects/core/threads.h"
#include "objects/session/places.h"
#include "objects/session/session.h"

struct exec {
    struct place place;
    const struct exec_handler *handler; /* NULL: free */
    void *client;
    struct session *session; /* NULL: it is over */
    struct thread *thread;   /* NULL: the source is not whole, or it is over */
    char *source;            /* the language's memory; NULL: it has it back */
    size_t source_bytes, source_filled;
    size_t output_bytes;                  /* gathered */
    size_t input_from, input_bytes;       /* taken from the client, and not by the program */
    enum exec_stream stream;              /* of the output */
    int status;                           /* it ended so */
    bool returned;                        /* the last of the input was a carriage return */
    bool doubted;                         /* the client may have gone */
    bool left;                            /* it has gone before the program took the source */
    char own[SESSION_NAME_BYTES_MAX + 1]; /* what its own session is to be called; empty: none */
    char output[EXEC_OUTPUT_BYTES];
    char input[EXEC_INPUT_BYTES];
};

/* Each connection may have one, and some have just been left. */
static struct exec execs[VIEWERS_MAX + THREADS_EXEC_MAX];
static bool work_waits;

#define EXECS_END (execs + sizeof execs / sizeof execs[0])

static void free_exec(struct exec *exec)
{
    place_leave(&exec->place);
    if (exec->source != NULL)
        session_language(NULL)->free_source(exec->source);
    memset(exec, 0, offsetof(struct exec, output));
}

/* What the program prints from now on is its session's. */
static void detach(struct exec *exec)
{
    for (struct thread *thread = threads_next(NULL); thread != NULL;
         thread = threads_next(thread)) {
        if (thread->exec == exec)
            thread->exec = NULL;
    }
    threads_wake_all(exec);
}

/* --- Output ----------------------------------------------------------------------------------- */

/* Hand on what was gathered; false: the client does not take it now. */
static bool flush(struct exec *exec)
{
    if (exec->output_bytes == 0)
        return true;
    if (!exec->handler->write(exec->client, exec->stream, exec->output, exec->output_bytes))
        return false;
    exec->output_bytes = 0;
    return true;
}

/* Does the running thread have this exec still, or has the client gone? */
static bool is_there(const struct exec *exec)
{
    return thread_current()->exec == exec;
}

/* False: the running code may not wait for it, and what it prints beyond the buffer is lost. */
static bool flush_waiting(struct exec *exec)
{
    while (is_there(exec) && !flush(exec)) {
        if (!session_language(exec->session)->may_wait())
            return false;
        (void)thread_park(exec, ABI_NEVER);
    }
    return true;
}

void exec_write(struct exec *exec, enum exec_stream stream, const char *text, size_t bytes)
{
    if (exec_is_shown(exec))
        session_print(exec->session, text, bytes);
    while (bytes > 0 && is_there(exec)) {
        size_t room = EXEC_OUTPUT_BYTES - exec->output_bytes;
        if (room == 0 || (exec->stream != stream && exec->output_bytes > 0)) {
            if (!flush_waiting(exec))
                return;
            continue;
        }
        size_t part = bytes < room ? bytes : room;
        memcpy(exec->output + exec->output_bytes, text, part);
        exec->stream = stream;
        exec->output_bytes += part;
        text += part;
        bytes -= part;
        work_waits = true;
    }
}

size_t exec_room(struct exec *exec, enum exec_stream stream)
{
    bool needs_flush = exec->output_bytes == EXEC_OUTPUT_BYTES || exec->stream != stream;
    return needs_flush && !flush(exec) ? 0 : EXEC_OUTPUT_BYTES - exec->output_bytes;
}

bool exec_is_shown(const struct exec *exec)
{
    return exec->own[0] != 0 || exec->doubted;
}

bool exec_offer_last(struct exec *exec, const char *text, size_t bytes)
{
    if (!flush(exec) || bytes > EXEC_OUTPUT_BYTES)
        return false;
    memcpy(exec->output, text, bytes);
    exec->stream = EXEC_ERRORS;
    exec->output_bytes = bytes;
    return true;
}

struct exec *exec_of_threads(void)
{
    struct exec *exec = thread_current()->exec;
    return exec != NULL && exec->own[0] != 0 ? exec : NULL;
}

/* --- Input ------------------------------------------------------------------------------------ */

bool exec_has_input(const struct exec *exec)
{
    return exec->handler->read != NULL;
}

/* False: there is no input now. */
static bool fill_input(struct exec *exec, bool *ended)
{
    *ended = exec->handler->read == NULL;
    if (exec->input_bytes == 0 && !*ended) {
        exec->input_from = 0;
        exec->input_bytes =
            exec->handler->read(exec->client, exec->input, sizeof exec->input, ended);
    }
    if (exec->input_bytes == 0 && !*ended && exec->handler->ask != NULL) {
        (void)flush(exec); /* a question comes before its answer */
        exec->handler->ask(exec->client);
    }
    return exec->input_bytes > 0;
}

/* A carriage return ends a line, alone or with a newline behind it; that may come later. Returns how
 * much of the text is left. */
static size_t even_line_ends(struct exec *exec, char *text, size_t bytes)
{
    size_t left = 0;
    for (size_t i = 0; i < bytes; i++) {
        bool rest = exec->returned && text[i] == '\n';
        exec->returned = text[i] == '\r';
        if (exec->returned)
            text[i] = '\n';
        if (!rest)
            text[left++] = text[i];
    }
    return left;
}

size_t exec_take_input(struct exec *exec, char *input, size_t bytes, bool text, bool *ended)
{
    size_t taken = 0;
    while (taken == 0 && bytes > 0 && fill_input(exec, ended)) {
        size_t part = bytes < exec->input_bytes ? bytes : exec->input_bytes;
        memcpy(input, exec->input + exec->input_from, part);
        exec->input_from += part;
        exec->input_bytes -= part;
        taken = text ? even_line_ends(exec, input, part) : part;
    }
    return taken;
}

bool exec_input_waits(struct exec *exec)
{
    bool ended;
    return fill_input(exec, &ended) || ended;
}

void exec_arrived(struct exec *exec)
{
    place_heard(&exec->place);
    threads_wake_all(exec);
    threads_wake_all(&threads_any_event);
}

/* --- The program ------------------------------------------------------------------------------ */

/* The program of the running thread has ended. False: without its client. */
static bool end(int status)
{
    struct exec *exec = thread_current()->exec;
    if (exec == NULL)
        return false;
    (void)flush_waiting(exec);
    if (!is_there(exec))
        return false;
    detach(exec);
    place_leave(&exec->place);
    exec->thread = NULL;
    exec->session = NULL;
    exec->status = status;
    work_waits = true;
    return true;
}

/* Run the program in the running thread. False: it has ended without its client. */
static bool run(struct exec *exec)
{
    struct session *session = thread_current()->session;
    if (thread_current()->running) /* new code has begun the thread again */
        return end(session_language(session)->run(session, NULL, 0));
    char *source = exec->source;
    exec->source = NULL;
    size_t bytes = exec->source_bytes;
    if (exec->left) {
        detach(exec);
        free_exec(exec);
    }
    return end(session_language(session)->run(session, source, bytes));
}

static void run_beside(void *exec)
{
    (void)run(exec);
}

GATE(025, run_beside);

static void run_own(void *exec)
{
    struct thread *thread = thread_current();
    thread->sent = true;
    bool seen = run(exec);
    thread->sent = false;
    if (seen)
        session_end(thread->session); /* returns if other threads still run */
}

GATE(026, run_own);

/* --- The source ------------------------------------------------------------------------------- */

static struct exec *open_in(struct session *session, size_t bytes,
                            const struct exec_handler *handler, void *client, const char **refusal)
{
    *refusal = "the source is too long";
    if (bytes > EXEC_SOURCE_BYTES_MAX)
        return NULL;
    *refusal = "too many programs come at once";
    struct exec *exec = execs;
    while (exec->handler != NULL) {
        if (++exec == EXECS_END)
            return NULL;
    }
    *refusal = "MemoryError: no memory for the source";
    char *source = session_language(NULL)->new_source(bytes + 1);
    if (source == NULL)
        return NULL;
    exec->session = session;
    exec->handler = handler;
    exec->client = client;
    exec->source = source;
    exec->source_bytes = bytes;
    return exec;
}

struct exec *exec_open(struct session *session, size_t bytes, const struct exec_handler *handler,
                       void *client, const char **refusal)
{
    *refusal = "this session runs a Linux program, and no Python: name another one";
    return session_language(session)->run == NULL
               ? NULL
               : open_in(session, bytes, handler, client, refusal);
}

struct exec *exec_open_own(struct word name, size_t bytes, const struct exec_handler *handler,
                           void *client, const char **refusal)
{
    *refusal = session_name_rule;
    if (!session_name_is_valid(name.text, name.bytes))
        return NULL;
    struct session *waiting = session_find_or_create("main", 4, refusal);
    struct exec *exec = waiting == NULL ? NULL : open_in(waiting, bytes, handler, client, refusal);
    if (exec != NULL)
        memcpy(exec->own, name.text, name.bytes);
    return exec;
}

static void refuse(struct exec *exec, const char *reason)
{
    const struct exec_handler *handler = exec->handler;
    void *client = exec->client;
    free_exec(exec);
    handler->refused(client, reason);
}

size_t exec_missing(const struct exec *exec)
{
    return exec->source_bytes - exec->source_filled;
}

/* --- Places ----------------------------------------------------------------------------------- */

static struct exec *exec_of(struct place *place)
{
    return (struct exec *)(void *)place; /* its first member */
}

static bool begin(struct place *place, struct thread *thread)
{
    struct exec *exec = exec_of(place);
    if (thread == NULL)
        return false;
    place->thread = exec->thread = thread;
    place->event = exec;
    thread->exec = exec;
    return true;
}

static bool begin_beside(struct place *place)
{
    struct exec *exec = exec_of(place);
    return threads_left(THREAD_EXEC) > THREADS_FILES_KEPT &&
           begin(place, thread_create(THREAD_EXEC, gate_run_beside, exec, exec->session));
}

static bool begin_own(struct place *place)
{
    struct exec *exec = exec_of(place);
    const char *refusal;
    struct session *session = session_create_for(exec->own, gate_run_own, exec, &refusal);
    if (session == NULL)
        return false;
    exec->session = session;
    exec->handler->named(exec->client, session_name(session));
    return begin(place, session_thread(session));
}

static void refuse_beside(struct place *place)
{
    refuse(exec_of(place), "too many programs run at once; `eidolon session list DIR` shows where, "
                           "`eidolon session end DIR NAME` ends what a session runs");
}

static void refuse_own(struct place *place)
{
    refuse(exec_of(place), session_bound_rule);
}

static void give_way(struct place *place)
{
    struct exec *exec = exec_of(place);
    (void)flush(exec);
    detach(exec);
    refuse(exec,
           "another program needs the place of this one, which waited longest for its client: "
           "to send input, or to take output");
}

KEPT(050)
static const struct place_user beside = {THREAD_EXEC, begin_beside, refuse_beside, give_way};
KEPT(051)
static const struct place_user own_session = {THREAD_SESSION, begin_own, refuse_own, give_way};

void exec_feed(struct exec *exec, const char *source, size_t bytes)
{
    memcpy(exec->source + exec->source_filled, source, bytes);
    exec->source_filled += bytes;
    if (exec_missing(exec) == 0)
        place_seek(&exec->place, exec->own[0] == 0 ? &beside : &own_session);
}

void exec_interrupt(struct exec *exec)
{
    if (exec->thread != NULL)
        session_interrupt_thread(exec->thread);
}

void exec_ready(struct exec *exec)
{
    place_heard(&exec->place);
    threads_wake_all(exec);
    work_waits = true;
}

void exec_doubt(struct exec *exec)
{
    exec->doubted = true;
}

void exec_leave(struct exec *exec)
{
    exec->left = true;
    if (exec->thread != NULL && exec->source != NULL)
        return; /* the program frees it when it takes the source */
    detach(exec);
    free_exec(exec);
}

/* --- All of them ------------------------------------------------------------------------------ */

struct exec *execs_next(const struct session *session, const struct exec *previous)
{
    struct exec *exec = previous == NULL ? execs : execs + (previous - execs) + 1;
    while (exec < EXECS_END && exec->session != session)
        exec++;
    return exec < EXECS_END ? exec : NULL;
}

void execs_end(struct session *session)
{
    for (struct exec *exec = execs_next(session, NULL); exec != NULL;
         exec = execs_next(session, exec))
        refuse(exec, "the session ended");
}

bool execs_poll_is_due(void)
{
    return work_waits;
}

void execs_poll(void)
{
    if (!work_waits)
        return;
    work_waits = false;
    for (struct exec *exec = execs; exec < EXECS_END; exec++) {
        if (exec->handler == NULL || exec->left || !flush(exec) || exec->session != NULL)
            continue;
        if (exec->handler->ended(exec->client, exec->status))
            free_exec(exec);
    }
}
