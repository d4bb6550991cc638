#include "objects/network/ipv6/routes.h"

#include <lwip/etharp.h>
#include <lwip/ip6.h>
#include <lwip/nd6.h>
#include <lwip/netif.h>
#include <lwip/priv/nd6_priv.h>

#include "include/world/container_network.h"
#include "objects/network/endpoint_lwip.h"
#include "objects/network/ipv6.h"
#include "objects/network/ipv6/link.h"
#include "objects/network/netns/bridge.h"
#include "objects/network/vlan_link.h"

#define PREFIX_BITS 64 /* of all that lwIP takes from routers */

_Static_assert(ROUTES_NEIGHBOURS_MAX - ARP_TABLE_SIZE == LWIP_ND6_NUM_NEIGHBORS, "a slot each");

static const struct endpoint loopback = {.address = {127, 0, 0, 1}},
                             loopback6 = {.address6 = {[15] = 1}, .version = ENDPOINT_IP6},
                             any6 = {.version = ENDPOINT_IP6};

static struct endpoint of_four(u32_t address)
{
    ip_addr_t whole = IPADDR4_INIT(address);
    return endpoint_of(&whole, 0);
}

static struct endpoint of_six(const ip6_addr_t *address, unsigned bits)
{
    struct endpoint endpoint = any6;
    memcpy(endpoint.address6, address, bits / 8);
    return endpoint;
}

static uint8_t netmask_bits(void)
{
    uint8_t bits = 0;
    for (u32_t mask = netif_ip4_netmask(netif_default)->addr; mask != 0; mask &= mask - 1)
        bits++;
    return bits;
}

static unsigned namespace_addresses(unsigned netns, struct own_address *all)
{
    const uint32_t ever = ROUTES_FOR_EVER;
    const struct endpoint own = bridge_endpoint(netns_host(netns), 0);
    unsigned count = 0;
    if (netns_loopback_is_up(netns))
        all[count++] = (struct own_address){loopback, LINK_LOOP, 8, false, ever, ever};
    if (netns_host(netns) != 0)
        all[count++] = (struct own_address){own, LINK_WIRE, BRIDGE_PREFIX_BITS, false, ever, ever};
    if (netns_loopback_is_up(netns))
        all[count++] = (struct own_address){loopback6, LINK_LOOP, 128, false, ever, ever};
    return count;
}

static unsigned namespace_routes(unsigned netns, struct route *all)
{
    unsigned count = 0;
    if (netns_host(netns) != 0 && bridge_is_up()) {
        all[count++] = (struct route){.target = bridge_endpoint(0, 0),
                                      .source = bridge_endpoint(netns_host(netns), 0),
                                      .link = LINK_WIRE,
                                      .prefix_bits = BRIDGE_PREFIX_BITS};
        if (netns_reaches(netns, NETNS_OUTSIDE))
            all[count++] =
                (struct route){.gateway = bridge_endpoint(BRIDGE_HOST_WORLD, 0), .link = LINK_WIRE};
    }
    if (netns_loopback_is_up(netns))
        all[count++] = (struct route){loopback6, any6, any6, .link = LINK_LOOP, .prefix_bits = 128};
    return count;
}

unsigned routes_addresses(unsigned netns, struct own_address all[ROUTES_ADDRESSES_MAX])
{
    if (netns != NETNS_FIRST)
        return namespace_addresses(netns, all);
    const struct netif *wire = netif_default;
    const struct vlan *vlan = vlan_link_setting();
    const uint32_t ever = ROUTES_FOR_EVER;
    unsigned count = 0;
    all[count++] = (struct own_address){loopback, LINK_LOOP, 8, false, ever, ever};
    all[count++] = (struct own_address){
        of_four(netif_ip4_addr(wire)->addr), LINK_WIRE, netmask_bits(), false, ever, ever};
    if (vlan->id != 0)
        all[count++] = (struct own_address){
            endpoint_at(false, vlan->address, 0), LINK_VLAN, vlan->prefix_bits, false, ever, ever};
    all[count++] = (struct own_address){loopback6, LINK_LOOP, 128, false, ever, ever};
    for (unsigned i = LWIP_IPV6_NUM_ADDRESSES; i-- > 0;) {
        bool is_advertised = i > 0;
        if (ip6_addr_isvalid(netif_ip6_addr_state(wire, i)))
            all[count++] = (struct own_address){
                of_six(netif_ip6_addr(wire, i), 128),
                LINK_WIRE,
                PREFIX_BITS,
                is_advertised,
                is_advertised ? link_seconds_left(wire->ip6_addr_pref_life[i]) : ever,
                is_advertised ? link_seconds_left(wire->ip6_addr_valid_life[i]) : ever};
    }
    return count;
}

