/* The way in: forwards from ports of 127.0.0.1 to ports of the world and of nodes.
 *
 * Promises: listens on 127.0.0.1 only. A connection opens as soon as the other side answers, and
 * a client that has left by then was never there. The world's terminal gives a prompt to whoever
 * reaches it: only the owner of the cluster's folder and root come in there, whichever forward
 * they take, and never a world (admission.h); others get a sentence. The same holds for screens.
 * At most COMMAND_FORWARDS_MAX forwards and COMMAND_CONNECTIONS_MAX
 * connections; more clients wait in line. Where the world is on a network of its own, all go through
 * a tunnel (tunnel.h). */
#ifndef EIDOLON_COMMAND_NETWORK_PORT_FORWARD_H
#define EIDOLON_COMMAND_NETWORK_PORT_FORWARD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "cluster-sim/command/base/limits.h"
#include "cluster-sim/command/base/poll.h"
#include "cluster-sim/command/network/connection.h"
#include "cluster-sim/command/network/forward_rule.h"
#include "cluster-sim/command/network/tunnel.h"
#include "cluster-sim/command/network/udp_forward.h"
#include "include/status.h"

struct forward {
    struct forward_rule rule;
    struct udp_forward *udp; /* NULL: TCP */
    int listener;
    int poll_index;
};

struct way_in {
    struct forward forwards[COMMAND_FORWARDS_MAX];
    unsigned forward_count;
    struct connection connections[COMMAND_CONNECTIONS_MAX];
    struct tunnel *tunnel; /* carries all connections of a cluster on hosts; NULL: of another */
    uid_t owner;           /* of the cluster */
    uint64_t accept_ms;    /* clients are taken from then on */
    uint64_t refusal_reported_ms;
};

/* Works in the cluster's folder, whose owner may enter. `output` gets each frame that leaves; it
 * borrows it. False: the folder cannot be read. */
MUST_CHECK bool way_in_init(struct way_in *way_in,
                            void (*output)(void *context, const uint8_t *frame, size_t bytes),
                            void *context);

/* Take a frame (COMMAND_FRAME_BYTES_MIN or longer) that came to the gateway. False: it is not for
 * the way in alone. */
bool way_in_input(struct way_in *way_in, const uint8_t *frame, size_t bytes);

/* The world has gone back to a moment, and says nothing to the clients that it had: they get a reset. */
void way_in_rewound(struct way_in *way_in);

void way_in_fill(struct way_in *way_in, struct poll_set *set, uint64_t now_ms);
void way_in_serve(struct way_in *way_in, const struct poll_set *set);

/* Open a forward, or find an open one that matches `rule`. `*opened` is its host port.
 * FULL: COMMAND_FORWARDS_MAX are open. BUSY: the host port is taken. REFUSED: it is privileged.
 * UNSUPPORTED: UDP through a tunnel. NO_MEMORY: also for want of a descriptor. */
MUST_CHECK enum status way_in_forward(struct way_in *way_in, struct forward_rule rule,
                                      uint16_t *opened);

/* Close the forwards that match; their connections stay. False, and nothing is closed: no forward
 * to the terminal would be left. */
MUST_CHECK bool way_in_close(struct way_in *way_in, const struct forward_rule *pattern);

#endif
