/* Bounds of network namespaces, with their reasons. */
#ifndef OBJECTS_NETWORK_NETNS_LIMITS_H
#define OBJECTS_NETWORK_NETNS_LIMITS_H

/* Excluding NETNS_FIRST. Each takes one of lwIP's 8-bit interface indexes. */
#define NETNS_MAX 223u
/* The total over all namespaces. Each takes one of the world's connections or 1,024 UDP sockets. */
#define PUBLISHED_PORTS_MAX 256u
/* Peers that one NAT port remembers, in 3 KiB. A new one replaces the oldest. */
#define UDP_NAT_PEERS_MAX 256u

#endif
