/* Checks and counts IP fragments. lwIP reassembles them, within the limits of lwipopts.h.
 *
 * TCP fragments are refused: TCP sizes its own segments, and the kernel's port filter sees only
 * whole headers. */
#ifndef OBJECTS_NETWORK_FRAGMENTS_H
#define OBJECTS_NETWORK_FRAGMENTS_H

#include <stdbool.h>
#include <stddef.h>

struct abi_frame_slot;

/* Whether the frame is an IPv4 fragment that is malformed, or neither UDP nor ICMP. */
bool pieces_refuse(const struct abi_frame_slot *slot);

/* The frames needed for a UDP payload of `bytes`; an upper bound for IPv6. */
unsigned fragments_count(size_t bytes, bool six);

#endif
