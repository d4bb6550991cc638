/* The machine's two interfaces, as ioctl (interfaces.c), netlink and /proc tell of them. Their
 * addresses and routes are objects/network/ipv6/routes.h's. No program can change any of it. */
#ifndef OBJECTS_LINUX_SOCKETS_INTERFACES_H
#define OBJECTS_LINUX_SOCKETS_INTERFACES_H

#include <stdint.h>

#include "objects/network/ipv6/routes.h"
#include "objects/network/network.h"

#define INTERFACE_NAME_BYTES 16
#define INTERFACE_QUEUE_PACKETS 1000 /* as Linux tells of any */

enum { METRIC_NEAR = 256, METRIC_ROUTER = 1024 }; /* of routes, as Linux has them for IPv6 */

struct interface {
    char name[INTERFACE_NAME_BYTES];
    uint32_t flags, packet_bytes_max; /* IFF_UP, ... */
    uint16_t kind;                    /* ARPHRD_ETHER, ... */
    uint8_t hardware[6], broadcast[6];
    struct network_count came, left;
};

/* `link`: LINK_LOOP or LINK_WIRE, which are their indexes, too. */
struct interface interface_of(unsigned link);

/* The one of this name, which has `bytes` at most; 0: none. */
unsigned interface_named(const char *name, size_t bytes);

/* Of IPv4, in the order of the wire. */
uint32_t netmask_of(unsigned prefix_bits);
uint32_t broadcast_of(const struct own_address *own);

#endif
