/* The hook for socket filters (SO_ATTACH_FILTER): a socket's owner inspects each packet. */
#ifndef OBJECTS_NETWORK_FILTER_H
#define OBJECTS_NETWORK_FILTER_H

#include <stddef.h>
#include <stdint.h>

struct pbuf;

struct filter_input {
    const uint8_t *data; /* starts at the transport header; for raw ICMPv4, at `head` */
    size_t bytes;
    const uint8_t *head; /* the fixed part of the IP header; NULL: there is none */
    unsigned link;
};

/* How many bytes the owner keeps, at most packet->bytes; 0: the packet is dropped. The layer above
 * defines it, and must not call the network from there. */
size_t filter_ask_owner(const void *owner, const struct filter_input *packet);

/* The same for the bytes of `packet` from `offset` on. 0 also if there is no memory. */
size_t filter_packet(const void *owner, struct pbuf *packet, size_t offset, const uint8_t *head,
                     unsigned link);

#endif
