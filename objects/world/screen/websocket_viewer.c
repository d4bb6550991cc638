/* The WebSocket `/screen?user=NAME`: binary messages carry RFB (RFC 6143) in both directions.
 * objects/web/port_web.c has checked the browser's key. */
#include <string.h>

#include "objects/core/gates.h"
#include "objects/web/handlers.h"
#include "objects/world/screen/relay.h"

struct websocket_viewer {
    struct screen_relay *relay; /* NULL: it has closed */
    size_t input_bytes;
    uint64_t reserved[2];
    uint8_t input[3584]; /* with its socket it fits one page */
};

/* --- For the relay ---------------------------------------------------------------------------- */

static bool opened(void *viewer, const char *user)
{
    (void)viewer, (void)user;
    return true;
}

static size_t peek(void *state, void *buffer, size_t bytes)
{
    const struct websocket_viewer *viewer = state;
    bytes = bytes < viewer->input_bytes ? bytes : viewer->input_bytes;
    memcpy(buffer, viewer->input, bytes);
    return bytes;
}

static void take(void *state, size_t bytes)
{
    struct websocket_viewer *viewer = state;
    if (viewer->input_bytes == sizeof viewer->input)
        socket_resume(socket_of_state(viewer));
    viewer->input_bytes -= bytes;
    memmove(viewer->input, viewer->input + bytes, viewer->input_bytes);
}

/* A WebSocket has no half-close. */
static bool has_ended(void *viewer)
{
    (void)viewer;
    return false;
}

static size_t output_room(void *viewer)
{
    return socket_room(socket_of_state(viewer));
}

static size_t write_output(void *viewer, const void *data, size_t bytes)
{
    return socket_send_message(socket_of_state(viewer), WEBSOCKET_BINARY, data, bytes) ? bytes : 0;
}

static void flush(void *viewer)
{
    socket_flush(socket_of_state(viewer));
}

static void closed(void *state, const char *refusal)
{
    struct websocket_viewer *viewer = state;
    viewer->relay = NULL;
    if (refusal == NULL)
        socket_close(socket_of_state(viewer), WEBSOCKET_DONE, "the session has ended");
    else
        socket_close(socket_of_state(viewer), WEB_CLOSED_NO_SCREEN, refusal);
}

KEPT(185)
static const struct screen_viewer ops = {.opened = opened,
                                         .peek = peek,
                                         .take = take,
                                         .has_ended = has_ended,
                                         .room = output_room,
                                         .write = write_output,
                                         .flush = flush,
                                         .closed = closed};

/* --- For the socket --------------------------------------------------------------------------- */

static void begin(struct socket *socket, struct http_text query)
{
    struct websocket_viewer *viewer = socket_state(socket);
    const struct http_text user = http_parameter(query, "user");
    viewer->relay = screen_relay_open(&ops, viewer, user.at, user.bytes);
    if (viewer->relay == NULL)
        closed(viewer, SCREEN_NO_MEMORY);
}

static size_t input_room(const struct socket *socket)
{
    const struct websocket_viewer *viewer = socket_state(socket);
    return sizeof viewer->input - viewer->input_bytes;
}

static void take_message(struct socket *socket, const struct websocket_piece *piece)
{
    struct websocket_viewer *viewer = socket_state(socket);
    memcpy(viewer->input + viewer->input_bytes, piece->data, piece->bytes);
    viewer->input_bytes += piece->bytes;
    screens_note_due();
}

static void writable(struct socket *socket)
{
    (void)socket;
    screens_note_due();
}

static void gone(struct socket *socket)
{
    const struct websocket_viewer *viewer = socket_state(socket);
    screen_relay_leave(viewer->relay);
}

KEPT(186)
const struct socket_handler handler_screen = {.path = "/screen",
                                              .state_bytes = sizeof(struct websocket_viewer),
                                              .message_bytes_max =
                                                  UINT32_MAX, /* none is kept whole */
                                              .begin = begin,
                                              .room = input_room,
                                              .take = take_message,
                                              .writable = writable,
                                              .gone = gone};
