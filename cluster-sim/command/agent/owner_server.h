/* Where a node's agent listens for the cluster's owner: TCP, over crypto/owner_link.h.
 *
 * Owns the listening socket and its connections. Promises: only who holds the owner's key is asked
 * what he wants; a stranger, a half-open connection or garbage costs nobody else his place. Of those
 * who have not proved themselves OWNER_SERVER_STRANGERS_MAX wait, each COMMAND_OWNER_PROOF_MS at most;
 * when one more comes, the one that has waited longest goes. Of the owner's own connections
 * OWNER_SERVER_LINKS_MAX stay; then the one that was silent longest goes. The same holds for those of a
 * monitor, which never take a place of the owner's, and are asked for nothing but what `may_look` lets
 * through.
 *
 * Used by the agent in its event loop; nothing blocks. */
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
    bool monitor;                          /* it says that it may only look */
    uint8_t front[OWNER_LINK_FRONT_BYTES]; /* its first bytes, which say so */
    size_t front_bytes;
    uint32_t serial;         /* of this connection, so that no answer goes to a later one */
    uint64_t since_ms;       /* it came, or said something last */
    struct owner_link *link; /* its memory stays with the place */
};

struct owner_server {
    struct owner_link_config config;
    struct owner_link_config monitor; /* the same with the monitor's key */
    bool has_monitor;
    int listener;
    int poll_index;
    uint64_t accept_ms; /* clients are taken from then on */
    uint32_t last_serial;
    struct owner_server_place places[OWNER_SERVER_PLACES];
    /* The owner wants to know `line`, within so many ms. Answer by owner_server_answer, at once or
     * later. `line` is borrowed. */
    void (*asked)(void *context, uint64_t ticket, const char *line, uint32_t within_ms);
    void *context;
    /* May somebody ask this who may only look? NULL: nothing. */
    bool (*may_look)(const char *line);
};

/* Listen on `port` of all addresses of this machine, or of `address` alone (IPv4 or IPv6 in
 * digits) unless it is NULL; `*opened`, unless NULL: the port (0 asks for any free one). `config`
 * is copied, what it points to is borrowed; its side is NODE_SIDE. Set `asked` before the first
 * round. Returns 0 or an errno value; nothing is open then. */
MUST_CHECK int owner_server_open(struct owner_server *server,
                                 const struct owner_link_config *config, const char *address,
                                 uint16_t port, uint16_t *opened);
void owner_server_close(struct owner_server *server);

/* From now on who holds `public_key` may look, and nobody else; NULL: nobody. */
void owner_server_set_monitor(struct owner_server *server, const uint8_t *public_key);

void owner_server_fill(struct owner_server *server, struct poll_set *set, uint64_t now_ms);
void owner_server_serve(struct owner_server *server, const struct poll_set *set, uint64_t now_ms);

/* The answer to `ticket`: lines, the last one `ok` or `error NAME sentence`. One that has no such
 * end, or is too long, arrives as an error. Whoever has left gets none. */
void owner_server_answer(struct owner_server *server, uint64_t ticket, const char *text);

#endif
