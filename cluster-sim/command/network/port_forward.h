/* Port forwards from this machine to the world and the nodes. `way_in` stands for the set of them.
 *
 * A connection opens when the target answers, and is dropped if its client has closed by then. The
 * world's terminal has no login, so every forward to it, or to a screen, admits only root and the
 * owner of the cluster's directory, and never a world (admission.h); others get an error message.
 * The desktop asks for a key, so its forward admits all users, but no world either. The limits are
 * COMMAND_FORWARDS_MAX and COMMAND_CONNECTIONS_MAX; further clients wait in the listen backlog. A
 * cluster on hosts is reached through a tunnel (tunnel.h). */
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
    unsigned connections_end; /* all from there on are free */
    struct tunnel *tunnel;    /* carries all connections of a cluster on hosts; else NULL */
    uid_t owner;              /* of the cluster */
    uint64_t accept_ms;       /* accepting is paused until then */
    uint64_t refusal_reported_ms;
    unsigned announcer; /* the port of the world's last ARP broadcast */
    uint64_t announced_ms;
};

/* Works in the cluster's directory, whose owner is admitted. `output` borrows each outgoing frame.
 * False: the directory cannot be read. */
MUST_CHECK bool way_in_init(struct way_in *way_in,
                            void (*output)(void *context, const uint8_t *frame, size_t bytes),
                            void *context);

/* Handle a frame (at least COMMAND_FRAME_BYTES_MIN) that the switch's port `sender` has addressed
 * to the gateway. False: it is not exclusively for a forward. */
bool way_in_input(struct way_in *way_in, unsigned sender, const uint8_t *frame, size_t bytes);

/* Call after a rewind: the world has forgotten its connections, so their clients get a reset. */
void way_in_rewound(struct way_in *way_in);

void way_in_fill(struct way_in *way_in, struct poll_set *set, uint64_t now_ms);
void way_in_serve(struct way_in *way_in, const struct poll_set *set);

/* Open a forward, or find an open one that matches `rule`. `*opened` is its host port.
 * FULL: COMMAND_FORWARDS_MAX are open. BUSY: the host port is taken. REFUSED: it is privileged.
 * UNSUPPORTED: UDP through a tunnel. NO_MEMORY: also for want of a descriptor.
 * INVALID: this machine lacks the address. */
MUST_CHECK enum status way_in_forward(struct way_in *way_in, struct forward_rule rule,
                                      uint16_t *opened);

/* Close the forwards that match; their connections stay. False, and nothing is closed: no forward
 * to the terminal would be left. */
MUST_CHECK bool way_in_close(struct way_in *way_in, const struct forward_rule *pattern);

#endif