static struct route vlan_route(void)
{
    const struct netif *netif = vlan_link_netif();
    const u32_t own = netif_ip4_addr(netif)->addr;
    return (struct route){.target = of_four(own & netif_ip4_netmask(netif)->addr),
                          .source = of_four(own),
                          .link = LINK_VLAN,
                          .prefix_bits = vlan_link_setting()->prefix_bits};
}

/* Each kind ends with those that lead everywhere. */
unsigned routes_list(unsigned netns, struct route all[ROUTES_MAX])
{
    if (netns != NETNS_FIRST)
        return namespace_routes(netns, all);
    const struct netif *wire = netif_default;
    u32_t own = netif_ip4_addr(wire)->addr, gateway = netif_ip4_gw(wire)->addr;
    const struct route six = {any6, any6, any6, .link = LINK_WIRE};
    unsigned count = 0;
    all[count++] = (struct route){.target = of_four(own & netif_ip4_netmask(wire)->addr),
                                  .source = of_four(own),
                                  .link = LINK_WIRE,
                                  .prefix_bits = netmask_bits()};
    if (vlan_link_setting()->id != 0)
        all[count++] = vlan_route();
    if (gateway != 0)
        all[count++] = (struct route){.gateway = of_four(gateway), .link = LINK_WIRE};
    all[count++] = (struct route){loopback6, any6, any6, .link = LINK_LOOP, .prefix_bits = 128};
    for (unsigned i = 0; i <= LWIP_ND6_NUM_PREFIXES; i++) {
        bool is_advertised = i < LWIP_ND6_NUM_PREFIXES;
        if (is_advertised && (prefix_list[i].netif == NULL || !prefix_list[i].invalidation_timer))
            continue;
        all[count] = six;
        all[count].target =
            of_six(is_advertised ? &prefix_list[i].prefix : netif_ip6_addr(wire, 0), PREFIX_BITS);
        all[count].prefix_bits = PREFIX_BITS;
        all[count++].is_advertised = is_advertised;
    }
    for (unsigned i = 0; i < LWIP_ND6_NUM_ROUTERS; i++) {
        if (default_router_list[i].neighbor_entry == NULL)
            continue;
        all[count] = six;
        all[count].gateway = of_six(&default_router_list[i].neighbor_entry->next_hop_address, 128);
        all[count++].is_advertised = true;
    }
    return count;
}

bool routes_neighbour(unsigned netns, unsigned slot, struct neighbour *neighbour)
{
    if (netns != NETNS_FIRST)
        return false;
    if (slot < ARP_TABLE_SIZE) {
        ip4_addr_t *address;
        struct netif *netif;
        struct eth_addr *hardware;
        if (etharp_get_entry(slot, &address, &netif, &hardware) == 0)
            return false;
        *neighbour = (struct neighbour){.address = of_four(address->addr)};
        memcpy(neighbour->hardware, hardware, sizeof *hardware);
        return true;
    }
    const struct nd6_neighbor_cache_entry *known = &neighbor_cache[slot - ARP_TABLE_SIZE];
    if (known->state == ND6_NO_ENTRY || known->state == ND6_INCOMPLETE)
        return false;
    *neighbour = (struct neighbour){.address = of_six(&known->next_hop_address, 128),
                                    .is_router = known->isrouter != 0,
                                    .is_stale = known->state != ND6_REACHABLE};
    memcpy(neighbour->hardware, known->lladdr, sizeof known->lladdr);
    return true;
}

static unsigned host_of(unsigned netns)
{
    return netns == NETNS_FIRST ? BRIDGE_HOST_WORLD : netns_host(netns);
}

/* The interface whose subnet has the address, or else the first. */
static const struct netif *netif_of(const struct endpoint *address)
{
    return routes_link_of(address) == LINK_VLAN ? vlan_link_netif() : netif_default;
}

bool routes_is_own(unsigned netns, const struct endpoint *address)
{
    ip_addr_t asked = endpoint_address(address);
    if (ip_addr_isloopback(&asked))
        return netns == NETNS_FIRST || netns_loopback_is_up(netns);
    if (bridge_contains(&asked))
        return host_of(netns) != 0 && address->address[3] == host_of(netns);
    return netns == NETNS_FIRST && (ip_addr_eq(&asked, netif_ip_addr4(netif_of(address))) ||
                                    ipv6_is_own(netif_default, &asked));
}

bool routes_is_on_bridge(const struct endpoint *address)
{
    const ip_addr_t asked = endpoint_address(address);
    return bridge_contains(&asked);
}

