/* How a network namespace is connected to its world: ioctls on any IP socket of the namespace.
 * They take the place of Linux's veth pair, bridge and NAT rules, and need CAP_NET_ADMIN in the
 * first PID namespace, so no container can use them. Their effect ends with the namespace. The
 * Linux layer and the container runtime include this file. */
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
 * EINVAL: the namespace has not joined or is internal, or a port is 0. */
#define BRIDGE_PUBLISH 0x89e1
struct bridge_publish {
    uint16_t world_port, port; /* in host byte order */
    uint8_t protocol;          /* IPPROTO_TCP or IPPROTO_UDP */
    uint8_t loopback_only;     /* 1: only at the world's own 127.0.0.1 */
    uint16_t reserved;         /* 0 */
};

/* From now on, a member exchanges no packets with members that are only on other networks. One that
 * is on no network still reaches all. EINVAL: it has not joined, or a value is out of range.
 * EEXIST: it has its networks already. */
#define BRIDGE_ISOLATE 0x89e2
#define BRIDGE_NETWORKS_MAX 32 /* Docker's default address pools have 31 */
struct bridge_isolate {
    uint32_t count;                         /* at least 1 */
    uint32_t is_internal;                   /* 1: nor with the world or the outside */
    uint64_t networks[BRIDGE_NETWORKS_MAX]; /* any numbers that the members agree on */
};

/* Where a world's gateway has this address, it stands for the workstation's loopback. */
#define BRIDGE_WORKSTATION 0x0a4d0002u

/* Whether a member may begin to talk to the workstation, as it may after joining. It can always
 * answer. A socket of any namespace will do. ENOENT: there is no such member. */
#define BRIDGE_BAR 0x89e3
struct bridge_bar {
    uint32_t host;
    uint32_t is_barred; /* 0 or 1 */
};

/* From now on, a member's published port takes new clients only at this address of the world, which
 * need not have it, and from the workstation, whose port forward has the address instead. A socket
 * of any namespace will do. ENOENT: there is no such member, or it has not published that port. */
#define BRIDGE_NARROW 0x89e4
struct bridge_narrow {
    uint16_t world_port;
    uint8_t protocol, host;
    uint8_t address[4]; /* zeros: any. All loopback addresses count as one */
};

/* In a member with networks, a socket at this address leaves its port free for a wildcard. */
#define BRIDGE_RESOLVER 0x7f00000bu
#define BRIDGE_RESOLVER_TEXT "127.0.0.11"
#define BRIDGE_RESOLVER_PORT 53

static_assert(sizeof(struct bridge_isolate) == 264 && sizeof(struct bridge_bar) == 8, "the ABI");
static_assert(sizeof(struct bridge_narrow) == 8, "the ABI");
static_assert(sizeof(struct bridge_join) == 8 && sizeof(struct bridge_publish) == 8, "the ABI");

#endif
