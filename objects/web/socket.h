/* WebSocket connections. A handler (struct socket_handler) serves each URL path.
 *
 * Input stays in the TCP connection until the handler has room. A message is queued to TCP at once
 * and whole, or not at all. The server answers pings but sends none. Scripts cannot send
 * pings, so it also echoes an empty binary message. */
#ifndef OBJECTS_WEB_SOCKET_H
#define OBJECTS_WEB_SOCKET_H

#include <stdbool.h>
#include <stddef.h>

#include "objects/session/port.h"
#include "objects/web/http.h"
#include "objects/web/websocket.h"

struct socket;

struct socket_handler {
    const char *path; /* URL path */
    size_t state_bytes;
    uint32_t message_bytes_max;
    /* Called after the handshake. Call socket_close to refuse. */
    void (*begin)(struct socket *socket, struct http_text query);
    /* Return how much payload `take` accepts now. After 0, call socket_resume to get more. */
    size_t (*room)(const struct socket *socket);
    void (*take)(struct socket *socket, const struct websocket_piece *piece);
    /* Called when socket_send_message has room again. */
    void (*writable)(struct socket *socket);
    /* Release the state of a closed socket. */
    void (*gone)(struct socket *socket);
};

/* Convert between a socket and its handler's state_bytes of state, initially zero. */
void *socket_state(const struct socket *socket);
struct socket *socket_of_state(const void *state);

/* Queue a whole message. False: there is no room, and `writable` follows. */
bool socket_send_message(struct socket *socket, enum websocket_kind kind, const void *data,
                         size_t bytes);
/* Return the size of the largest message that fits now. */
size_t socket_room(const struct socket *socket);
/* Transmit the queued messages. */
void socket_flush(struct socket *socket);
void socket_resume(struct socket *socket);
/* Close with a status code that the page knows, and a reason of at most 100 bytes for its log. */
void socket_close(struct socket *socket, unsigned code, const char *sentence);
/* Close every WebSocket likewise. */
void sockets_close_all(unsigned code, const char *sentence);

/* --- For the port ----------------------------------------------------------------------------- */

/* Complete the handshake and start the handler. NULL: it failed, and the connection closes. */
struct socket *socket_begin(struct connection *connection, const struct socket_handler *handler,
                            const struct http_request *request);
void socket_arrived(struct socket *socket);
void socket_writable(struct socket *socket);
void socket_forget(struct socket *socket);

/* Process the input of sockets marked by socket_resume. */
void sockets_poll(void);
bool sockets_poll_is_due(void);

#endif
