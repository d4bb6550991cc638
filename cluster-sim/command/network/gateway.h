/* The way out: libslirp as the network's gateway (10.77.0.2). The way in has the same address (port_forward.h). For IPv6 it is a router that
 * advertises fd77::/64 when it is asked, and only then; fd77::2 is this machine's ::1.
 *
 * Promises: needs no privileges and changes nothing on the host's network. A program in the world can open connections outwards, as under
 * QEMU's user network, but never to a cluster's terminal (admission.h).
 *
 * An offline world, and that of a directory with the file `isolated`, can only find the gateway, by
 * ARP and neighbour discovery. Its connections over IPv4 are refused, and all else is dropped. */
#ifndef EIDOLON_COMMAND_GATEWAY_H
#define EIDOLON_COMMAND_GATEWAY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "cluster-sim/command/base/poll.h"

struct Slirp;

struct gateway {
    struct Slirp *slirp;
    struct poll_set *set;        /* while slirp fills or reads it */
    /* A frame from outside; borrowed. */
    void (*output)(void *context, const uint8_t *frame, size_t bytes);
    void *context;
    bool is_isolated;
};

/* `output` and `context` are set by the caller before. False: libslirp refused. */
bool gateway_init(struct gateway *gateway);

/* Is the frame for the gateway, by its destination MAC address? */
bool gateway_takes(const uint8_t *frame);

/* A frame that reached the gateway's port, at least COMMAND_FRAME_BYTES_MIN long; borrowed. One for somebody else's address is dropped. */
void gateway_input(struct gateway *gateway, const uint8_t *frame, size_t bytes, bool is_offline);

void gateway_fill(struct gateway *gateway, struct poll_set *set);
void gateway_serve(struct gateway *gateway, struct poll_set *set, bool poll_failed);

#endif
