/* Datagram sockets of the network, which are all of KIND_UDP: UDP, ICMP echo and raw ICMP.
 *
 * udp.c receives, udp_send.c sends, multicast.c has the options of groups, icmp.c what is special
 * about ICMP. */
#ifndef OBJECTS_LINUX_SOCKETS_UDP_H
#define OBJECTS_LINUX_SOCKETS_UDP_H

#include <linux/udp.h>

#include "objects/linux/sockets/ip.h"
#include "objects/network/datagram/datagram.h"

#define IP_HEAD_BYTES 20
#define IP6_HEAD_BYTES 40
#define SOL_RAW 255
#define ICMP_FILTER 1 /* at SOL_RAW, and as ICMP6_FILTER at IPPROTO_ICMPV6 */

/* Rarely used state, allocated on demand. */
struct udp_annex {
    uint8_t *corked; /* the datagram that MSG_MORE or UDP_CORK has begun; NULL: none */
    uint32_t corked_bytes;
    struct dispatch corked_how;
    uint32_t blocked_types[8]; /* raw ICMP: a bit per filtered type */
    uint8_t multicast_link;    /* by IP_MULTICAST_IF; 0: none */
    uint8_t reserved[15];
};

/* Made on first use. NULL: there is no memory. */
struct udp_annex *udp_annex(struct socket *socket);

/* -- udp_send.c -- */

/* As ip_route_to, also for broadcast and multicast; `link` is the program's choice for those, or 0.
 * -EACCES: SO_BROADCAST is not set. */
int64_t udp_route_to(const struct socket *socket, const struct endpoint *remote,
                     const struct endpoint *source, unsigned link, struct route *route);
int64_t udp_socket_send(struct socket *socket, const void *data, size_t bytes,
                        struct ancillary *ancillary);
/* Sends the corked datagram, if there is one. Without room it is lost. */
void udp_uncork(struct socket *socket);

/* -- multicast.c -- */

/* As setsockopt, for any socket that has that level. -ENOPROTOOPT: the option is none of these. */
int64_t multicast_set(struct socket *socket, int level, int option, uint64_t user_at,
                      uint32_t bytes);

/* -- icmp.c -- */

/* The options of raw sockets. -ENOPROTOOPT: it is none of these. icmp_get returns the bytes. */
int64_t icmp_set(struct socket *socket, int level, int option, uint64_t user_at, uint32_t bytes);
int64_t icmp_get(const struct socket *socket, int level, int option, uint32_t value[8]);
/* Whether ICMP_FILTER of a raw socket refuses the packet, which has its whole ICMP header. */
bool icmp_is_blocked(const struct socket *socket, const uint8_t *packet);
/* An echo socket sends nothing but echo requests. */
bool icmp_may_send(const struct socket *socket, const uint8_t *message, size_t bytes);

#endif
