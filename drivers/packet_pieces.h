/* Packets of the world that are longer than this node's wire takes leave in pieces (RFC 791, 3.2;
 * RFC 8200, 4.5). The world knows ordinary wires only, as it may go on where the wire is another
 * one. TCP needs none of this: segment_size.h sees to that. */
#ifndef EIDOLON_DRIVERS_PACKET_PIECES_H
#define EIDOLON_DRIVERS_PACKET_PIECES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Is the frame a packet of IP, all of it inside, that may be cut? */
bool packet_may_be_cut(const uint8_t *frame, size_t bytes);

/* Make the next piece of such a packet of IPv4 in `piece`, for a wire that takes packets of `packet_bytes_max`
 * bytes (76 at least). `done`: bytes of its content that have left; 0 at first. Returns the piece's
 * bytes as a frame; 0: there is none left. */
size_t packet_next_piece(const uint8_t *frame, unsigned packet_bytes_max, size_t *done,
                         uint8_t *piece);

/* Likewise of IPv6, where a whole packet has no number yet: it gets `number`. */
size_t packet_next_piece6(const uint8_t *frame, unsigned packet_bytes_max, uint32_t number,
                          size_t *done, uint8_t *piece);

#endif
