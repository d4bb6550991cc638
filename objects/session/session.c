#include "objects/session/session.h"

#include <stdalign.h>
#include <stdio.h>
#include <string.h>

#include "objects/core/console.h"
#include "objects/core/gates.h"
#include "objects/core/language.h"
#include "objects/core/limits.h"
#include "objects/core/threads.h"
#include "objects/session/exec.h"
#include "objects/session/failures.h"
#include "objects/session/input.h"
#include "objects/session/notices.h"
#include "objects/session/screen.h"
#include "objects/session/viewers.h"

#define WRITE_PIECE_BYTES 1024u

struct session {
    alignas(16) unsigned char language_state[LANGUAGE_SESSION_BYTES];
    bool used; /* from here on forgotten with the session */
    bool busy; /* runs a line or a program: not waiting at the prompt */
    bool over; /* the program that it was made for has ended */
    char name[SESSION_NAME_BYTES_MAX + 1];
    const struct language *language;
    struct thread *thread;       /* the foreground */
    void (*run)(void *argument); /* what it was made for; NULL: to talk */
    void *argument;
    struct screen screen;
};

static struct session sessions[SESSIONS_MAX];
static const struct language *language; /* of those that are made for whoever asks */
static volatile bool collection_is_due; /* unused: the state's form has it */
static const char last_words[] =
    "(session ended)\r\n"; /* cluster-sim/command/client/terminal.c knows it */

/* --- Which there are -------------------------------------------------------------------------- */

void sessions_init(const struct language *spoken)
{
    const char *refusal;
    language = spoken;
    (void)session_find_or_create("main", 4, &refusal); /* else when it is asked for */
}

const char session_name_rule[] =
    "a session's name is letters, digits, '_', '-' and '.', at most 32";

const char session_bound_rule[] = "no session can be added until one ends (`eidolon session list "
                                  "DIR` shows them, `eidolon session "
                                  "end DIR NAME` ends one): the world has as many as it may have";

const char session_missing[] =
    "there is no session of this name; `eidolon shell DIR --session NAME` begins one, and `eidolon "
    "shell DIR` opens a shell";

bool session_name_is_valid(const char *name, size_t bytes)
{
    if (bytes == 0 || bytes > SESSION_NAME_BYTES_MAX)
        return false;
    for (size_t i = 0; i < bytes; i++) {
        char c = name[i];
        bool letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
        if (!letter && c != '_' && c != '-' && c != '.')
            return false;
    }
    return true;
}

struct session *session_find(const char *name, size_t bytes)
{
    struct session *session = sessions_next(NULL);
    while (session != NULL &&
           (strlen(session->name) != bytes || memcmp(session->name, name, bytes) != 0))
        session = sessions_next(session);
    return session;
}

struct session *sessions_next(const struct session *previous)
{
    unsigned i = previous == NULL ? 0 : session_number(previous) + 1;
    for (; i < SESSIONS_MAX; i++) {
        if (sessions[i].used)
            return &sessions[i];
    }
    return NULL;
}

const char *session_name(const struct session *session)
{
    return session->name;
}

unsigned session_number(const struct session *session)
{
    return (unsigned)(session - sessions);
}

const struct language *session_language(const struct session *session)
{
    return session != NULL && session->used ? session->language : language;
}

void *session_language_state(struct session *session)
{
    return session->language_state;
}

/* --- Their ends ------------------------------------------------------------------------------- */

unsigned session_count_threads(const struct session *session)
{
    unsigned count = 0;
    for (const struct thread *thread = threads_next(NULL); thread != NULL;
         thread = threads_next(thread))
        count += thread->session == session && thread != session->thread;
    return count;
}

unsigned session_count_viewers(const struct session *session)
{
    unsigned count = 0;
    for (const struct viewer *viewer = viewers_next(session, NULL); viewer != NULL;
         viewer = viewers_next(session, viewer))
        count++;
    return count;
}

