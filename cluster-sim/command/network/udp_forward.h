/* One UDP forward: turns the datagrams of a local socket into frames, and replies back.
 *
 * The target sees a client at the gateway's address, with the client's own port, or a nearby one if
 * another client has that. Only what the forwarded port sends to a port that has been a client's is
 * a reply; all else is the gateway's.
 * Datagrams of any size pass, in fragments. Nothing is queued or repeated. */
#ifndef EIDOLON_COMMAND_NETWORK_UDP_FORWARD_H
#define EIDOLON_COMMAND_NETWORK_UDP_FORWARD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct udp_forward;

/* `descriptor`: bound, non-blocking, borrowed. Returned, for free(3). NULL: there is no memory. */
struct udp_forward *udp_forward_new(int descriptor, const uint8_t address[4], uint16_t port);

/* Pass on what clients have sent, at most COMMAND_DATAGRAMS_A_ROUND. */
void udp_forward_serve(struct udp_forward *forward);

/* Take a frame that came to the gateway. False: it is no reply of this forward. */
bool udp_forward_input(struct udp_forward *forward, const uint8_t *frame, size_t bytes);

#endif
