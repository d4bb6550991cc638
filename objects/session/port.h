/* The world's built-in TCP server. On WORLD_PORT, a connection's first line selects a service:
 *
 *   session NAME              a line-mode prompt: no escape sequences, no echo
 *   terminal NAME COLSxROWS   a raw terminal with line editing
 *   exec NAME BYTES           BYTES of source follow; the reply is output and exit status
 *                             (port_exec.c, which has further forms)
 *   exec /files 1             file requests follow (objects/programs/file_server/files.c)
 *   exec /sessions/... 0      session management (port_sessions.c)
 *
 * Any other line, or silence for VIEWER_GREETING_MS, means `session main`. A late first line is
 * still honoured. The client has then already received session output, so the reply to a program
 * starts after PORT_LATE_MARK.
 *
 * Each service is a struct port_service in its own file, listed in port_services; more are in
 * objects/world/port/. Input is buffered here, up to the TCP window, until the service consumes it.
 *
 * A connection is *expendable* until its client has authenticated, or has sent its first line to
 * WORLD_PORT, which only administrators reach. No other connection is ever evicted. Each port takes
 * port_clients_max() expendable ones; a further one evicts a half-closed one, or else the one idle
 * longest. WORLD_PORT takes as many others, and refuses a further one. Services with their own port
 * bound theirs when they authenticate them. So no port can use up the places of another. */
#ifndef OBJECTS_PORT_H
#define OBJECTS_PORT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "objects/session/words.h"

#define PORT_LATE_MARK "\x1e\n"

struct connection;

struct port_service {
    const char *word;  /* keyword in the first line; NULL: the service has its own port */
    bool for_programs; /* its clients parse the reply, and need PORT_LATE_MARK */
    /* Are the arguments after `word` valid for this service? If not, the next one is tried. */
    bool (*matches)(struct words words);
    /* Start serving the connection, or call connection_refuse. */
    void (*begin)(struct connection *connection, struct words words);
    /* Called on new input, or EOF (connection_peer_closed). May be NULL. */
    void (*arrived)(struct connection *connection);
    /* Called when connection_write has room again. May be NULL. */
    void (*writable)(struct connection *connection);
    /* Called when the timeout of connection_expect expires. May be NULL if none is set. */
    void (*expired)(struct connection *connection);
    /* Send an error message in the service's protocol. NULL: send it as a plain line. */
    void (*say)(struct connection *connection, const char *sentence);
    /* Release the state of a connection that was closed or handed over. May be NULL. */
    void (*gone)(struct connection *connection);
    /* Allow a large send window. connection_room can then shrink without a write. */
    bool sends_bulk;
    /* May the connection be evicted now? NULL: never. */
    bool (*is_expendable)(struct connection *connection);
};

/* The NULL-terminated service table, defined by the world's program. The first is the default, with
 * the argument `main`. Connections store an index into it, so only append. */
extern const struct port_service *const port_services[];

/* Listen on WORLD_PORT. Called once, at first boot. */
void port_init(void);

/* Listen on another port, dedicated to one of port_services. Called once, at first boot. */
void port_open(unsigned number, const struct port_service *service);
/* Like port_open, at any time. False: a program has bound the port, or no listener is free. */
bool port_try_open(unsigned number, const struct port_service *service);

/* The bound on one kind of clients: one for each PORT_WORLD_BYTES_PER_CLIENT of the world's size,
 * between VIEWERS_MAX and PORT_CLIENTS_MAX. */
unsigned port_clients_max(void);

/* Have there ever been more than VIEWERS_MAX connections? */
bool port_has_grown(void);

/* Handle timeouts and deferred closes. Returns the time of the next poll. */
uint64_t port_poll(uint64_t now_ns);
bool port_poll_is_due(void);

/* --- For services ----------------------------------------------------------------------------- */

/* Return the service's PORT_STATE_BYTES of per-connection state, initially zero. */
void *connection_state(struct connection *connection);
/* Switch services: calls the old one's `gone`, then the new one's `begin`. */
void connection_hand_over(struct connection *connection, const struct port_service *service,
                          struct words words);
struct connection *connection_of_state(const void *state);

/* Copy up to `bytes` of unread input from offset `from`, like MSG_PEEK. Returns the count. */
size_t connection_peek(const struct connection *connection, size_t from, void *buffer,
                       size_t bytes);
/* Consume `bytes` of input, which reopens the receive window. */
void connection_take(struct connection *connection, size_t bytes);
/* Enlarge the receive window for bulk data, if buffers allow it. */
void connection_widen(struct connection *connection);
/* Remove `bytes` of unread input at offset `from`. Not allowed after connection_widen. */
void connection_cut(struct connection *connection, size_t from, size_t bytes);
/* Format the client's address and port, then the world's, as in SSH_CONNECTION. */
#define CONNECTION_ENDS_BYTES 48
void connection_report_ends(const struct connection *connection, char text[CONNECTION_ENDS_BYTES]);
/* Has the client sent FIN? */
bool connection_peer_closed(const struct connection *connection);

/* Queue bytes for TCP and return the count. After a short write, `writable` follows. */
size_t connection_write(struct connection *connection, const void *data, size_t bytes);
/* Queue all the bytes, or none and return false. */
bool connection_write_whole(struct connection *connection, const void *data, size_t bytes);
/* Is there room for two writes, of `bytes` and `more`? */
bool connection_can_write(const struct connection *connection, size_t bytes, size_t more);
/* Return how much connection_write would accept. */
size_t connection_room(const struct connection *connection);
/* Send what was written. */
void connection_send(struct connection *connection);

/* Close when all that was written has been sent; `gone` is called then. */
void connection_close(struct connection *connection);
/* Send an error message, then close. */
void connection_refuse(struct connection *connection, const char *sentence);
/* Call `expired` after `ms` without input (0: cancel). The timeout restarts when the world resumes
 * after a pause. */
void connection_expect(struct connection *connection, uint64_t ms);
/* Does its port have port_clients_max() other connections that are not expendable? */
bool connection_exceeds_bound(const struct connection *connection);
#define PORT_IS_FULL "too many clients are connected; close one, or raise the world's --size"

#endif
