#include "objects/network/netns/udp_nat.h"

#include <lwip/mem.h>
#include <lwip/memp.h>

#include "include/world/container_network.h"
#include "objects/core/gates.h"
#include "objects/core/state.h"
#include "objects/network/datagram/private.h"
#include "objects/network/endpoint_lwip.h"
#include "objects/network/netns/bridge.h"
#include "objects/network/netns/publish.h"
#include "objects/network/pools.h"
#include "objects/network/ports.h"
#include "objects/network/vlan_link.h"

struct udp_nat_peer {
    ip4_addr_t address;
    ip4_addr_t local; /* the address of the world that it has sent to */
    uint16_t port;    /* 0: forgotten */
};

struct udp_nat {
    struct udp_nat *next;
    struct udp_pcb *outer;
    const struct dgram_socket *owner; /* NULL: it is published */
    uint64_t peers_added;
    uint16_t port; /* in the namespace */
    uint8_t netns;
    uint8_t reserved[5];
    struct udp_nat_peer peers[]; /* a ring of UDP_NAT_PEERS_MAX */
};

STATE_VARIABLE(struct udp_nat *, udp_nats);

/* --- Peers ------------------------------------------------------------------------------------ */

/* As the namespace sees it, which has its own loopback. */
static struct endpoint shown(const struct udp_nat_peer *peer)
{
    return ip4_addr_isloopback(&peer->address)
               ? bridge_endpoint(BRIDGE_HOST_WORLD, peer->port)
               : endpoint_at(false, (const uint8_t *)&peer->address, peer->port);
}

static struct udp_nat_peer *find_peer(struct udp_nat *nat, const struct endpoint *wanted)
{
    for (unsigned i = 0; i < LWIP_MIN(nat->peers_added, UDP_NAT_PEERS_MAX); i++) {
        if (nat->peers[i].port != wanted->port)
            continue;
        const struct endpoint its = shown(&nat->peers[i]);
        if (memcmp(its.address, wanted->address, sizeof its.address) == 0)
            return &nat->peers[i];
    }
    return NULL;
}

/* Among all ports of the world that stand for `port`. *through is the one that has the peer. */
static struct udp_nat_peer *find_flow(unsigned netns, uint16_t port, const struct endpoint *wanted,
                                      struct udp_nat **through)
{
    for (struct udp_nat *nat = STATE(udp_nats); nat != NULL; nat = nat->next) {
        struct udp_nat_peer *peer =
            nat->netns == netns && nat->port == port ? find_peer(nat, wanted) : NULL;
        if (peer != NULL) {
            *through = nat;
            return peer;
        }
    }
    return NULL;
}

/* A client of several ports that lead to the same one gets replies from the last that it used. */
static void remember(struct udp_nat *nat, const struct udp_nat_peer *peer)
{
    const struct endpoint its = shown(peer);
    struct udp_nat *through = NULL;
    struct udp_nat_peer *known = find_flow(nat->netns, nat->port, &its, &through);
    if (known != NULL && through == nat) {
        *known = *peer;
        return;
    }
    if (known != NULL)
        known->port = 0;
    nat->peers[nat->peers_added++ % UDP_NAT_PEERS_MAX] = *peer;
}

/* --- Into the namespace ----------------------------------------------------------------------- */

static void udp_nat_receive(void *argument, struct udp_pcb *outer, struct pbuf *data,
                            const ip_addr_t *source, u16_t source_port)
{
    (void)outer;
    struct udp_nat *nat = argument;
    const struct udp_nat_peer peer = {*ip_2_ip4(source), *ip4_current_dest_addr(), source_port};
    const struct endpoint from = shown(&peer), to = bridge_endpoint(netns_host(nat->netns), 0);
    if (nat->owner == NULL && publish_admits_datagram(nat)) {
        remember(nat, &peer);
    } else if (find_peer(nat, &from) == NULL) {
        (void)pbuf_free(data);
        return;
    }
    struct ip_hdr head = *ip4_current_header();
    IPH_VHL_SET(&head, 4, IP_HLEN / 4);
    memcpy(&head.src, from.address, sizeof head.src);
    memcpy(&head.dest, to.address, sizeof head.dest);
    (void)pbuf_add_header_force(data, UDP_HLEN);
    ((struct udp_hdr *)data->payload)->dest = lwip_htons(nat->port);
    dgram_deliver(nat->netns, data, (const uint8_t *)&head);
}
GATE(019, udp_nat_receive);

void udp_nat_note_direct(unsigned netns, uint16_t port, const struct endpoint *source)
{
    struct udp_nat *nat;
    struct udp_nat_peer *known =
        source->version == ENDPOINT_IP4 ? find_flow(netns, port, source, &nat) : NULL;
    if (known != NULL)
        known->port = 0;
}

