/* Screens on port 7000, whose clients are root. Each request starts the session if there is none.
 * Without a USER it means the default user.
 *
 *   screen start [USER]   answers `p 1`, the number of these rules, and then `x USER`
 *   screen link [USER]    likewise `x USER KEY`, for a link that admits a browser to that screen
 *   screen vnc [USER]     the rest of the connection is RFB (RFC 6143)
 *
 * A refusal is `r BYTES` with a sentence, or RFB's own. */
#include <stdio.h>
#include <string.h>

#include "include/world/screen.h"
#include "objects/core/gates.h"
#include "objects/session/port.h"
#include "objects/web/access.h"
#include "objects/world/port/answer.h"
#include "objects/world/python/desktop.h"
#include "objects/world/screen/relay.h"

#define RFB_VERSION "RFB 003.003\n"
#define RFB_ANSWER_MS 10000u

struct screen_request {
    struct screen_relay *relay; /* NULL: it has closed */
    bool wants_link, is_viewer;
};

/* In version 3.3 the server decides the security type; 0 is followed by a reason. The connection
 * stays until the viewer has sent its version, which would cause a reset later. */
static void refuse_viewer(struct connection *connection, const char *sentence)
{
    const uint8_t head[8] = {[7] = (uint8_t)strlen(sentence)};
    if (connection_write_whole(connection, RFB_VERSION, strlen(RFB_VERSION)) &&
        connection_write_whole(connection, head, sizeof head))
        (void)connection_write_whole(connection, sentence, head[7]);
    connection_send(connection);
    connection_expect(connection, RFB_ANSWER_MS);
}

/* --- For the relay ---------------------------------------------------------------------------- */

static bool opened(void *connection, const char *user)
{
    const struct screen_request *request = connection_state(connection);
    char key[ACCESS_KEY_BYTES + 1] = "", line[sizeof "x  \n" + SCREEN_USER_BYTES_MAX + sizeof key];
    if (request->is_viewer)
        return true;
    if (request->wants_link) {
        desktop_look_for_page();
        if (!desktop_listens()) {
            service_refuse(connection,
                           "the desktop's page is missing in the world, or a program has "
                           "its port 7080; --vnc needs neither");
            return false;
        }
        access_new_link(user, key);
    }
    const int bytes = snprintf(line, sizeof line, "x %s %s\n", user, key);
    (void)connection_write_whole(connection, line, (size_t)bytes);
    return false;
}

static size_t peek(void *connection, void *buffer, size_t bytes)
{
    return connection_peek(connection, 0, buffer, bytes);
}

static void take(void *connection, size_t bytes)
{
    connection_take(connection, bytes);
}

static bool has_ended(void *connection)
{
    return connection_peer_closed(connection);
}

static size_t room(void *connection)
{
    return connection_room(connection);
}

static size_t write_output(void *connection, const void *data, size_t bytes)
{
    return connection_write(connection, data, bytes);
}

static void flush(void *connection)
{
    connection_send(connection);
}

static void closed(void *connection, const char *refusal)
{
    struct screen_request *request = connection_state(connection);
    request->relay = NULL;
    if (refusal == NULL)
        connection_close(connection);
    else if (request->is_viewer)
        refuse_viewer(connection, refusal);
    else
        connection_refuse(connection, refusal);
}

KEPT(189)
static const struct screen_viewer ops = {.opened = opened,
                                         .peek = peek,
                                         .take = take,
                                         .has_ended = has_ended,
                                         .room = room,
                                         .write = write_output,
                                         .flush = flush,
                                         .closed = closed};

/* --- For the port ----------------------------------------------------------------------------- */

static bool parse(struct words words, struct word *verb, struct word *user)
{
    *verb = *user = (struct word){"", 0};
    return words_take(&words, verb) &&
           (word_is(*verb, "start") || word_is(*verb, "link") || word_is(*verb, "vnc")) &&
           (!words_take(&words, user) || words_end(&words));
}

static bool matches(struct words words)
{
    struct word verb, user;
    return parse(words, &verb, &user);
}

static void begin(struct connection *connection, struct words words)
{
    struct screen_request *request = connection_state(connection);
    struct word verb, user;
    (void)parse(words, &verb, &user);
    request->wants_link = word_is(verb, "link");
    request->is_viewer = word_is(verb, "vnc");
    if (!request->is_viewer) {
        (void)connection_write_whole(connection, "p 1\n", 4);
        connection_send(connection);
    }
    request->relay = screen_relay_open(&ops, connection, user.text, user.bytes);
    if (request->relay == NULL)
        closed(connection, SCREEN_NO_MEMORY);
}

static void writable(struct connection *connection)
{
    (void)connection;
    screens_note_due();
}

static void arrived(struct connection *connection)
{
    const struct screen_request *request = connection_state(connection);
    if (request->relay == NULL)
        connection_close(connection);
    screens_note_due();
}

static void say(struct connection *connection, const char *sentence)
{
    const struct screen_request *request = connection_state(connection);
    if (!request->is_viewer) /* RFB has no message for it */
        service_refuse(connection, sentence);
}

static void gone(struct connection *connection)
{
    const struct screen_request *request = connection_state(connection);
    screen_relay_leave(request->relay);
}

extern const struct port_service port_screen;

KEPT(190)
const struct port_service port_screen = {.word = "screen",
                                         .for_programs = true,
                                         .matches = matches,
                                         .begin = begin,
                                         .arrived = arrived,
                                         .writable = writable,
                                         .expired = connection_close,
                                         .say = say,
                                         .gone = gone};
