/* Parses IPv4, IPv6 and TCP headers, for code that inspects a packet before lwIP does. Checksums
 * are not verified. All pointers point into the packet. */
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
    const uint8_t *content; /* the IP payload */
    size_t bytes;           /* payload bytes present */
    size_t declared_bytes;  /* payload length according to the header */
    uint8_t protocol;       /* of the payload; 0: not an IP packet */
    bool six;
    uint8_t netns; /* the receiving namespace; NETNS_FIRST unless the caller sets it */
};

static inline unsigned heads_read16(const uint8_t *at)
{
    return at[0] * 256u + at[1];
}

/* Parse an IP packet, possibly truncated, or an Ethernet frame. Both are borrowed. */
struct heads heads_of_packet(const uint8_t *packet, size_t bytes);
struct heads heads_of_frame(const struct abi_frame_slot *slot);

/* Whether the packet's `source` or `target` is that address. */
bool heads_names(const struct heads *heads, const uint8_t *which, const ip_addr_t *address);

/* Copies the TCP header. False: not TCP, or too short. */
bool heads_segment(const struct heads *heads, struct tcp_hdr *segment);

/* Whether it is UDP, an IPv6 fragment, or a TCP segment with data. */
bool heads_tell_of_data(const struct heads *heads);

/* Look up the segment's connection, or return NULL. Only the second finds those in TIME-WAIT. */
struct tcp_pcb *heads_connection(const struct heads *heads, struct tcp_hdr *segment);
struct tcp_pcb *heads_time_wait(const struct heads *heads, struct tcp_hdr *segment);
/* The connection of a segment that leaves the world, or NULL. */
const struct tcp_pcb *heads_sender(const struct heads *heads);

#endif
