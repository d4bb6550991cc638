/* IP fragmentation of the world's packets that exceed this node's MTU (RFC 791, 3.2; RFC 8200,
 * 4.5). The world assumes the standard MTU, as it may resume on another link. TCP uses MSS clamping
 * instead (segment_size.h). */
#ifndef DRIVERS_IP_FRAGMENTS_H
#define DRIVERS_IP_FRAGMENTS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Whether the frame holds a complete IP packet that may be fragmented. */
bool packet_may_be_cut(const uint8_t *frame, size_t bytes);

/* Write the next IPv4 fragment to `piece`, for an MTU of `packet_bytes_max` (at least 76). `done`
 * counts the payload bytes sent, from 0. Returns the frame's size, or 0 at the end. */
size_t packet_next_piece(const uint8_t *frame, unsigned packet_bytes_max, size_t *done,
                         uint8_t *piece);

/* The same for IPv6. `number` is the identification, if the packet has no fragment header yet. */
size_t packet_next_piece6(const uint8_t *frame, unsigned packet_bytes_max, uint32_t number,
                          size_t *done, uint8_t *piece);

#endif
