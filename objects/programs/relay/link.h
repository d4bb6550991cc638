/* The calls of one link. It connects when a call waits, and reconnects until that has its reply.
 *
 * 1. A call enters the stream of at most one session, which runs it at most once.
 * 2. If that session is gone, the call is lost. Calls that have entered no stream continue.
 * 3. A call enters a stream only if the peer was heard within FRESH_MS. A rewind ends connections
 *    silently, and would otherwise cost the next call, however much later that is made.
 * 4. No timer runs for long unless a call waits. */
#ifndef OBJECTS_PROGRAMS_RELAY_LINK_H
#define OBJECTS_PROGRAMS_RELAY_LINK_H

#include "objects/programs/relay/callers.h"
#include "objects/programs/relay/peer.h"

struct link {
    /* Set by links.c. */
    json_t *record; /* store.h; NULL: this entry is free */
    uint64_t id;
    struct token token;
    uint8_t digest[DIGEST_BYTES];
    char server[RELAY_ID_DIGITS + 3]; /* UID-SERVER of its references */
    bool is_cloned;
    ino_t inode; /* of its name */

    struct listener name, references;
    struct watch timer;
    struct peer *peer; /* or NULL; it has a stream once it is welcomed */
    struct stream stream;
    struct link_call *calls; /* oldest first */
    unsigned call_count;
    json_int_t last_call;
    uint64_t instance, attempt, session;
    uint64_t heard_ms, retry_ms, delay_ms;
    const char *problem; /* why the last connection ended, or NULL */
    bool is_revoked;
};

/* Prepares the listeners, but does not open them. */
void link_init(struct link *link);
/* Drops the connection. Calls continue, at the record's present address. */
void link_reconnect(struct link *link);
/* After a rewind of this world: all calls are lost, since the other history may have sent them. */
void link_restart(struct link *link);
/* Fails all calls, and closes the listeners. */
void link_end(struct link *link);

/* Tests a token with its own event loop. Returns NULL, or why it does not work. */
const char *link_test(const char *address, const struct token *token);

#endif
