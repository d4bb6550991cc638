/* Datagrams that are longer than a frame come and go in pieces (fragments), which lwIP puts
 * together. lwipopts.h has the bounds on what waits for its missing pieces.
 *
 * TCP cuts its own segments, so none of it comes in pieces rightly. And the kernel, which keeps
 * strangers from some ports, sees whole headers only. */
#ifndef OBJECTS_PIECES_H
#define OBJECTS_PIECES_H

#include <stdbool.h>
#include <stddef.h>

struct abi_frame_slot;

/* Is the frame a piece of IPv4 that no datagram can have, or one of another protocol than UDP and ICMP? */
bool pieces_refuse(const struct abi_frame_slot *slot);

/* In how many frames a datagram with `bytes` bytes of data leaves; by IPv6, at most. */
unsigned pieces_of(size_t bytes, bool six);

#endif
