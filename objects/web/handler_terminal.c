/* `/terminal?session=NAME&columns=C&rows=R`: a viewer of the session (objects/session/viewer.h).
 * Binary messages carry input and output; a text message COLSxROWS resizes the window. */
#include <string.h>

#include "objects/core/gates.h"
#include "objects/core/limits.h"
#include "objects/session/session.h"
#include "objects/session/viewer.h"
#include "objects/session/words.h"
#include "objects/web/handlers.h"

#define SIZE_BYTES_MAX 9u /* 9999x9999 */

struct terminal {
    struct viewer viewer;
    char size[SIZE_BYTES_MAX];
    size_t size_bytes;
    size_t typed;
    char keys[WEB_KEYS_BYTES];
};

/* --- What the session asks for ---------------------------------------------------------------- */

static size_t typed(const struct viewer *viewer, size_t from, char *keys, size_t bytes)
{
    const struct terminal *terminal = (const struct terminal *)viewer;
    size_t there = from < terminal->typed ? terminal->typed - from : 0;
    bytes = there < bytes ? there : bytes;
    memcpy(keys, terminal->keys + from, bytes);
    return bytes;
}

static void take(struct viewer *viewer, size_t bytes)
{
    struct terminal *terminal = (struct terminal *)viewer;
    terminal->typed -= bytes;
    memmove(terminal->keys, terminal->keys + bytes, terminal->typed);
    socket_resume(socket_of_state(terminal));
}

static size_t show(struct viewer *viewer, const char *text, size_t bytes)
{
    struct socket *socket = socket_of_state(viewer);
    size_t room = socket_room(socket);
    bytes = bytes < room ? bytes : room;
    bytes = bytes < WEB_MESSAGE_BYTES_MAX ? bytes : WEB_MESSAGE_BYTES_MAX;
    return bytes > 0 && socket_send_message(socket, WEBSOCKET_BINARY, text, bytes) ? bytes : 0;
}

static void send_shown(struct viewer *viewer)
{
    socket_flush(socket_of_state(viewer));
}

static void end(struct viewer *viewer)
{
    socket_close(socket_of_state(viewer), WEBSOCKET_DONE, "the session has ended");
}

KEPT(172)
static const struct viewer_handler handler = {
    .typed = typed, .take = take, .show = show, .send = send_shown, .end = end};

/* --- Socket callbacks ------------------------------------------------------------------------- */

static unsigned take_side(struct http_text text, unsigned usual)
{
    size_t number;
    struct word word = {text.at, text.bytes};
    return word_number(word, &number) && number >= 1 && number <= 9999 ? (unsigned)number : usual;
}

static void begin(struct socket *socket, struct http_text query)
{
    struct terminal *terminal = socket_state(socket);
    struct http_text name = http_parameter(query, "session");
    const char *refusal;
    terminal->viewer =
        (struct viewer){.handler = &handler,
                        .terminal = true,
                        .columns = take_side(http_parameter(query, "columns"), SESSION_COLUMNS),
                        .rows = take_side(http_parameter(query, "rows"), SESSION_ROWS)};
    struct session *session = session_find_or_create(name.at, name.bytes, &refusal);
    if (session == NULL)
        socket_close(socket, WEB_CLOSED_REFUSED, refusal);
    else
        viewer_attach(&terminal->viewer, session);
}

static size_t room(const struct socket *socket)
{
    const struct terminal *terminal = socket_state(socket);
    return sizeof terminal->keys - terminal->typed;
}

static void take_size(struct terminal *terminal, const struct websocket_piece *piece)
{
    size_t left = sizeof terminal->size - terminal->size_bytes;
    size_t bytes = piece->bytes < left ? piece->bytes : left;
    unsigned columns, rows;
    memcpy(terminal->size + terminal->size_bytes, piece->data, bytes);
    terminal->size_bytes += bytes;
    if (!piece->last)
        return;
    struct word size = {terminal->size, terminal->size_bytes};
    terminal->size_bytes = 0;
    if (word_size(size, &columns, &rows))
        viewer_resize(&terminal->viewer, columns, rows);
}

static void take_message(struct socket *socket, const struct websocket_piece *piece)
{
    struct terminal *terminal = socket_state(socket);
    if (piece->kind == WEBSOCKET_TEXT) {
        take_size(terminal, piece);
        return;
    }
    memcpy(terminal->keys + terminal->typed, piece->data, piece->bytes);
    terminal->typed += piece->bytes;
    viewer_typed(&terminal->viewer);
}

static void writable(struct socket *socket)
{
    viewer_ready(socket_state(socket));
}

static void gone(struct socket *socket)
{
    viewer_detach(socket_state(socket));
}

KEPT(173)
const struct socket_handler handler_terminal = {.path = "/terminal",
                                                .state_bytes = sizeof(struct terminal),
                                                .message_bytes_max = WEB_MESSAGE_BYTES_MAX,
                                                .begin = begin,
                                                .room = room,
                                                .take = take_message,
                                                .writable = writable,
                                                .gone = gone};
