/* Creates the session for `eidolon shell --session`, before that attaches as a viewer.
 *
 * The client sends `exec /sessions/begin/NAME BYTES` and a launch request (../run/run.h).
 * `/sessions/anew/` replaces a session whose program has ended; an unused Python session is always
 * replaced. The reply is `sessions 1`, then `begun` or `found` (objects/session/answer.h). */
#include <stdlib.h>
#include <string.h>

#include "objects/core/threads.h"
#include "objects/session/answer.h"
#include "objects/session/port.h"
#include "objects/session/session.h"
#include "objects/world/boot/system.h"
#include "objects/world/port/limits.h"
#include "objects/world/run/sessions.h"

struct new_session {
    char *launch_request; /* NULL: it is answered */
    size_t bytes, taken;
    bool again;
    char name[SESSION_NAME_BYTES_MAX + 1];
};

static bool parse(struct words words, struct word *name, struct new_session *request)
{
    struct word bytes;
    if (!words_take(&words, name))
        return false;
    request->again = word_skip(name, "/sessions/anew/");
    return (request->again || word_skip(name, "/sessions/begin/")) && words_take(&words, &bytes) &&
           word_number(bytes, &request->bytes) && words_end(&words);
}

static bool matches(struct words words)
{
    struct word name;
    struct new_session request;
    return parse(words, &name, &request);
}

static void begin(struct connection *connection, struct words words)
{
    struct new_session *request = connection_state(connection);
    struct word name = {"", 0};
    (void)parse(words, &name, request);
    (void)connection_write_whole(connection, "sessions 1\n", 11);
    if (request->bytes > 0 && request->bytes <= PORT_REQUEST_BYTES_MAX)
        request->launch_request = malloc(request->bytes);
    if (!system_is_there()) {
        connection_refuse(connection, SYSTEM_MISSING);
    } else if (!session_name_is_valid(name.text, name.bytes)) {
        connection_refuse(connection, session_name_rule);
    } else if (request->launch_request == NULL) {
        connection_refuse(connection, "its arguments and environment are too long");
    } else {
        memcpy(request->name, name.text, name.bytes);
        connection_expect(connection, PORT_TIMEOUT_MS);
    }
}

static bool gives_way(struct session *session, const struct new_session *request)
{
    bool speaks_python = session_language(session) == session_language(NULL);
    return speaks_python ? session_is_unused(session)
                         : request->again && sessions_program_is_over(session);
}

static void answer(struct connection *connection, struct new_session *request)
{
    size_t name_bytes = strlen(request->name);
    struct session *session = session_find(request->name, name_bytes);
    char *launch_request = request->launch_request;
    const char *refusal = NULL;
    request->launch_request = NULL;
    if (session != NULL && gives_way(session, request) &&
        !session_press_to_end(session_thread(session)->number))
        session = NULL;
    if (session == NULL)
        refusal = sessions_begin_program(request->name, name_bytes, launch_request, request->bytes);
    else
        free(launch_request);
    if (refusal != NULL)
        connection_refuse(connection, refusal);
    else if (!answer_output(connection, session == NULL ? "begun" : "found", 5) ||
             !answer_end(connection, 0))
        connection_close(connection);
}

static void arrived(struct connection *connection)
{
    struct new_session *request = connection_state(connection);
    if (request->launch_request == NULL)
        return;
    size_t bytes = connection_peek(connection, 0, request->launch_request + request->taken,
                                   request->bytes - request->taken);
    connection_take(connection, bytes);
    request->taken += bytes;
    if (request->taken == request->bytes)
        answer(connection, request);
    else if (connection_peer_closed(connection))
        connection_close(connection);
}

static void writable(struct connection *connection)
{
    (void)connection;
}

static void expired(struct connection *connection)
{
    connection_refuse(connection, "what the program shall be did not come");
}

static void gone(struct connection *connection)
{
    free(((struct new_session *)connection_state(connection))->launch_request);
}

extern const struct port_service port_new_session;

const struct port_service port_new_session = {.word = "exec",
                                              .for_programs = true,
                                              .matches = matches,
                                              .begin = begin,
                                              .arrived = arrived,
                                              .writable = writable,
                                              .expired = expired,
                                              .say = answer_refusal,
                                              .gone = gone};
