#include "objects/network/netns/bridge.h"

#include <lwip/ip.h>
#include <lwip/netif.h>

#include "include/world/container_network.h"
#include "objects/core/abi_calls.h"
#include "objects/core/console.h"
#include "objects/core/gates.h"
#include "objects/core/state.h"
#include "objects/network/datagram/private.h"
#include "objects/network/endpoint_lwip.h"
#include "objects/network/heads.h"
#include "objects/network/ipv6.h"
#include "objects/network/netns/udp_nat.h"
#include "objects/network/network.h"

#define NETMASK (UINT32_MAX << (32 - BRIDGE_PREFIX_BITS))

struct bridge_port {
    struct netif netif;
    struct network_counts counts;
    struct bridge_port *next_pending;
    bool is_pending;
    uint8_t reserved[15];
};

struct bridge {
    struct bridge_port *pending; /* those that may have packets */
    struct bridge_port world, ports[NETNS_MAX + 1];
};

STATE_VARIABLE(struct bridge, bridge_state);

static struct bridge_port *port_of(unsigned netns)
{
    struct bridge *bridge = &STATE(bridge_state);
    return netns == NETNS_FIRST ? &bridge->world : &bridge->ports[netns - NETNS_ABSENT];
}

struct netif *bridge_netif(unsigned netns)
{
    return &port_of(netns)->netif;
}

const struct network_counts *bridge_counts(unsigned netns)
{
    return &port_of(netns)->counts;
}

/* --- Addresses -------------------------------------------------------------------------------- */

static bool is_in_subnet(const volatile uint8_t address[4])
{
    return LWIP_MAKEU32(address[0], address[1], address[2], 0) == BRIDGE_NETWORK;
}

bool bridge_is_up(void)
{
    return netif_is_up(bridge_netif(NETNS_FIRST));
}

struct endpoint bridge_endpoint(unsigned host, uint16_t port)
{
    const ip_addr_t address = IPADDR4_INIT(lwip_htonl(BRIDGE_NETWORK | host));
    return endpoint_of(&address, port);
}

bool bridge_subnet_has(const ip_addr_t *address)
{
    return IP_IS_V4_VAL(*address) && is_in_subnet((const uint8_t *)address);
}

bool bridge_contains(const ip_addr_t *address)
{
    return bridge_subnet_has(address) && bridge_is_up();
}

bool bridge_is_workstation(const ip_addr_t *address)
{
    const volatile uint8_t *gateway = abi_info()->gateway;
    return IP_IS_V4_VAL(*address) && ip_2_ip4(address)->addr == PP_HTONL(BRIDGE_WORKSTATION) &&
           LWIP_MAKEU32(gateway[0], gateway[1], gateway[2], gateway[3]) == BRIDGE_WORKSTATION;
}

/* A published port would show a loopback source as the world's bridge address. */
bool bridge_bars_from_wire(const struct heads *heads)
{
    return bridge_is_up() && heads->source != NULL && !heads->six &&
           (is_in_subnet(heads->source) || is_in_subnet(heads->target) ||
            heads->source[0] == IP_LOOPBACKNET);
}

/* --- Sending ---------------------------------------------------------------------------------- */

static void count(struct network_count *so_far, const struct pbuf *packet)
{
    so_far->packets++;
    so_far->bytes += packet->tot_len;
}

static err_t enqueue(unsigned netns, struct pbuf *packet)
{
    struct bridge_port *port = port_of(netns);
    if (netns != NETNS_FIRST && !port->is_pending) {
        port->is_pending = true;
        port->next_pending = STATE(bridge_state).pending;
        STATE(bridge_state).pending = port;
    }
    return netif_loop_output(&port->netif, packet);
}

static err_t bridge_output(struct netif *netif, struct pbuf *packet, const ip4_addr_t *address)
{
    const struct endpoint target = endpoint_at(false, (const uint8_t *)address, 0);
    const unsigned from = netns_of_index(netif_get_index(netif));
    const unsigned to = netns_of_target(from, &target);
    if (to == NETNS_OUTSIDE || !netns_reaches(from, to))
        return ERR_RTE;
    if (to == NETNS_FIRST && ip4_addr_isloopback(address)) /* lwIP answers where it received */
        return netif_loop_output(ip4_route(address), packet);
    if (to != from)
        count(&port_of(from)->counts.left, packet);
    return enqueue(to, packet);
}
GATE(017, bridge_output);

static err_t bridge_output6(struct netif *netif, struct pbuf *packet, const ip6_addr_t *address)
{
    return ip6_addr_isloopback(address) ? enqueue(netif_get_index(netif), packet) : ERR_RTE;
}
GATE(018, bridge_output6);

/* --- Receiving -------------------------------------------------------------------------------- */

