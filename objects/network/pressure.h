/* Shares buffers, memory and connections when they are scarce (BOUND in README.md).
 *
 * network.c asks it about each arriving packet. What sockets ask of it is declared in network.h.
 * A refused packet is lost, as on a wire, and its sender repeats it. */
#ifndef OBJECTS_NETWORK_PRESSURE_H
#define OBJECTS_NETWORK_PRESSURE_H

#include <stdbool.h>

#include "objects/network/heads.h"

/* A frame from the ring may not have a buffer. */
bool pressure_refuses_frame(const struct heads *heads);
/* It would open one connection too many, or its data would take the last memory. `is_own`: the
 * world has sent it, so it lies in the heap. */
bool pressure_refuses_packet(const struct heads *heads, bool is_own);

/* If buffers are scarce, free what one connection has received behind a gap. */
void pressure_drop_out_of_order(void);
/* Wake the senders that network_may_hold has refused, if there is memory again. */
void pressure_poll(void);

#endif
