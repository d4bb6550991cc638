#include "objects/web/socket.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "objects/ssh/ssh_memory.h"
#include "objects/web/state.h"

#define PIECE_BYTES 1460u

struct socket {
    struct connection *connection;
    const struct socket_handler *handler;
    struct socket *next;
    struct websocket_reader reader;
    bool due, ended;
    uint64_t reserved[4];
    _Alignas(16) unsigned char state[];
};

void *socket_state(const struct socket *socket)
{
    return (void *)(uintptr_t)socket->state;
}

struct socket *socket_of_state(const void *state)
{
    return (struct socket *)(uintptr_t)((const char *)state - offsetof(struct socket, state));
}

/* --- Sending ---------------------------------------------------------------------------------- */

size_t socket_room(const struct socket *socket)
{
    size_t room = socket->ended ? 0 : connection_room(socket->connection);
    return room > WEBSOCKET_HEAD_BYTES_MAX ? room - WEBSOCKET_HEAD_BYTES_MAX : 0;
}

bool socket_send_message(struct socket *socket, enum websocket_kind kind, const void *data,
                         size_t bytes)
{
    uint8_t head[WEBSOCKET_HEAD_BYTES_MAX];
    if (socket_room(socket) < bytes ||
        !connection_write_whole(socket->connection, head, websocket_write_head(head, kind, bytes)))
        return false;
    /* Without its content a head makes nonsense of all that follows. */
    if (bytes > 0 && !connection_write_whole(socket->connection, data, bytes)) {
        socket->ended = true;
        connection_close(socket->connection);
    }
    return true;
}

void socket_flush(struct socket *socket)
{
    connection_send(socket->connection);
}

void socket_close(struct socket *socket, unsigned code, const char *sentence)
{
    char reason[WEBSOCKET_CONTROL_BYTES_MAX];
    if (socket->ended)
        return;
    reason[0] = (char)(code >> 8);
    reason[1] = (char)code;
    int bytes = snprintf(reason + 2, 101, "%s", sentence);
    (void)socket_send_message(socket, WEBSOCKET_CLOSE, reason,
                              2 + (size_t)(bytes < 100 ? bytes : 100));
    socket->ended = true;
    connection_close(socket->connection);
}

void sockets_close_all(unsigned code, const char *sentence)
{
    for (struct socket *socket = web->sockets; socket != NULL; socket = socket->next)
        socket_close(socket, code, sentence);
}

/* --- Receiving -------------------------------------------------------------------------------- */

static void take_piece(struct socket *socket, const struct websocket_piece *piece)
{
    if (piece->kind == WEBSOCKET_BINARY && piece->bytes == 0 && piece->last) {
        (void)socket_send_message(socket, WEBSOCKET_BINARY, "", 0);
        return;
    }
    switch (piece->kind) {
    case WEBSOCKET_TEXT:
    case WEBSOCKET_BINARY:
        socket->handler->take(socket, piece);
        break;
    case WEBSOCKET_PING:
        (void)socket_send_message(socket, WEBSOCKET_PONG, piece->data, piece->bytes);
        break;
    case WEBSOCKET_CLOSE:
        socket_close(socket, WEBSOCKET_DONE, "");
        break;
    case WEBSOCKET_PONG:
        break;
    }
}

/* Content is never longer than its frames: where these have room, it has. */
static void receive(struct socket *socket)
{
    uint8_t input[PIECE_BYTES];
    size_t room, bytes;
    while (!socket->ended && (room = socket->handler->room(socket)) > 0 &&
           (bytes = connection_peek(socket->connection, 0, input,
                                    room < sizeof input ? room : sizeof input)) > 0) {
        uint8_t *at = input;
        size_t left = bytes;
        struct websocket_piece piece;
        do {
            unsigned wrong = websocket_read(&socket->reader, socket->handler->message_bytes_max,
                                            &at, &left, &piece);
            if (wrong != 0)
                socket_close(socket, wrong, "a message is longer than it may be, or malformed");
            else if (piece.kind != 0)
                take_piece(socket, &piece);
        } while (!socket->ended && piece.kind != 0 && socket->handler->room(socket) > 0);
        /* What is behind a message that fills the room stays until there is some again. */
        if (!socket->ended)
            connection_take(socket->connection, bytes - left);
    }
    connection_send(socket->connection);
}

void socket_arrived(struct socket *socket)
{
    if (connection_peer_closed(socket->connection))
        connection_close(socket->connection);
    else
        receive(socket);
}

void socket_writable(struct socket *socket)
{
    if (!socket->ended)
        socket->handler->writable(socket);
}

void socket_resume(struct socket *socket)
{
    socket->due = true;
    web->sockets_are_due = true;
}

void sockets_poll(void)
{
    if (!web->sockets_are_due)
        return;
    web->sockets_are_due = false;
    for (struct socket *socket = web->sockets; socket != NULL; socket = socket->next) {
        if (socket->due) {
            socket->due = false;
            receive(socket);
        }
    }
}

bool sockets_poll_is_due(void)
{
    return web->sockets_are_due;
}

/* --- Beginning and end ------------------------------------------------------------------------ */

static bool answer(struct connection *connection, const struct http_request *request)
{
    char accept[WEBSOCKET_ACCEPT_BYTES], text[160];
    if (!websocket_accept(request->socket_key, accept))
        return false;
    int bytes = snprintf(text, sizeof text,
                         "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\n"
                         "Connection: Upgrade\r\nSec-WebSocket-Accept: %.*s\r\n\r\n",
                         (int)sizeof accept, accept);
    return connection_write_whole(connection, text, (size_t)bytes);
}

struct socket *socket_begin(struct connection *connection, const struct socket_handler *handler,
                            const struct http_request *request)
{
    size_t bytes = sizeof(struct socket) + handler->state_bytes;
    struct socket *socket = answer(connection, request) ? malloc(bytes) : NULL;
    if (socket == NULL) {
        connection_close(connection);
        return NULL;
    }
    memset(socket, 0, bytes);
    socket->connection = connection;
    socket->handler = handler;
    socket->next = web->sockets;
    web->sockets = socket;
    handler->begin(socket, request->query);
    connection_send(connection);
    return socket;
}

void socket_forget(struct socket *socket)
{
    struct socket **link = &web->sockets;
    while (*link != socket)
        link = &(*link)->next;
    *link = socket->next;
    socket->handler->gone(socket);
    ssh_memory_give(socket);
}
