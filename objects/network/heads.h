/* What the head of a packet says, of IPv4 and of IPv6 alike: for those who look at it before lwIP
 * does. No checksum is verified here, and all that is pointed to lies within the packet. */
#ifndef OBJECTS_NETWORK_HEADS_H
#define OBJECTS_NETWORK_HEADS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <lwip/ip_addr.h>

struct abi_frame_slot;
struct tcp_hdr;
struct tcp_pcb;

struct heads {
    const uint8_t *source, *target;
    const uint8_t *content; /* behind the head of IP */
    size_t bytes;           /* of it that are there, */
    size_t told_bytes;      /* ... and that the head tells of */
    uint8_t protocol;       /* of the content; 0: it is no packet of IP */
    bool six;
    uint8_t netns; /* in which it arrives; the first, unless the caller sets it */
};

static inline unsigned heads_read16(const uint8_t *at)
{
    return at[0] * 256u + at[1];
}

/* Of a packet of which `bytes` are there, and of the one in a frame. Both are borrowed. */
struct heads heads_of_packet(const uint8_t *packet, size_t bytes);
struct heads heads_of_frame(const struct abi_frame_slot *slot);

/* Whether the packet's `source` or `target` is that address. */
bool heads_names(const struct heads *heads, const uint8_t *which, const ip_addr_t *address);

/* False: it is no segment of TCP, or too short for one. */
bool heads_segment(const struct heads *heads, struct tcp_hdr *segment);

/* Whether it is a datagram of UDP, a piece of one, or a segment with data. */
bool heads_tell_of_data(const struct heads *heads);

/* The connection for which the packet is a segment, or NULL. Only the second finds those in
 * TIME-WAIT. */
struct tcp_pcb *heads_connection(const struct heads *heads, struct tcp_hdr *segment);
struct tcp_pcb *heads_time_wait(const struct heads *heads, struct tcp_hdr *segment);

#endif