bool bridge_has_packets(void)
{
    return STATE(bridge_state).pending != NULL;
}

/* A port has an address only while it receives: lwIP queues what a port sends to its own address
 * without calling its output, so the port would not become pending. */
void bridge_deliver(void)
{
    struct bridge_port *port;
    while ((port = STATE(bridge_state).pending) != NULL) {
        STATE(bridge_state).pending = port->next_pending;
        port->netif.ip6_addr_state[0] = IP6_ADDR_PREFERRED;
        netif_poll(&port->netif);
        port->netif.ip6_addr_state[0] = IP6_ADDR_INVALID;
        ip_addr_set_zero_ip4(&port->netif.ip_addr);
        port->is_pending = false;
    }
}

/* UDP bypasses lwIP, which would send its ICMP errors by the world's routes. Ports have no MTU, so
 * a datagram is whole. */
bool bridge_take_packet(struct pbuf *packet, const struct heads *heads)
{
    const unsigned netns = heads->netns;
    struct bridge_port *port = port_of(netns);
    struct endpoint source = endpoint_at(heads->six, heads->source, 0);
    const bool loops = netns_of_target(netns, &source) == netns;
    if ((loops && !netns_loopback_is_up(netns)) ||
        (netns == NETNS_ABSENT && heads->protocol != IP_PROTO_TCP)) {
        (void)pbuf_free(packet);
        return true;
    }
    count(loops ? &port->counts.within : &port->counts.came, packet);
    if (heads->protocol == IP_PROTO_UDP) {
        const uint8_t *head = packet->payload;
        (void)pbuf_remove_header(packet, (size_t)(heads->content - head));
        const struct udp_hdr *udp = packet->payload;
        source.port = lwip_ntohs(udp->src);
        udp_nat_note_direct(netns, lwip_ntohs(udp->dest), &source);
        dgram_deliver(netns, packet, head);
        return true;
    }
    if (!heads->six)
        memcpy(ip_2_ip4(&port->netif.ip_addr), heads->target, sizeof(ip4_addr_t));
    return false;
}

/* --- Ports ------------------------------------------------------------------------------------ */

void bridge_reset_port(unsigned netns)
{
    struct bridge_port *port = port_of(netns);
    if (port->netif.loop_first != NULL)
        (void)pbuf_free(port->netif.loop_first); /* the packets form one chain */
    port->counts = (struct network_counts){0};
    port->netif = (struct netif){.ip6_addr = {IPADDR6_INIT_HOST(0, 0, 0, 1)},
                                 .output = gate_bridge_output,
                                 .output_ip6 = gate_bridge_output6,
                                 .flags = NETIF_FLAG_UP | NETIF_FLAG_LINK_UP,
                                 .num = (u8_t)(netns - 1)};
}

void bridge_visit_ports(void (*visit)(struct netif *netif))
{
    for (unsigned netns = NETNS_ABSENT; netns <= UINT8_MAX; netns++)
        visit(bridge_netif(netns));
}

static bool has_started(void)
{
    return netif_is_link_up(bridge_netif(NETNS_FIRST));
}

static bool conflicts_with_wire(void)
{
    const volatile struct abi_info *info = abi_info();
    return is_in_subnet(info->address) || is_in_subnet(info->gateway) ||
           is_in_subnet(info->resolver);
}

static err_t init_world_port(struct netif *netif)
{
    netif->output = gate_bridge_output;
    ipv6_take_over(netif, true);
    netif->flags = NETIF_FLAG_UP | NETIF_FLAG_LINK_UP;
    return ERR_OK;
}

/* lwIP tries the newest interface first, so the bridge also wins within a larger LAN. */
bool bridge_start(void)
{
    const ip4_addr_t address = {PP_HTONL(BRIDGE_NETWORK | BRIDGE_HOST_WORLD)};
    const ip4_addr_t netmask = {PP_HTONL(NETMASK)};
    if (!has_started() && !conflicts_with_wire()) {
        bridge_reset_port(NETNS_ABSENT);
        const struct netif *added = netif_add(bridge_netif(NETNS_FIRST), &address, &netmask, NULL,
                                              NULL, init_world_port, ip_input);
        CHECK(added != NULL);
    }
    return bridge_is_up();
}

bool bridge_note_resume(void)
{
    const bool was_up = bridge_is_up();
    if (conflicts_with_wire())
        netif_set_down(bridge_netif(NETNS_FIRST));
    else if (has_started())
        netif_set_up(bridge_netif(NETNS_FIRST));
    return bridge_is_up() != was_up;
}

void bridge_take_over(void)
{
    if (has_started())
        bridge_netif(NETNS_FIRST)->output = gate_bridge_output;
}