struct thread *session_thread(const struct session *session)
{
    return session->thread;
}

/* What is left to do when nothing of the session runs any more: nothing here waits. */
static void forget(struct session *session)
{
    session_write(session, last_words, sizeof last_words - 1);
    viewers_end(session);
    execs_end(session);
    session->language->forget(session);
    failures_forget(session);
    notices_forget(session);
    screen_forget(&session->screen);
    memset(&session->used, 0, sizeof *session - offsetof(struct session, used));
    collection_is_due = false;
}

void session_end(struct session *session)
{
    CHECK(session->thread == thread_current());
    /* This may wait, and an exec may begin meanwhile. */
    viewers_make_room(session, sizeof last_words - 1);
    if (session_count_threads(session) > 0)
        return;
    forget(session);
    thread_exit();
}

/* Does nothing of it run, and its prompt wait for input? */
static bool is_at_rest(const struct session *session)
{
    const struct thread *thread = session->thread;
    return !session->busy && thread->state == THREAD_PARKED &&
           thread->awaited == session_input_event(session) && session_count_threads(session) == 0;
}

bool session_is_unused(struct session *session)
{
    return is_at_rest(session) && session_count_viewers(session) == 0 &&
           execs_next(session, NULL) == NULL &&
           (session->over || !session->language->has_names(session));
}

static bool may_give_way(struct session *session)
{
    return strcmp(session->name, "main") != 0 && session_is_unused(session);
}

static void end_at_rest(struct session *session)
{
    struct thread *thread = session->thread;
    forget(session);
    thread_discard(thread);
}

static struct session *session_of(uint32_t thread)
{
    struct session *session = sessions_next(NULL);
    while (session != NULL && session->thread->number != thread)
        session = sessions_next(session);
    return session;
}

bool session_press_to_end(uint32_t number)
{
    struct session *session = session_of(number);
    if (session != NULL)
        viewers_make_room(session, sizeof last_words - 1); /* may wait: nothing below does */
    session = session_of(number);
    if (session == NULL)
        return false;
    if (session->language->stop != NULL && session->language->stop(session))
        return true;
    if (is_at_rest(session)) {
        end_at_rest(session);
        return false;
    }
    for (struct thread *thread = threads_next(NULL); thread != NULL;
         thread = threads_next(thread)) {
        if (thread->session != session)
            continue;
        thread->ending = thread->running;
        if (thread != session->thread || session->busy)
            session_interrupt_thread(thread);
    }
    return true;
}

/* --- New ones --------------------------------------------------------------------------------- */

static void converse(void *argument)
{
    struct session *session = argument;
    if (session->run != NULL && !session->over) {
        session_set_busy(session, true);
        session->run(session->argument);
        session->over = true;
    }
    session->language->converse(session);
}

GATE(024, converse);

/* A place for a new session; NULL: there is none. */
static struct session *find_place(void)
{
    struct session *leaving = NULL;
    for (struct session *session = sessions; session < sessions + SESSIONS_MAX; session++) {
        if (!session->used)
            return session;
        if (may_give_way(session) &&
            (leaving == NULL || session->thread->since_ns < leaving->thread->since_ns))
            leaving = session;
    }
    if (leaving != NULL)
        end_at_rest(leaving);
    return leaving;
}

static struct session *create(const struct language *spoken, const char *name, size_t bytes,
                              void (*run)(void *argument), void *argument, const char **refusal)
{
    *refusal = session_bound_rule;
    struct session *session = find_place();
    if (session == NULL)
        return NULL;
    session->thread = thread_create(THREAD_SESSION, gate_converse, session, session);
    if (session->thread == NULL)
        return NULL;
    memcpy(session->name, name, bytes);
    session->language = spoken;
    session->run = run;
    session->argument = argument;
    session->used = true;
    screen_begin(&session->screen, SESSION_COLUMNS, SESSION_ROWS);
    return session;
}

