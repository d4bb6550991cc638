/* Keeps the node's filter for broadcast and multicast (include/abi/frame_filter.h) up to date.
 *
 * A datagram socket subscribes with its port, unless it is bound to a unicast address. One with an
 * ephemeral port subscribes only if it has joined a group or set SO_BROADCAST. */
#ifndef OBJECTS_NETWORK_SUBSCRIPTION_H
#define OBJECTS_NETWORK_SUBSCRIPTION_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* A port, an address or a membership has changed. O(1). */
void subscription_note_change(void);
/* The world may now run on a node that lacks the filter. */
void subscription_note_resume(void);

/* Whether subscription_write has to be called. O(1). */
bool subscription_is_stale(void);
/* Writes the frame for the node, which the caller must send, and returns its bytes. 0: the node
 * needs none. */
size_t subscription_write(uint8_t *frame);

#endif
