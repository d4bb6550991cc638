/* A browser's WebSocket, for the ways that stand on it.
 *
 * What a browser sends stays in its connection until the way has room for it. What is sent goes to
 * TCP at once, whole, or not at all. Pings are answered, the world sends none: an idle page costs
 * nothing. */
#ifndef OBJECTS_WEB_SOCKET_H
#define OBJECTS_WEB_SOCKET_H

#include <stdbool.h>
#include <stddef.h>

#include "objects/session/port.h"
#include "objects/web/http.h"
#include "objects/web/websocket.h"

struct socket;

struct socket_way {
    const char *path; /* that browsers open */
    size_t state_bytes;
    uint32_t message_bytes_max;
    /* It is there. To refuse it: socket_close. */
    void (*begin)(struct socket *socket, struct http_text query);
    /* How many bytes of messages it takes now. Once it takes more after 0: socket_resume. */
    size_t (*room)(const struct socket *socket);
    void (*take)(struct socket *socket, const struct websocket_piece *piece);
    /* socket_send_message takes more. */
    void (*writable)(struct socket *socket);
    /* Forget it. */
    void (*gone)(struct socket *socket);
};

/* The way's state_bytes, zero when it begins; and back. */
void *socket_state(const struct socket *socket);
struct socket *socket_of_state(const void *state);

/* A whole message. False: not now, and `writable` follows. */
bool socket_send_message(struct socket *socket, enum websocket_kind kind, const void *data,
                         size_t bytes);
/* The largest message that would be taken now. */
size_t socket_room(const struct socket *socket);
/* Let what was sent leave. */
void socket_flush(struct socket *socket);
void socket_resume(struct socket *socket);
/* End it, with a code that the page understands and a sentence of at most 100 bytes for its log. */
void socket_close(struct socket *socket, unsigned code, const char *sentence);

/* --- For the port ----------------------------------------------------------------------------- */

/* Answer the request that asks for it, and begin. NULL: it was refused, and the connection closes. */
struct socket *socket_begin(struct connection *connection, const struct socket_way *way,
                            const struct http_request *request);
void socket_arrived(struct socket *socket);
void socket_writable(struct socket *socket);
void socket_forget(struct socket *socket);

/* Carry on those that were resumed. */
void sockets_poll(void);
bool sockets_poll_is_due(void);

#endif
