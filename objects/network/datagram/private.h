/* Internals of datagram.h, for datagram.c, send.c, fanout.c, groups.c, subscription.c and
 * netns/. */
#ifndef OBJECTS_NETWORK_DATAGRAM_PRIVATE_H
#define OBJECTS_NETWORK_DATAGRAM_PRIVATE_H

#include <lwip/udp.h>

#include "objects/network/datagram/datagram.h"
#include "objects/network/ipv6/routes.h"

#define DGRAM_RANDOM_PORT 0x80u /* beside the flags of dgram_set_flags */

#define MESSAGE_HEAD_BYTES 8 /* of UDP, and of ICMP */
#define ECHO_ID_OFFSET 4

struct dgram_socket {
    /* An ICMP socket's pcb only holds the addresses, and is not in lwIP's list. */
    struct udp_pcb *port;
    struct datagram *first, *last; /* the receive queue; `last` is valid only with `first` */
    unsigned count, buffers;       /* queued datagrams and pbufs */
    uint32_t bytes, bytes_max;     /* queued bytes, and their limit (0: none) */
    const void *filter_owner;
    uint8_t error_flags, type, link, flags;
    enum network_status failure; /* the pending error */
    struct kept_icmp_error *icmp_errors;
};

/* Allocates a pcb, leaving the resolver's reserve. NULL: none is left. */
struct udp_pcb *dgram_new_port(void);
unsigned dgram_netns(const struct dgram_socket *dgram);
/* NULL: the port is not a program's. */
struct dgram_socket *dgram_of(const struct udp_pcb *port);
/* The list of ICMP sockets' pcbs, like lwIP's udp_pcbs. */
const struct udp_pcb *dgram_icmp_ports(void);

/* Whether the pcb matches these endpoints and `link` (0: any). */
bool dgram_is_between(const struct udp_pcb *port, unsigned netns, const struct endpoint *local,
                      const struct endpoint *remote, unsigned link);
/* Whether the receive queue has room for a datagram of `buffers` pbufs. */
bool dgram_has_room(const struct dgram_socket *dgram, unsigned buffers);
/* Consumes `data`, laid out as in struct screened: queues or drops it. */
void dgram_enqueue(struct dgram_socket *dgram, struct pbuf *data, const uint8_t *head,
                   unsigned link);
/* As above, for the UDP socket that matches in `netns`, which is not NETNS_FIRST. */
void dgram_deliver(unsigned netns, struct pbuf *data, const uint8_t *head);
/* Whether memory is available for sending. */
bool dgram_may_send(const struct dgram_socket *dgram);

#endif
