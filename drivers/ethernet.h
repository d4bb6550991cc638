/* Ethernet, ARP and IP headers as far as the drivers look at them (RFC 826, RFC 791, RFC 8200, RFC 9293): offsets into a frame. */
#ifndef EIDOLON_DRIVERS_ETHERNET_H
#define EIDOLON_DRIVERS_ETHERNET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

enum {
    ETHERNET_DESTINATION = 0,
    ETHERNET_SOURCE = 6,
    ETHERNET_TYPE = 12,
    ETHERNET_HEADER_BYTES = 14,
    ETHERNET_ADDRESS_BYTES = 6,
    ETHERNET_FRAME_BYTES_MIN = 60,     /* shorter frames are padded with zeros */
    ETHERNET_TYPE_IPV4 = 0x0800,
    ETHERNET_TYPE_ARP = 0x0806,
    ETHERNET_TYPE_IPV6 = 0x86dd,
    ETHERNET_TYPE_VLAN = 0x8100,       /* IEEE 802.1Q: a tag precedes the real type */
    ETHERNET_TAG_CONTROL = 14,         /* priority and VLAN id */
    ETHERNET_TAG_ID = 0x0fff,
    ETHERNET_TAG_BYTES = 4,            /* not counted in the MTU */

    ARP_FIXED = 14,                    /* hardware and protocol, their address sizes: the same in every packet */
    ARP_FIXED_BYTES = 6,
    ARP_OPERATION = 20,
    ARP_SENDER_HARDWARE = 22,
    ARP_SENDER_ADDRESS = 28,
    ARP_TARGET_HARDWARE = 32,
    ARP_TARGET_ADDRESS = 38,
    ARP_FRAME_BYTES = 42,
    ARP_OPERATION_REQUEST = 1,
    ARP_OPERATION_REPLY = 2,

    IPV4_VERSION = 14,
    IPV4_TOTAL_BYTES = 16,             /* of the packet, from its header on */
    IPV4_FRAGMENT = 20,                /* flags, and where the fragment begins */
    IPV4_FRAGMENT_START = 0x1fff,
    IPV4_FRAGMENT_MORE = 0x2000,
    IPV4_FRAGMENT_NEVER = 0x4000,
    IPV4_PROTOCOL = 23,
    IPV4_CHECKSUM = 24,
    IPV4_SOURCE = 26,
    IPV4_DESTINATION = 30,
    IPV4_HEADER_BYTES_MIN = 20,
    IPV4_PROTOCOL_ICMP = 1,
    IPV4_PROTOCOL_TCP = 6,
    IPV4_PROTOCOL_UDP = 17,
    IPV4_ADDRESS_BYTES = 4,

    IPV6_VERSION = 14,
    IPV6_CONTENT_BYTES = 18,
    IPV6_PROTOCOL = 20,                /* TCP and UDP as above */
    IPV6_HOPS = 21,
    IPV6_SOURCE = 22,
    IPV6_DESTINATION = 38,
    IPV6_CONTENT = 54,
    IPV6_HEADER_BYTES = 40,
    IPV6_PROTOCOL_OPTIONS = 0,
    IPV6_PROTOCOL_PIECE = 44,
    IPV6_PROTOCOL_ICMP = 58,
    IPV6_ADDRESS_BYTES = 16,
    IPV6_GROUP_HARDWARE = 0x33,        /* the first two bytes of a group's hardware address */
    IPV6_PIECE_PLACE = 2,              /* from the start of a piece's header: where it begins, and a flag */
    IPV6_PIECE_START = 0xfff8,
    IPV6_PIECE_MORE = 1,
    IPV6_PIECE_NUMBER = 4,             /* of the packet that it is of */
    IPV6_PIECE_BYTES = 8,

    TCP_SOURCE_PORT = 0,               /* from the start of the TCP header */
    TCP_DESTINATION_PORT = 2,
    TCP_SEQUENCE = 4,
    TCP_HEADER_WORDS = 12,             /* in the upper four bits */
    TCP_FLAG_BITS = 13,
    TCP_CHECKSUM = 16,
    TCP_HEADER_BYTES_MIN = 20,
    TCP_FLAG_SYN = 2,
    TCP_FLAG_RST = 4,
    TCP_FLAG_ACK = 16,
};

static inline uint16_t ethernet_read16(const uint8_t *at)
{
    return (uint16_t)(at[0] << 8 | at[1]);
}

static inline void ethernet_write16(uint8_t *at, uint16_t value)
{
    at[0] = (uint8_t)(value >> 8);
    at[1] = (uint8_t)value;
}

static inline uint32_t ethernet_read32(const uint8_t *at)
{
    return (uint32_t)ethernet_read16(at) << 16 | ethernet_read16(at + 2);
}

static inline bool ethernet_same(const uint8_t *a, const uint8_t *b)
{
    return memcmp(a, b, ETHERNET_ADDRESS_BYTES) == 0;
}

static inline bool ethernet_same_ipv4(const uint8_t *a, const uint8_t *b)
{
    return memcmp(a, b, IPV4_ADDRESS_BYTES) == 0;
}

/* Removes a tag with VLAN id 0, which only carries a priority (IEEE 802.1Q), and returns the frame's
 * new start. It stays in front of a second tag, or the untagged network could reach a VLAN. */
static inline uint8_t *ethernet_strip_priority(uint8_t *frame, size_t *bytes)
{
    if (*bytes < ETHERNET_HEADER_BYTES + ETHERNET_TAG_BYTES ||
        ethernet_read16(frame + ETHERNET_TYPE) != ETHERNET_TYPE_VLAN ||
        (ethernet_read16(frame + ETHERNET_TAG_CONTROL) & ETHERNET_TAG_ID) != 0 ||
        ethernet_read16(frame + ETHERNET_TYPE + ETHERNET_TAG_BYTES) == ETHERNET_TYPE_VLAN) {
        return frame;
    }
    *bytes -= ETHERNET_TAG_BYTES;
    return memmove(frame + ETHERNET_TAG_BYTES, frame, ETHERNET_TYPE);
}

/* Is the frame a whole ARP packet for IPv4 over Ethernet? */
static inline bool ethernet_is_arp(const uint8_t *frame, size_t bytes)
{
    static const uint8_t fixed[ARP_FIXED_BYTES] = {0, 1, 8, 0, 6, 4};
    return bytes >= ARP_FRAME_BYTES && ethernet_read16(frame + ETHERNET_TYPE) == ETHERNET_TYPE_ARP &&
           memcmp(frame + ARP_FIXED, fixed, ARP_FIXED_BYTES) == 0;
}

/* Is the frame a whole packet of IPv6? */
static inline bool ethernet_is_ipv6(const uint8_t *frame, size_t bytes)
{
    return bytes >= IPV6_CONTENT && ethernet_read16(frame + ETHERNET_TYPE) == ETHERNET_TYPE_IPV6 && frame[IPV6_VERSION] >> 4 == 6 &&
           ethernet_read16(frame + IPV6_CONTENT_BYTES) <= bytes - IPV6_CONTENT;
}

#endif
