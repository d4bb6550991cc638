/* The receive filter for broadcast and multicast datagrams, which a world sends to its node.
 *
 * The world puts this frame into its transmit ring at each change and each resume. So it takes
 * effect with the commit, and before any later frame leaves. It never reaches the network: a node
 * consumes it (drivers/net/world_groups.h), and an older one drops it. A world that sends none gets
 * no such datagrams. */
#ifndef EIDOLON_INCLUDE_FRAME_FILTER_H
#define EIDOLON_INCLUDE_FRAME_FILTER_H

#include <stdint.h>

#define FRAME_FILTER_TYPE 0x88b5 /* IEEE 802's first EtherType for local use */
#define FRAME_FILTER_GROUPS_MAX 64
#define FRAME_FILTER_PORTS_MAX 150

/* What a port receives: a set of these. */
#define FRAME_FILTER_BROADCAST 1u
#define FRAME_FILTER_GROUPS4 2u
#define FRAME_FILTER_GROUPS6 4u

/* It follows the Ethernet header. Addresses and ports are in network byte order. */
struct frame_filter {
    uint8_t group_count, port_count;
    uint8_t all_ports; /* what every port receives, because `ports` is full */
    uint8_t reserved;
    uint8_t broadcast[4];                        /* the subnet's broadcast address */
    uint8_t groups[FRAME_FILTER_GROUPS_MAX][16]; /* one of IPv4 is followed by zeros */
    struct frame_filter_port {
        uint8_t port[2], receives;
    } ports[FRAME_FILTER_PORTS_MAX];
};

_Static_assert(sizeof(struct frame_filter) == 1482, "no padding, and it fits a frame");

#endif
