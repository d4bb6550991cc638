/* Read-only queries of IPv4 and IPv6 addresses, routes and neighbours, for programs and for source
 * address selection. Ports of endpoints are 0. `netns` is the caller's network namespace. */
#ifndef OBJECTS_NETWORK_IPV6_ROUTES_H
#define OBJECTS_NETWORK_IPV6_ROUTES_H

#include <stdbool.h>
#include <stdint.h>

#include "objects/core/limits.h"
#include "objects/network/endpoint.h"
#include "objects/network/netns/netns.h"

enum { LINK_LOOP = 1, LINK_WIRE = 2, LINK_VLAN = 3 };

#define ROUTES_FOR_EVER UINT32_MAX
#define ROUTES_ADDRESSES_MAX (4 + IPV6_ADDRESSES_MAX)
#define ROUTES_MAX (5 + IPV6_PREFIXES_MAX + IPV6_ROUTERS_MAX)
#define ROUTES_NEIGHBOURS_MAX (127 + IPV6_NEIGHBOURS_MAX)

struct own_address {
    struct endpoint address;
    uint8_t link, prefix_bits;
    bool is_advertised;
    uint32_t preferred_s, valid_s; /* remaining lifetimes */
};

struct route {
    struct endpoint target, gateway, source; /* gateway, source: the wildcard if absent */
    uint8_t link, prefix_bits;
    bool is_advertised;
    unsigned packet_bytes_max; /* the MTU; set by routes_find only */
};

struct neighbour {
    struct endpoint address;
    uint8_t hardware[6];
    bool is_router, is_stale;
};

/* Each fills `all` and returns the count. IPv4 entries come first, ordered by interface. */
unsigned routes_addresses(unsigned netns, struct own_address all[ROUTES_ADDRESSES_MAX]);
unsigned routes_list(unsigned netns, struct route all[ROUTES_MAX]);

/* Entry `slot`, below ROUTES_NEIGHBOURS_MAX, of the neighbour caches. False: it is unused. */
bool routes_neighbour(unsigned netns, unsigned slot, struct neighbour *neighbour);

/* Whether the address is local to the namespace. */
bool routes_is_own(unsigned netns, const struct endpoint *address);

/* As bridge_contains (../netns/bridge.h). */
bool routes_is_on_bridge(const struct endpoint *address);

/* Whether it is an IPv4 broadcast address. */
bool routes_is_broadcast(const struct endpoint *address);

/* Whether it is a broadcast or multicast address. */
bool routes_is_for_many(const struct endpoint *address);

/* The link that an address belongs to. */
unsigned routes_link_of(const struct endpoint *address);

/* The world's address on LINK_LOOP. */
struct endpoint routes_loopback(enum endpoint_version version);

/* The broadcast address of LINK_VLAN, which must exist. */
struct endpoint routes_vlan_broadcast(void);

/* Looks up the route to `target`. False: no route, or no source address. */
bool routes_find(unsigned netns, const struct endpoint *target, struct route *found);

#endif
