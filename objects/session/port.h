/* The world's port WORLD_PORT: TCP connections, each of which says in its first line what it is.
 *
 *   session NAME              a line prompt: no escape sequences, no echo of what it typed itself
 *   terminal NAME COLSxROWS   a raw terminal with line editing
 *   exec NAME BYTES           BYTES of source follow; the answer is output and how it ended
 *                             (port_exec.c, with further forms of it)
 *   exec /files 1             requests for files follow (objects/programs/file_server/files.c)
 *   exec /sessions/... 0      looking after sessions (port_sessions.c)
 *
 * anything else, or nothing for VIEWER_GREETING_MS: `session main`, and a first line that comes
 * later still counts. A program that asked late has got words of the session then: its answer begins
 * behind PORT_LATE_MARK.
 *
 * Each word is a service of its own: a struct port_service in a file of its own, named in the list
 * of the world's program. objects/world/port/ has further ones. What a client sends stays here,
 * bounded by its TCP window, until the service takes it.
 *
 * When there are VIEWERS_MAX connections, one whose client has closed its end gives way to a new
 * one, else the one of which nothing was heard for longest; one that its service keeps only if there
 * are no others. What a connection was for goes on in the world. */
#ifndef OBJECTS_PORT_H
#define OBJECTS_PORT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "objects/session/words.h"

#define PORT_LATE_MARK "\x1e\n"

struct connection;

struct port_service {
    const char *word;  /* NULL: no first line asks for it, but it has a port of its own */
    bool for_programs; /* which must tell the answer from what else is said */
    /* Has what stands behind `word` in the line the right form? A line that has not is none of this
     * service's. */
    bool (*matches)(struct words words);
    /* The connection is this service's from now on. To refuse what it asks for:
     * connection_refuse. */
    void (*begin)(struct connection *connection, struct words words);
    /* Something has arrived, or the client has closed its end (connection_peer_closed). */
    void (*arrived)(struct connection *connection);
    /* connection_write takes bytes again. */
    void (*writable)(struct connection *connection);
    /* What connection_expect waits for did not come. May be NULL if that is never called. */
    void (*expired)(struct connection *connection);
    /* Say a sentence in the form that the service's clients expect. NULL: a line. */
    void (*say)(struct connection *connection, const char *sentence);
    /* The connection has gone: forget it. */
    void (*gone)(struct connection *connection);
    /* It may write a wide window ahead. Its room can then shrink without a write. */
    bool sends_bulk;
};

/* What this world offers, defined by its own program, with NULL behind it. Who says nothing gets the
 * first one, with the word `main`. A connection keeps its service's number here: new ones go to the
 * end. */
extern const struct port_service *const port_services[];

/* Open the port. Once, at birth. */
void port_init(void);

/* Open another port, whose connections are the service's, one of port_services, from their beginning.
 * Once, at birth. */
void port_open(unsigned number, const struct port_service *service);
/* Likewise at any time. False: a program has that port, or there is no room for one more. */
bool port_try_open(unsigned number, const struct port_service *service);

/* One connection of the service gives way, as if all places were taken, but not `but`. False: there is
 * none. */
bool port_make_room(const struct port_service *service, const struct connection *but);

/* Look after deadlines, close what is over. Returns when it needs to be called again. */
uint64_t port_poll(uint64_t now_ns);
bool port_poll_is_due(void);

/* --- For services ----------------------------------------------------------------------------- */

/* PORT_STATE_BYTES for what the service keeps of a connection, zero when it begins; and back. */
void *connection_state(struct connection *connection);
/* Another service begins in the place of the connection's own, which hears that it has gone. */
void connection_hand_over(struct connection *connection, const struct port_service *service,
                          struct words words);
struct connection *connection_of_state(const void *state);

/* Copy what arrived and was not taken yet, from the `from`th byte on; returns how much of `bytes`
 * there is. */
size_t connection_peek(const struct connection *connection, size_t from, void *buffer,
                       size_t bytes);
/* The first `bytes` are done with: the client may send so much more. */
void connection_take(struct connection *connection, size_t bytes);
/* Bulk data arrives: let the client send more ahead, if buffers allow it. */
void connection_widen(struct connection *connection);
/* Take `bytes` bytes out from amid them, behind the first `from`. Not after connection_widen. */
void connection_cut(struct connection *connection, size_t from, size_t bytes);
/* Who is at its two ends: the client's address and port, then the world's, with blanks between. */
#define CONNECTION_ENDS_BYTES 48
void connection_tell_ends(const struct connection *connection, char text[CONNECTION_ENDS_BYTES]);
/* Nothing more will arrive. */
bool connection_peer_closed(const struct connection *connection);

/* Hand bytes to TCP; returns how many it takes. Less than `bytes`: `writable` is called when it
 * takes more. */
size_t connection_write(struct connection *connection, const void *data, size_t bytes);
/* All of it, or nothing and false. */
bool connection_write_whole(struct connection *connection, const void *data, size_t bytes);
/* Would it take `bytes`, and `more` by another call? */
bool connection_can_write(const struct connection *connection, size_t bytes, size_t more);
/* How much connection_write would take. */
size_t connection_room(const struct connection *connection);
/* Send what was written. */
void connection_send(struct connection *connection);

/* Close when all that was written has been sent; `gone` is called then. */
void connection_close(struct connection *connection);
/* Say why not, then close. */
void connection_refuse(struct connection *connection, const char *sentence);
/* `expired` is called when nothing arrives for so long (0: no more). Time in which the world stood
 * still does not count. */
void connection_expect(struct connection *connection, uint64_t ms);
/* Whether others give way to a new connection before this one, however long it is silent. */
void connection_keep(struct connection *connection, bool keep);

#endif
