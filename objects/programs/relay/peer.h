/* One TCP connection to another relay, with its channel (format.h). */
#ifndef OBJECTS_PROGRAMS_RELAY_PEER_H
#define OBJECTS_PROGRAMS_RELAY_PEER_H

#include "crypto/channel.h"
#include "objects/programs/relay/loop.h"
#include "objects/programs/relay/stream.h"

struct peer;

/* The first two return NULL, or a reason to close the connection. None may free its own peer. */
struct peer_handlers {
    const char *(*hello)(struct peer *peer, const struct hello *hello); /* optional */
    const char *(*frame)(struct peer *peer, const struct frame *frame);
    void (*closed)(struct peer *peer, const char *reason); /* the peer is freed afterwards */
};

struct peer {
    struct watch watch; /* its timer closes the connection; it first runs for ANSWER_MS */
    const struct peer_handlers *handlers;
    void *owner;
    struct stream *stream; /* set by the owner; what peer_flush sends */
    struct identity initiator;
    struct channel *channel;
    struct buffer output;
};

/* `address` is IPV4:PORT. The secret and version of `hello` are filled in. NULL: see errno. */
struct peer *peer_connect(const char *address, const struct token *token, struct hello hello,
                          const struct peer_handlers *handlers);
/* Takes `fd`, and borrows `identity` for the peer's life. NULL: no memory. */
struct peer *peer_accept(int fd, const struct identity *identity,
                         const struct peer_handlers *handlers);

/* Sends WELCOME or REFUSED. Like peer_flush, it calls no handler. */
void peer_greet(struct peer *peer, enum frame_kind kind, uint64_t session, uint64_t received);
void peer_flush(struct peer *peer);

/* Calls no handler. Accepts NULL. */
void peer_free(struct peer *peer);

#endif
