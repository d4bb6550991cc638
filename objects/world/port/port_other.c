/* Refuses a prompt or `exec` in a world without Python. Serves `calls` and `trace` for tests. */
#include <stdio.h>
#include <string.h>

#include "objects/core/gates.h"
#include "objects/core/limits.h"
#include "objects/linux/syscalls/calls.h"
#include "objects/session/answer.h"
#include "objects/session/port.h"
#include "objects/world/port/limits.h"
#include "objects/world/python/python.h"

static const char sentence[] = "this world runs Linux programs and has no Python prompt yet; use: "
                               "eidolon shell DIR -- PROGRAM";

static bool matches(struct words words)
{
    (void)words;
    return true;
}

static void refuse(struct connection *connection, struct words words)
{
    (void)words;
    connection_refuse(connection, sentence);
}

/* --- Who says nothing, or what nobody knows ---------------------------------------------------- */

extern const struct port_service port_session;

/* The first line may still come: it is late, or somebody types it. */
static void greet(struct connection *connection, struct words words)
{
    char line[sizeof sentence + 2];
    if (python_is_there() && !python_is_ahead()) {
        connection_hand_over(connection, &port_session, words);
        return;
    }
    (void)connection_write_whole(connection, line,
                                 (size_t)snprintf(line, sizeof line, "%s\r\n", sentence));
    connection_send(connection);
    connection_expect(connection, PORT_GREETING_MS);
}

static void look(struct connection *connection)
{
    char line[VIEWER_GREETING_BYTES_MAX];
    size_t bytes = connection_peek(connection, 0, line, sizeof line);
    if (connection_peer_closed(connection) || bytes == sizeof line ||
        memchr(line, '\n', bytes) != NULL)
        connection_close(connection);
}

extern const struct port_service port_greeting, port_no_exec, port_calls, port_trace;

KEPT(020)
const struct port_service port_greeting = {
    .matches = matches, .begin = greet, .arrived = look, .expired = connection_close};

/* --- Words of other worlds --------------------------------------------------------------------- */

/* In the form that its clients read. */
KEPT(023)
const struct port_service port_no_exec = {.word = "exec",
                                          .for_programs = true,
                                          .matches = matches,
                                          .begin = refuse,
                                          .say = answer_refusal};

/* --- For tests ---------------------------------------------------------------------------------- */

static void begin_calls(struct connection *connection, struct words words)
{
    (void)words;
    calls_report();
    connection_close(connection);
}

static void begin_trace(struct connection *connection, struct words words)
{
    (void)words;
    calls_traced = !calls_traced;
    connection_close(connection);
}

KEPT(024)
const struct port_service port_calls = {.word = "calls", .matches = matches, .begin = begin_calls};

KEPT(025)
const struct port_service port_trace = {.word = "trace", .matches = matches, .begin = begin_trace};
