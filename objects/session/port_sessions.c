/* Session management over plain TCP: the server side of `eidolon session`.
 *
 * The first line is `exec /sessions/list 0`, `exec /sessions/show/NAME 0` or
 * `exec /sessions/end/NAME 0`. The reply is `sessions 1`, then frames as in answer.h. They carry
 * these lines, each followed by BYTES of text and a newline:
 *
 *   session NAME VIEWERS THREADS SINCE BYTES     what it runs; empty at the prompt
 *   thread NUMBER SINCE BYTES                    what a background thread runs
 *   failure THREAD SINCE BYTES                   the thread's last exception
 *   output BYTES                                 recent output, verbatim
 *
 * SINCE is in seconds since 1970. `list` returns each `session` record, with one line of the last
 * failure; `show` returns all records of one session.
 *
 * The service needs no thread, so it works when all are in use. */
#include <stdio.h>
#include <string.h>

#include "objects/core/abi_calls.h"
#include "objects/core/language.h"
#include "objects/core/limits.h"
#include "objects/core/threads.h"
#include "objects/session/answer.h"
#include "objects/session/failures.h"
#include "objects/session/port.h"
#include "objects/session/screen.h"
#include "objects/session/session.h"

#define NS_PER_S 1000000000ull
#define NS_PER_MS 1000000ull
#define HEAD_BYTES_MAX 128
#define WORD "/sessions/"

struct request {
    uint32_t ending; /* the session whose foreground has this number */
    uint64_t deadline_ns;
};

/* --- Replies ---------------------------------------------------------------------------------- */

/* An answer, gathered: TCP takes only so many pieces. All of it fits what a connection takes at first
 * (port.c); if the network has no memory for it, the client sees that the end is missing. */
struct reporting {
    struct connection *connection;
    size_t bytes;
    char text[ANSWER_OUTPUT_BYTES_MAX];
};

static void flush(struct reporting *reporting)
{
    if (reporting->bytes > 0 &&
        !answer_output(reporting->connection, reporting->text, reporting->bytes))
        connection_close(reporting->connection);
    reporting->bytes = 0;
}

static void add(struct reporting *reporting, const char *text, size_t bytes)
{
    while (bytes > 0) {
        size_t room = sizeof reporting->text - reporting->bytes, part = bytes < room ? bytes : room;
        memcpy(reporting->text + reporting->bytes, text, part);
        reporting->bytes += part;
        text += part;
        bytes -= part;
        if (reporting->bytes == sizeof reporting->text)
            flush(reporting);
    }
}

static void report(struct reporting *reporting, const char *head, const char *text, size_t bytes)
{
    char line[HEAD_BYTES_MAX];
    add(reporting, line, (size_t)snprintf(line, sizeof line, "%s %u\n", head, (unsigned)bytes));
    add(reporting, text, bytes);
    add(reporting, "\n", 1);
}

static void end_reporting(struct reporting *reporting)
{
    flush(reporting);
    (void)answer_end(reporting->connection, 0);
}

/* A program beside the prompt counts as the session's while the prompt waits. */
static const struct thread *busiest(const struct session *session)
{
    const struct thread *own = session_thread(session);
    for (const struct thread *thread = threads_next(NULL); thread != NULL && own->runs[0] == 0;
         thread = threads_next(thread)) {
        if (thread->session == session && thread->kind == THREAD_EXEC && thread->runs[0] != 0)
            return thread;
    }
    return own;
}

static void report_session(struct reporting *reporting, struct session *session)
{
    char head[HEAD_BYTES_MAX];
    if (session_language(session)->look != NULL)
        session_language(session)->look(session);
    const struct thread *thread = busiest(session);
    (void)snprintf(head, sizeof head, "session %s %u %u %lu", session_name(session),
                   session_count_viewers(session), session_count_threads(session),
                   (unsigned long)(thread->since_ns / NS_PER_S));
    report(reporting, head, thread->runs, strlen(thread->runs));
}

static void report_threads(struct reporting *reporting, const struct session *session)
{
    char head[HEAD_BYTES_MAX];
    for (const struct thread *thread = threads_next(NULL); thread != NULL;
         thread = threads_next(thread)) {
        if (thread->session != session || thread == session_thread(session))
            continue;
        (void)snprintf(head, sizeof head, "thread %u %lu", (unsigned)thread->number,
                       (unsigned long)(thread->since_ns / NS_PER_S));
        report(reporting, head, thread->runs, strlen(thread->runs));
    }
}

static void report_failure(struct reporting *reporting, const struct failure *failure,
                           const char *text, size_t bytes)
{
    char head[HEAD_BYTES_MAX];
    (void)snprintf(head, sizeof head, "failure %u %lu", (unsigned)failure->thread,
                   (unsigned long)(failure->at_ns / NS_PER_S));
    report(reporting, head, text, bytes);
}

