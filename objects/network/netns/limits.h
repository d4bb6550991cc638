/* Bounds of network namespaces, with their reasons. */
#ifndef OBJECTS_NETWORK_NETNS_LIMITS_H
#define OBJECTS_NETWORK_NETNS_LIMITS_H

/* Besides the first. Each takes one of lwIP's interface indexes, which have 8 bits. */
#define NETNS_MAX 223u
/* Of all namespaces together. Each takes one of the world's connections or 1,024 UDP sockets. */
#define PUBLISHED_PORTS_MAX 256u
/* That one translated UDP port remembers, in 3 KiB. A new peer replaces the oldest. */
#define UDP_NAT_PEERS_MAX 256u

#endif
