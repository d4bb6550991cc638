#include "objects/network/netns/publish.h"

#include <lwip/priv/tcp_priv.h>

#include "include/world/container_network.h"
#include "objects/core/state.h"
#include "objects/network/endpoint_lwip.h"
#include "objects/network/netns/bridge.h"
#include "objects/network/netns/udp_nat.h"
#include "objects/network/network.h"
#include "objects/network/ports.h"
#include "objects/network/tcp_index.h"

struct published_port {
    struct tcp_pcb *tcp; /* owned, like the next; one of the two is NULL */
    struct udp_nat *udp;
    uint16_t port; /* in the namespace */
    uint8_t netns;
    uint8_t address[4]; /* of BRIDGE_NARROW */
    uint8_t reserved[1];
};

STATE_VARIABLE(struct published_port[PUBLISHED_PORTS_MAX], published_ports);
STATE_VARIABLE(uint32_t, published_count);

static struct tcp_pcb *find_pcb(struct tcp_pcb *first, unsigned netns, const ip_addr_t *address,
                                u16_t port)
{
    struct tcp_pcb *pcb = first;
    while (pcb != NULL && (pcb->local_port != port || netns_of_index(pcb->netif_idx) != netns ||
                           !ports_overlap(&pcb->local_ip, address)))
        pcb = pcb->next;
    return pcb;
}

/* Unlike in bind, connections that remain at the port do not count. */
static enum network_status reserve_tcp(const ip_addr_t *address, u16_t port, struct tcp_pcb **made)
{
    if (find_pcb(tcp_bound_pcbs, NETNS_FIRST, address, port) != NULL ||
        find_pcb(tcp_listen_pcbs.pcbs, NETNS_FIRST, address, port) != NULL)
        return NETWORK_IN_USE;
    struct tcp_pcb *pcb = network_new_connection();
    if (pcb == NULL)
        return NETWORK_FULL;
    pcb->local_ip = *address;
    pcb->local_port = port;
    tcp_index_add(&tcp_bound_pcbs, pcb);
    *made = pcb;
    return NETWORK_OK;
}

enum network_status publish_add(unsigned netns, const struct bridge_publish *request)
{
    if (netns_host(netns) == 0 || request->world_port == 0 || request->port == 0 ||
        (request->protocol != IP_PROTO_TCP && request->protocol != IP_PROTO_UDP) ||
        request->loopback_only > 1 || request->reserved != 0 ||
        !netns_reaches(netns, NETNS_OUTSIDE))
        return NETWORK_INVALID;
    if (STATE(published_count) == PUBLISHED_PORTS_MAX)
        return NETWORK_FULL;
    const ip_addr_t address =
        IPADDR4_INIT(lwip_htonl(request->loopback_only ? IPADDR_LOOPBACK : IPADDR_ANY));
    struct published_port entry = {.port = request->port, .netns = (uint8_t)netns};
    const enum network_status status =
        request->protocol == IP_PROTO_TCP
            ? reserve_tcp(&address, request->world_port, &entry.tcp)
            : udp_nat_open(&address, request->world_port, netns, request->port, &entry.udp);
    if (status == NETWORK_OK)
        STATE(published_ports)[STATE(published_count)++] = entry;
    return status;
}

bool publish_narrow(const struct bridge_narrow *request)
{
    for (unsigned i = 0; i < STATE(published_count); i++) {
        struct published_port *entry = &STATE(published_ports)[i];
        const bool is_tcp = entry->tcp != NULL;
        if (netns_host(entry->netns) == request->host &&
            request->protocol == (is_tcp ? IP_PROTO_TCP : IP_PROTO_UDP) &&
            request->world_port == (is_tcp ? entry->tcp->local_port : udp_nat_port(entry->udp))) {
            memcpy(entry->address, request->address, sizeof entry->address);
            return true;
        }
    }
    return false;
}

void publish_remove_all(unsigned netns)
{
    for (unsigned i = STATE(published_count); i-- > 0;) {
        struct published_port *entry = &STATE(published_ports)[i];
        if (entry->netns != netns)
            continue;
        if (entry->tcp != NULL)
            tcp_abort(entry->tcp);
        else
            udp_nat_close(entry->udp);
        *entry = STATE(published_ports)[--STATE(published_count)];
    }
}

/* Of the IPv4 packet that lwIP is processing. */
static bool admits_packet(const struct published_port *entry)
{
    ip4_addr_t own;
    memcpy(&own, entry->address, sizeof own);
    return ip4_addr_isany_val(own) || bridge_is_workstation(ip_current_src_addr()) ||
           (ip4_addr_isloopback(&own) ? ip4_addr_isloopback(ip4_current_dest_addr())
                                      : ip4_addr_eq(&own, ip4_current_dest_addr()));
}

bool publish_admits_datagram(const struct udp_nat *nat)
{
    for (unsigned i = 0; i < STATE(published_count); i++) {
        if (STATE(published_ports)[i].udp == nat)
            return admits_packet(&STATE(published_ports)[i]);
    }
    return false;
}

static struct tcp_pcb_listen *find_listener(const ip_addr_t *address, u16_t port, bool for_packet)
{
    for (unsigned i = 0; i < STATE(published_count); i++) {
        const struct published_port *entry = &STATE(published_ports)[i];
        if (entry->tcp == NULL || entry->tcp->local_port != port ||
            !ports_overlap(&entry->tcp->local_ip, address) || (for_packet && !admits_packet(entry)))
            continue;
        const struct endpoint member = bridge_endpoint(netns_host(entry->netns), 0);
        const ip_addr_t inner = endpoint_address(&member);
        return (struct tcp_pcb_listen *)find_pcb(tcp_listen_pcbs.pcbs, entry->netns, &inner,
                                                 entry->port);
    }
    return NULL;
}

struct tcp_pcb_listen *publish_find_listener(const ip_addr_t *address, uint16_t port)
{
    return find_listener(address, port, false);
}

struct tcp_pcb_listen *publish_admit_segment(const ip_addr_t *address, uint16_t port)
{
    return find_listener(address, port, true);
}

unsigned publish_count(void)
{
    return STATE(published_count);
}