static void report_output(struct reporting *reporting, struct session *session)
{
    const struct screen *screen = session_screen(session);
    uint64_t position = screen_replay(screen, UINT32_MAX);
    char line[HEAD_BYTES_MAX];
    const char *piece;
    add(reporting, line,
        (size_t)snprintf(line, sizeof line, "output %u\n", (unsigned)(screen->end - position)));
    while (position < screen->end) {
        size_t bytes = screen_piece(screen, position, &piece);
        add(reporting, piece, bytes);
        position += bytes;
    }
    add(reporting, "\n", 1);
}

/* --- Requests --------------------------------------------------------------------------------- */

/* The line that names the exception: the first one behind those of the traceback. */
static const char *naming_line(const struct failure *failure, size_t *bytes)
{
    static const char place[] = "  File ";
    const char *line = failure->text, *end = failure->text + failure->bytes, *naming = line;
    while (line < end) {
        const char *next = memchr(line, '\n', (size_t)(end - line));
        next = next == NULL ? end : next + 1;
        bool is_place =
            (size_t)(next - line) >= sizeof place && memcmp(line, place, sizeof place - 1) == 0;
        bool is_source = line == naming && line[0] == ' ' && next < end; /* or marks below it */
        if (is_place || is_source)
            naming = next;
        line = next;
    }
    const char *naming_end = memchr(naming, '\n', (size_t)(end - naming));
    *bytes = (size_t)((naming_end == NULL ? end : naming_end) - naming);
    *bytes = *bytes < FAILURE_LINE_BYTES_MAX ? *bytes : FAILURE_LINE_BYTES_MAX;
    return naming;
}

static void list(struct connection *connection)
{
    struct reporting reporting = {.connection = connection};
    for (struct session *session = sessions_next(NULL); session != NULL;
         session = sessions_next(session)) {
        const struct failure *last = NULL, *failure = NULL;
        while ((failure = failures_next(session, failure)) != NULL)
            last = failure;
        report_session(&reporting, session);
        if (last != NULL) {
            size_t bytes;
            const char *line = naming_line(last, &bytes);
            report_failure(&reporting, last, line, bytes);
        }
    }
    end_reporting(&reporting);
}

static void show(struct connection *connection, struct session *session)
{
    struct reporting reporting = {.connection = connection};
    const struct failure *failure = NULL;
    report_session(&reporting, session);
    report_threads(&reporting, session);
    while ((failure = failures_next(session, failure)) != NULL)
        report_failure(&reporting, failure, failure->text, failure->bytes);
    report_output(&reporting, session);
    end_reporting(&reporting);
}

/* Called again and again, SESSION_END_STEP_MS apart. */
static void go_on_ending(struct connection *connection)
{
    const struct request *request = connection_state(connection);
    if (!session_press_to_end(request->ending))
        (void)answer_end(connection, 0);
    else if (abi_clock() >= request->deadline_ns)
        connection_refuse(connection, "the session does not end: what it runs does not let itself "
                                      "be interrupted");
    else
        connection_expect(connection, SESSION_END_STEP_MS);
}

static void end(struct connection *connection, struct session *session)
{
    struct request *request = connection_state(connection);
    request->ending = session_thread(session)->number;
    request->deadline_ns = abi_clock() + SESSION_END_MS * NS_PER_MS;
    go_on_ending(connection);
}

/* --- The service ------------------------------------------------------------------------------ */

static bool matches(struct words words)
{
    struct word what, zero;
    return words_take(&words, &what) && word_skip(&what, WORD) && words_take(&words, &zero) &&
           word_is(zero, "0") && words_end(&words);
}

static void begin(struct connection *connection, struct words words)
{
    static const struct {
        const char *verb;
        void (*serve)(struct connection *connection, struct session *session);
    } verbs[] = {{"show/", show}, {"end/", end}};
    struct word what;
    (void)words_take(&words, &what);
    (void)word_skip(&what, WORD);
    (void)connection_write_whole(connection, "sessions 1\n", 11);
    if (word_is(what, "list")) {
        list(connection);
        return;
    }
    for (size_t i = 0; i < sizeof verbs / sizeof verbs[0]; i++) {
        if (!word_skip(&what, verbs[i].verb))
            continue;
        struct session *session = session_find(what.text, what.bytes);
        if (session == NULL)
            connection_refuse(connection, "there is no such session");
        else
            verbs[i].serve(connection, session);
        return;
    }
    connection_refuse(connection, "this world does not know what is asked of its sessions");
}

/* Nothing is asked behind the first line. */
static void arrived(struct connection *connection)
{
    char byte;
    while (connection_peek(connection, 0, &byte, 1) > 0)
        connection_take(connection, 1);
    if (connection_peer_closed(connection))
        connection_close(connection);
}

static void writable(struct connection *connection)
{
    (void)connection;
}

static void gone(struct connection *connection)
{
    (void)connection;
}

extern const struct port_service port_sessions;

const struct port_service port_sessions = {.word = "exec",
                                           .for_programs = true,
                                           .matches = matches,
                                           .begin = begin,
                                           .arrived = arrived,
                                           .writable = writable,
                                           .expired = go_on_ending,
                                           .say = answer_refusal,
                                           .gone = gone};
