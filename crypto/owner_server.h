/* The server side of the owner's protocol (crypto/owner_link.h), for the host's agent, the built-in
 * agent and the installer. It never blocks or allocates, and does I/O only through callbacks.
 *
 * Strangers (clients that have not authenticated yet), owners and monitors have separate slots, so
 * no stranger evicts an authenticated client. A new owner or monitor evicts the longest idle one of
 * its class. A new stranger evicts the oldest stranger of the source address that has the most. The
 * address from which the owner last authenticated always keeps one slot.
 *
 * A guest (owner_link_make_guest) keeps a stranger's slot and deadline, and gets one request.
 *
 * One poll does at most one handshake step, and decrypts about OWNER_SERVER_ROUND_BYTES at most.
 * Handshakes are rate-limited, and served in order of arrival. Bounds are in crypto/limits.h.
 *
 * Not callable from a trap. The transport's callbacks must not call the server. `asked` may call
 * owner_server_answer, owner_server_answer_data and the setters. */
#ifndef EIDOLON_CRYPTO_OWNER_SERVER_H
#define EIDOLON_CRYPTO_OWNER_SERVER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "crypto/owner_link.h"

/* Non-blocking byte streams. `connection` is the handle given to owner_server_accept. */
struct owner_transport {
    void *context;
    /* Both return the number of bytes copied; 0: none now; negative: the connection has ended. */
    ptrdiff_t (*read)(void *context, int connection, void *buffer, size_t bytes);
    ptrdiff_t (*write)(void *context, int connection, const void *data, size_t bytes);
    /* Called exactly once for each accepted connection. The handle must be valid until then. */
    void (*close)(void *context, int connection);
};

/* Pointers are valid only during the call of `asked`. */
struct owner_request {
    uint64_t ticket; /* never 0. The upper 32 bits identify the connection */
    const char *line;
    uint32_t within_ms; /* the client's timeout */
    const uint8_t *data;
    size_t data_bytes; /* 0..OWNER_DATA_BYTES_MAX */
    bool wants_data;   /* the reply may carry data */
};

struct owner_server_config {
    struct owner_link_config link; /* NODE_SIDE, with the owner's public key */
    /* Slots, of owner_link_memory_bytes each: at least 2, 1 and 0. */
    unsigned strangers_max, owners_max, monitors_max;
    bool admits_guests; /* for what agent_guest_may_ask allows */
    struct owner_transport transport;
    void *context;
    /* Return true to accept the request, which must then be answered, at once or later. Return
     * false for back-pressure: every poll offers it again, and its connection is not read until it
     * is accepted; after `within_ms` without progress, the connection is closed.
     * Of a monitor's requests, only those that include/agent/rules.h allows arrive here. */
    bool (*asked)(void *context, const struct owner_request *request);
};

/* A roster's administrators, and the signer of a proposal. */
enum { OWNER_KEYS_MAX = 9 };
struct owner_keys {
    unsigned count; /* from 1. An offer that claims none is tried with the first */
    uint8_t of[OWNER_KEYS_MAX][IDENTITY_PUBLIC_BYTES];
};

struct owner_server;

/* The size of owner_server_init's memory, which needs alignment 64 but no zeroing. */
size_t owner_server_memory_bytes(const struct owner_server_config *config);

/* Takes `memory`. `config` is copied; what it points to is borrowed. */
struct owner_server *owner_server_init(void *memory, const struct owner_server_config *config);

/* Close all connections. The server remains usable. */
void owner_server_close(struct owner_server *server);

/* Replace the owners' keys, and end the connections and handshakes of all others. */
void owner_server_set_owners(struct owner_server *server, const struct owner_keys *keys);

/* Replace the read-only key (NULL: none), and end the previous one's connections. */
void owner_server_set_monitor(struct owner_server *server, const uint8_t *public_key);
/* The same for the follow key. Its clients are monitors that may ask more. */
void owner_server_set_follow_key(struct owner_server *server, const uint8_t *public_key);

/* Take a new connection. `source` identifies the client's IP address. Does no cryptography. It may
 * close another connection, so the transport needs one more handle than there are slots. */
void owner_server_accept(struct owner_server *server, int connection, uint64_t source,
                         uint64_t now_ns);

/* Read, dispatch, write and enforce timeouts. Call it when the transport has input or room, when
 * `asked` can accept a request that it declined, and at the deadline. */
void owner_server_poll(struct owner_server *server, uint64_t now_ns);

/* When the next poll is due, regardless of the transport. 0: now. UINT64_MAX: never. */
uint64_t owner_server_deadline_ns(const struct owner_server *server);

/* What a connection waits for, for a caller that uses poll(2). */
bool owner_server_wants_read(const struct owner_server *server, int connection);
bool owner_server_wants_write(const struct owner_server *server, int connection);

/* Reply to `ticket`, and write what the transport takes. The last line of `text` is `ok` or
 * `error NAME sentence`. If it is not, if the reply is too long, or if it has data that the request
 * did not want, the client gets an error. Does nothing if the client has disconnected. */
void owner_server_answer(struct owner_server *server, uint64_t ticket, const char *text);
void owner_server_answer_data(struct owner_server *server, uint64_t ticket, const char *text,
                              const void *data, size_t data_bytes);

/* Whether the connection that sent `ticket` is still open. */
bool owner_server_is_connected(const struct owner_server *server, uint64_t ticket);

#endif
