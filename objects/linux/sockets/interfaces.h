/* Network interfaces, as ioctl, netlink and /proc report them. Addresses and routes are in
 * objects/network/ipv6/routes.h. Programs can only set `lo` of a new namespace up or down. */
#ifndef OBJECTS_LINUX_SOCKETS_INTERFACES_H
#define OBJECTS_LINUX_SOCKETS_INTERFACES_H

#include <stdint.h>

#include "objects/network/ipv6/routes.h"
#include "objects/network/network.h"

#define INTERFACE_NAME_BYTES 16
#define INTERFACE_QUEUE_PACKETS 1000 /* Linux's default txqueuelen */

enum { METRIC_NEAR = 256, METRIC_ROUTER = 1024 }; /* Linux's IPv6 route metrics */

struct interface {
    char name[INTERFACE_NAME_BYTES];
    uint32_t flags, packet_bytes_max; /* IFF_UP, ... */
    uint16_t kind;                    /* ARPHRD_ETHER, ... */
    uint8_t hardware[6], broadcast[6];
    bool is_up;
    struct network_count came, left;
};

/* `link`: LINK_LOOP, LINK_WIRE or LINK_VLAN, which are their indexes, too. */
struct interface interface_of(unsigned netns, unsigned link);

/* A new namespace has `eth0` only once it has joined the bridge. Only the first has `eth1`, while
 * the world has a VLAN. */
bool interface_exists(unsigned netns, unsigned link);

/* Whether it is not the first namespace, and the caller has CAP_NET_ADMIN. */
bool interfaces_may_change(unsigned netns);
/* Sets the flags in `mask`. -EPERM: the caller may not, or that flag cannot change. */
int interface_set_flags(unsigned netns, unsigned link, uint32_t flags, uint32_t mask);

/* Returns the index for `name`, of at most `bytes`; 0: not found. */
unsigned interface_named(unsigned netns, const char *name, size_t bytes);

/* IPv4, in network byte order. */
uint32_t netmask_of(unsigned prefix_bits);
uint32_t broadcast_of(const struct own_address *own);

#endif
