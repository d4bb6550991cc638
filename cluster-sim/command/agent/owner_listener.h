/* The sockets under the agent's server (crypto/owner_server.h). Runs in the agent's event loop and
 * never blocks. */
#ifndef EIDOLON_COMMAND_OWNER_LISTENER_H
#define EIDOLON_COMMAND_OWNER_LISTENER_H

#include <stdint.h>

#include "cluster-sim/command/base/poll.h"
#include "crypto/owner_server.h"

enum {
    OWNER_LISTENER_STRANGERS_MAX = 8,
    OWNER_LISTENER_OWNERS_MAX = 16,
    OWNER_LISTENER_MONITORS_MAX = 8,
    OWNER_LISTENER_SLOTS =
        OWNER_LISTENER_STRANGERS_MAX + OWNER_LISTENER_OWNERS_MAX + OWNER_LISTENER_MONITORS_MAX,
};

struct owner_listener {
    struct owner_server *server;
    int descriptor;
    int poll_index;
    uint64_t accept_ms; /* accepting is paused until then */
    unsigned client_count;
    int clients[OWNER_LISTENER_SLOTS];
};

/* Listen on `port` (0: any) of the numeric IPv4 or IPv6 `address` (NULL: all). `*opened`, unless
 * NULL, gets the port. The slots and the transport of `config` are ignored. `listener` must not
 * move afterwards. Returns 0, or an errno value with nothing left open. */
MUST_CHECK int owner_listener_open(struct owner_listener *listener,
                                   const struct owner_server_config *config, const char *address,
                                   uint16_t port, uint16_t *opened);
void owner_listener_close(struct owner_listener *listener);

void owner_listener_fill(struct owner_listener *listener, struct poll_set *set, uint64_t now_ms);
void owner_listener_serve(struct owner_listener *listener, const struct poll_set *set,
                          uint64_t now_ms);

#endif