struct session *session_find_or_create(const char *name, size_t bytes, const char **refusal)
{
    *refusal = session_name_rule;
    if (!session_name_is_valid(name, bytes))
        return NULL;
    struct session *session = session_find(name, bytes);
    *refusal = session_missing;
    return session != NULL || language == NULL ? session
                                               : create(language, name, bytes, NULL, NULL, refusal);
}

struct session *session_create_in(const struct language *spoken, const char *name, size_t bytes,
                                  const char **refusal)
{
    return create(spoken, name, bytes, NULL, NULL, refusal);
}

struct session *session_create_for(const char *name, void (*run)(void *argument), void *argument,
                                   const char **refusal)
{
    char chosen[SESSION_NAME_BYTES_MAX + 1];
    struct session *session;
    (void)snprintf(chosen, sizeof chosen, "%s", name);
    for (unsigned number = 2; (session = session_find(chosen, strlen(chosen))) != NULL; number++) {
        if (session->over && may_give_way(session)) {
            end_at_rest(session);
            break;
        }
        (void)snprintf(chosen, sizeof chosen, "%.*s-%u", SESSION_NAME_BYTES_MAX - 3, name, number);
    }
    return create(language, chosen, strlen(chosen), run, argument, refusal);
}

/* --- The screen ------------------------------------------------------------------------------- */

void session_write(struct session *session, const char *text, size_t bytes)
{
    while (bytes > 0) {
        size_t part = bytes < WRITE_PIECE_BYTES ? bytes : WRITE_PIECE_BYTES;
        viewers_make_room(session, part);
        screen_write(&session->screen, text, part);
        text += part;
        bytes -= part;
    }
    viewers_note_output();
}

void session_write_typed(struct session *session, struct viewer *from, const char *line,
                         size_t bytes)
{
    session->busy = true; /* the line runs from now on, also while this waits */
    viewers_make_room(session, bytes + 2);
    viewer_skip(from, session->screen.end, session->screen.end + bytes + 2);
    session_write(session, line, bytes);
    session_write(session, "\r\n", 2);
}

void session_print(struct session *session, const char *text, size_t bytes)
{
    while (bytes > 0) {
        const char *end = memchr(text, '\n', bytes);
        size_t part = end == NULL ? bytes : (size_t)(end - text);
        session_write(session, text, part);
        if (end == NULL)
            return;
        session_write(session, "\r\n", 2);
        text += part + 1;
        bytes -= part + 1;
    }
}

struct screen *session_screen(struct session *session)
{
    return &session->screen;
}

void session_size(const struct session *session, unsigned *columns, unsigned *rows)
{
    *columns = session->screen.columns;
    *rows = session->screen.rows;
}

void session_set_size(struct session *session, unsigned columns, unsigned rows)
{
    if (session->screen.columns == columns && session->screen.rows == rows)
        return;
    screen_resize(&session->screen, columns, rows);
    if (session->language->resized != NULL)
        session->language->resized(session);
    threads_wake_all(&threads_any_event);
}

/* --- The program ------------------------------------------------------------------------------ */

bool session_is_busy(const struct session *session)
{
    return session->busy;
}

void session_set_busy(struct session *session, bool busy)
{
    session->busy = busy;
    if (busy) {
        viewers_look_for_interrupts(session);
    } else {
        thread_set_runs(session->thread, NULL, 0);
        viewers_line_ended(session);
    }
}

const void *session_input_event(const struct session *session)
{
    return &session->busy;
}

void session_input_arrived(struct session *session)
{
    threads_wake_all(session_input_event(session));
    threads_wake_all(&threads_any_event);
}

bool session_interrupt(struct session *session)
{
    if (!session->busy)
        return false;
    session_interrupt_thread(session->thread);
    return true;
}

void session_interrupt_thread(struct thread *thread)
{
    session_language(thread->session)->interrupt(thread);
}
