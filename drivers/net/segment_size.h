/* TCP MSS clamping to this node's MTU. The world assumes the standard MTU wherever it runs.
 *
 * The MSS is exchanged only at connection setup. A connection that began on a link with a larger
 * MTU, and moves here with the world, loses its oversized segments. */
#ifndef EIDOLON_DRIVERS_SEGMENT_SIZE_H
#define EIDOLON_DRIVERS_SEGMENT_SIZE_H

#include <stddef.h>
#include <stdint.h>

/* Lower the MSS option (RFC 9293, 3.7.1) of a SYN to fit an MTU of `packet_bytes_max`. Other
 * Ethernet frames, and malformed ones, are unchanged. */
void segment_size_limit(uint8_t *frame, size_t bytes, unsigned packet_bytes_max);

#endif
