/* Long TCP segments between sockets of one world, like Linux's generic segmentation offload.
 *
 * A connection's MSS stays as negotiated, and with it its window updates, Nagle's rule and its
 * congestion control. A long write is queued in longer segments, which are split only where a
 * window ends. No connection has any state for this. */
#ifndef OBJECTS_NETWORK_GSO_H
#define OBJECTS_NETWORK_GSO_H

#include <stdint.h>

struct stream;
struct tcp_pcb;

/* The longest segment that an open stream may queue now: its MSS, or more. */
uint16_t gso_segment_bytes(const struct stream *stream);

/* For tcp_output: splits the first unsent segment if only a part of it, at least an MSS, fits into
 * `window` bytes. Without memory it does nothing, and lwIP's timers try again. */
void gso_fit_unsent(struct tcp_pcb *connection, uint32_t window);

#endif
