/* What the two sides of a TCP connection of the world tell each other about segments, lowered to
 * what this node's wire takes: the world believes in an ordinary wire wherever it runs.
 *
 * It is told when a connection begins. One that began where the wire takes more, and comes here
 * with the world, loses what is larger. */
#ifndef EIDOLON_DRIVERS_SEGMENT_SIZE_H
#define EIDOLON_DRIVERS_SEGMENT_SIZE_H

#include <stddef.h>
#include <stdint.h>

/* In an Ethernet frame that begins a TCP connection (SYN), lower the largest segment
 * that its sender takes (RFC 9293, 3.7.1) to what fits a packet of `packet_bytes_max`. Any other
 * frame, and a malformed one, stays as it is. */
void segment_size_limit(uint8_t *frame, size_t bytes, unsigned packet_bytes_max);

#endif
