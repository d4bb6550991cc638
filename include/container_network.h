/* How a network namespace is connected to its world: two ioctls on any IP socket of the namespace.
 * They take the place of Linux's veth pair, bridge and NAT rules, and need CAP_NET_ADMIN. Their
 * effect ends with the namespace. The Linux layer and the container runtime include this file. */
#ifndef EIDOLON_CONTAINER_NETWORK_H
#define EIDOLON_CONTAINER_NETWORK_H

#include <assert.h>
#include <stdint.h>

/* The bridge is 10.77.1.0/24. Host 1 is the world itself. */
#define BRIDGE_NETWORK 0x0a4d0100u
#define BRIDGE_PREFIX_TEXT "10.77.1."
enum { BRIDGE_HOST_WORLD = 1, BRIDGE_HOST_FIRST = 2, BRIDGE_HOST_LAST = 254 };

/* Brings `lo` up, and adds `eth0` with this address. EADDRINUSE: another namespace has it.
 * EEXIST: this one has joined already. EINVAL: it is the first namespace, or no such host.
 * EADDRNOTAVAIL: the world's own address, gateway or resolver is in the bridge's subnet. */
#define BRIDGE_JOIN 0x89e0 /* SIOCPROTOPRIVATE */
struct bridge_join {
    uint32_t host;
    uint32_t reserved; /* 0 */
};

/* What arrives for `world_port` goes to `port` of a namespace that has joined.
 * EADDRINUSE: the world's port is bound or published. ENOSPC: too many are published.
 * EINVAL: the namespace has not joined, or a port is 0. */
#define BRIDGE_PUBLISH 0x89e1
struct bridge_publish {
    uint16_t world_port, port; /* in host byte order */
    uint8_t protocol;          /* IPPROTO_TCP or IPPROTO_UDP */
    uint8_t loopback_only;     /* 1: only at the world's own 127.0.0.1 */
    uint16_t reserved;         /* 0 */
};

static_assert(sizeof(struct bridge_join) == 8 && sizeof(struct bridge_publish) == 8, "the ABI");

#endif
