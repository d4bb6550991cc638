/* The agent's TCP server for the cluster's owner, authenticated by crypto/owner_link.h.
 *
 * Owns the listening socket and its connections. Only authenticated clients can send requests. Each
 * class of client has its own slots, so half-open connections and garbage cannot evict the owner.
 * An unauthenticated client ("stranger") has COMMAND_OWNER_PROOF_MS for the handshake; a new one
 * evicts the oldest if their slots are full. Among the owner's connections ("links"), and among
 * monitors, the longest idle one is evicted. Monitors may only send what `may_look` accepts.
 *
 * Runs in the agent's event loop and never blocks. */
#ifndef EIDOLON_COMMAND_OWNER_SERVER_H
#define EIDOLON_COMMAND_OWNER_SERVER_H

#include <stdint.h>

#include "cluster-sim/command/base/limits.h"
#include "cluster-sim/command/base/poll.h"
#include "crypto/owner_link.h"

enum {
    OWNER_SERVER_STRANGERS_MAX = 8,
    OWNER_SERVER_LINKS_MAX = 8,
    OWNER_SERVER_MONITORS_MAX = 4,
    OWNER_SERVER_PLACES =
        OWNER_SERVER_STRANGERS_MAX + OWNER_SERVER_LINKS_MAX + OWNER_SERVER_MONITORS_MAX,
};

struct owner_server_place {
    int descriptor; /* -1: free */
    int poll_index;
    bool proved;
    bool monitor;                          /* it claims the read-only key */
    uint8_t front[OWNER_LINK_FRONT_BYTES]; /* its first bytes, which carry that claim */
    size_t front_bytes;
    uint32_t serial;         /* of this connection, so that no answer goes to a later one */
    uint64_t since_ms;       /* time of the accept, or of the last input */
    struct owner_link *link; /* stays allocated when the slot is freed */
};

struct owner_server {
    struct owner_link_config config;
    struct owner_link_config monitor; /* the same with the monitor's key */
    bool has_monitor;
    int listener;
    int poll_index;
    uint64_t accept_ms; /* accepting is paused until then */
    uint32_t last_serial;
    struct owner_server_place places[OWNER_SERVER_PLACES];
    /* Called for each request, with its timeout. Reply with owner_server_answer, at once or later.
     * `line` is borrowed. */
    void (*asked)(void *context, uint64_t ticket, const char *line, uint32_t within_ms);
    void *context;
    /* Is this request allowed with the read-only key? NULL: none is. */
    bool (*may_look)(const char *line);
};

/* Listen on `port` (0: any) of the numeric IPv4 or IPv6 `address` (NULL: all). `*opened`, unless
 * NULL, gets the port. `config` is copied shallowly; its side is NODE_SIDE. Set `asked` before the
 * first poll. Returns 0, or an errno value with nothing left open. */
MUST_CHECK int owner_server_open(struct owner_server *server,
                                 const struct owner_link_config *config, const char *address,
                                 uint16_t port, uint16_t *opened);
void owner_server_close(struct owner_server *server);

/* Replace the read-only key. NULL disables read-only access. */
void owner_server_set_monitor(struct owner_server *server, const uint8_t *public_key);

void owner_server_fill(struct owner_server *server, struct poll_set *set, uint64_t now_ms);
void owner_server_serve(struct owner_server *server, const struct poll_set *set, uint64_t now_ms);

/* Reply to `ticket`. The last line of `text` is `ok` or `error NAME sentence`; otherwise, or if it
 * is too long, the client gets an error. Does nothing if the client has disconnected. */
void owner_server_answer(struct owner_server *server, uint64_t ticket, const char *text);

#endif