bool routes_is_broadcast(const struct endpoint *address)
{
    ip_addr_t asked = endpoint_address(address);
    if (address->version != ENDPOINT_IP4 || ip_addr_isany_val(asked))
        return false;
    return ip_addr_isbroadcast(&asked, netif_of(address)) ||
           ip_2_ip4(&asked)->addr == PP_HTONL(LWIP_MAKEU32(127, 255, 255, 255));
}

bool routes_is_for_many(const struct endpoint *address)
{
    ip_addr_t asked = endpoint_address(address);
    return ip_addr_ismulticast(&asked) || routes_is_broadcast(address);
}

unsigned routes_link_of(const struct endpoint *address)
{
    ip_addr_t asked = endpoint_address(address);
    if (address->version == ENDPOINT_IP4 && vlan_subnet_has(vlan_link_setting(), address->address))
        return LINK_VLAN;
    return ip_addr_isloopback(&asked) ? LINK_LOOP : LINK_WIRE;
}

struct endpoint routes_loopback(enum endpoint_version version)
{
    return version == ENDPOINT_IP6 ? loopback6 : loopback;
}

struct endpoint routes_vlan_broadcast(void)
{
    return of_four(lwip_htonl(vlan_broadcast(vlan_link_setting())));
}

static bool leads_to(const struct route *route, const struct endpoint *target)
{
    unsigned whole = route->prefix_bits / 8u, mask = 0xff00u >> route->prefix_bits % 8u & 0xffu;
    const uint8_t *one = route->target.address6, *other = target->address6;
    return route->target.version == target->version && memcmp(one, other, whole) == 0 &&
           (mask == 0 || ((one[whole] ^ other[whole]) & mask) == 0);
}

static bool choose_source6(const ip6_addr_t *target, struct route *found)
{
    const ip_addr_t *source = ip6_select_source_address(netif_default, target);
    bool is_near = ip6_addr_islinklocal(target) || ip6_addr_ismulticast(target);
    /* lwIP takes all of ::/64 for the loopback. */
    if (source == NULL || (ip6_addr_islinklocal(ip_2_ip6(source)) && !is_near) ||
        (target->addr[0] | target->addr[1]) == 0)
        return false;
    found->source = endpoint_of(source, 0);
    found->packet_bytes_max = nd6_get_destination_mtu(target, netif_default);
    return true;
}

/* By the world's routes. False: none leads there. */
static bool find_gateway(const struct endpoint *target, struct endpoint *gateway)
{
    struct route all[ROUTES_MAX];
    unsigned count = routes_list(NETNS_FIRST, all), i = 0;
    while (i < count && !leads_to(&all[i], target))
        i++;
    if (i < count)
        *gateway = all[i].gateway;
    return i < count;
}

/* The bridge carries only IPv4 to one host. */
static bool find_on_bridge(unsigned netns, const struct endpoint *target, struct route *found)
{
    const ip_addr_t address = endpoint_address(target);
    if (host_of(netns) == 0 || !bridge_is_up() || target->version != ENDPOINT_IP4 ||
        ip_addr_isloopback(&address) || routes_is_for_many(target))
        return false;
    if (!bridge_contains(&address)) {
        if (!netns_reaches(netns, NETNS_OUTSIDE) || !find_gateway(target, &found->gateway))
            return false;
        found->gateway = bridge_endpoint(BRIDGE_HOST_WORLD, 0);
    }
    found->link = LINK_WIRE;
    found->source = bridge_endpoint(host_of(netns), 0);
    found->packet_bytes_max = BRIDGE_MTU;
    return true;
}

bool routes_find(unsigned netns, const struct endpoint *target, struct route *found)
{
    ip_addr_t address = endpoint_address(target);
    bool six = target->version == ENDPOINT_IP6;
    *found = (struct route){.target = endpoint_of(&address, 0),
                            .gateway = {.version = target->version},
                            .link = LINK_LOOP,
                            .prefix_bits = six ? 128 : 32,
                            .packet_bytes_max = UINT16_MAX + six /* as Linux has it */};
    if (routes_is_own(netns, target)) {
        found->source = !six && ip_addr_isloopback(&address) ? loopback : found->target;
        return true;
    }
    if (netns != NETNS_FIRST || bridge_contains(&address))
        return find_on_bridge(netns, target, found);
    if (!routes_is_for_many(target) && !find_gateway(target, &found->gateway))
        return false;
    found->link = (uint8_t)routes_link_of(target);
    found->source = endpoint_of(netif_ip_addr4(netif_of(target)), 0);
    found->packet_bytes_max = netif_default->mtu;
    return !six || choose_source6(ip_2_ip6(&address), found);
}