unsigned udp_nat_find_sender(struct endpoint *source)
{
    const ip_addr_t address = endpoint_address(source);
    for (const struct udp_nat *nat = STATE(udp_nats); nat != NULL; nat = nat->next) {
        if (nat->outer->local_port == source->port &&
            ports_overlap(&nat->outer->local_ip, &address)) {
            *source = bridge_endpoint(netns_host(nat->netns), nat->port);
            return nat->netns;
        }
    }
    return NETNS_FIRST;
}

/* --- Out of the namespace --------------------------------------------------------------------- */

bool udp_nat_applies(const struct dgram_socket *dgram, const struct endpoint *target)
{
    const unsigned netns = dgram_netns(dgram);
    struct udp_nat *nat;
    return netns != NETNS_FIRST && dgram->type == DGRAM_UDP && target->version == ENDPOINT_IP4 &&
           (netns_of_target(netns, target) == NETNS_OUTSIDE ||
            find_flow(netns, dgram->port->local_port, target, &nat) != NULL);
}

/* The port for a new peer on the outside. NULL: none is left; ordinary users leave an eighth. */
static struct udp_nat *outlet_of(const struct dgram_socket *dgram)
{
    const unsigned netns = dgram_netns(dgram);
    const u16_t port = dgram->port->local_port;
    struct udp_nat *nat = STATE(udp_nats);
    for (; nat != NULL; nat = nat->next) {
        if (nat->netns == netns && nat->port == port && ip_addr_isany_val(nat->outer->local_ip) &&
            (nat->owner == NULL || nat->owner == dgram))
            return nat;
    }
    if ((ip_get_option(dgram->port, SOF_ORDINARY) &&
         pools_used(MEMP_UDP_PCB) >= pools_limit(MEMP_UDP_PCB) / 8 * 7) ||
        udp_nat_open(IP4_ADDR_ANY, 0, netns, port, &nat) != NETWORK_OK)
        return NULL;
    nat->owner = dgram;
    return nat;
}

enum network_status udp_nat_translate(const struct dgram_socket *dgram, struct dispatch *how)
{
    const unsigned netns = dgram_netns(dgram);
    struct udp_nat *nat = NULL;
    const struct udp_nat_peer *known = find_flow(netns, dgram->port->local_port, &how->to, &nat);
    struct udp_nat_peer peer = {.port = how->to.port};
    if (known != NULL) {
        peer = *known;
    } else {
        const ip_addr_t target = endpoint_address(&how->to);
        if (netns_bars(netns, &target))
            return NETWORK_UNREACHABLE;
        nat = outlet_of(dgram);
        if (nat == NULL)
            return NETWORK_FULL;
        memcpy(&peer.address, how->to.address, sizeof peer.address);
        remember(nat, &peer);
    }
    if (netns_of_target(netns, &how->to) == NETNS_OUTSIDE)
        peer.local = *netif_ip4_addr(routes_link_of(&how->to) == LINK_VLAN ? vlan_link_netif()
                                                                           : netif_default);
    how->to = endpoint_at(false, (const uint8_t *)&peer.address, peer.port);
    how->source = endpoint_at(false, (const uint8_t *)&peer.local, nat->outer->local_port);
    return NETWORK_OK;
}

/* --- Ports ------------------------------------------------------------------------------------ */

enum network_status udp_nat_open(const ip_addr_t *address, uint16_t world_port, unsigned netns,
                                 uint16_t port, struct udp_nat **made)
{
    struct udp_pcb *outer = dgram_new_port();
    if (outer == NULL)
        return NETWORK_FULL;
    const bool is_taken = world_port != 0 && ports_udp_is_taken(outer, address, world_port);
    struct udp_nat *nat = NULL;
    if (!is_taken && udp_bind(outer, address, 0) == ERR_OK) /* it knows no namespaces */
        nat = mem_malloc(sizeof *nat + UDP_NAT_PEERS_MAX * sizeof *nat->peers);
    if (nat == NULL) {
        udp_remove(outer);
        return is_taken ? NETWORK_IN_USE : NETWORK_FULL;
    }
    if (world_port != 0)
        outer->local_port = world_port;
    *nat = (struct udp_nat){
        .next = STATE(udp_nats), .outer = outer, .port = port, .netns = (uint8_t)netns};
    udp_recv(outer, gate_udp_nat_receive, nat);
    *made = STATE(udp_nats) = nat;
    return NETWORK_OK;
}

uint16_t udp_nat_port(const struct udp_nat *nat)
{
    return nat->outer->local_port;
}

void udp_nat_close(struct udp_nat *nat)
{
    struct udp_nat **link = &STATE(udp_nats);
    while (*link != nat)
        link = &(*link)->next;
    *link = nat->next;
    udp_remove(nat->outer);
    mem_free(nat);
}

void udp_nat_forget(const struct dgram_socket *dgram)
{
    struct udp_nat *nat = dgram_netns(dgram) == NETNS_FIRST ? NULL : STATE(udp_nats);
    while (nat != NULL && nat->owner != dgram)
        nat = nat->next;
    if (nat != NULL)
        udp_nat_close(nat);
}
