#include "objects/network/netns/netns.h"

#include <lwip/priv/tcp_priv.h>

#include "include/world/container_network.h"
#include "objects/core/console.h"
#include "objects/core/state.h"
#include "objects/network/endpoint_lwip.h"
#include "objects/network/ipv6/routes.h"
#include "objects/network/netns/bridge.h"
#include "objects/network/netns/publish.h"

struct netns {
    uint32_t references, ip_references; /* the first count includes the second */
    uint8_t host;
    bool loopback_is_down;
    bool bars_workstation;
    uint8_t reserved[5];
};

STATE_VARIABLE(struct netns[UINT8_MAX + 1], netns_table);
STATE_VARIABLE(uint8_t[UINT8_MAX + 1], netns_by_host);                /* 0: absent */
STATE_VARIABLE(struct bridge_isolate[UINT8_MAX + 1], netns_networks); /* zeros: it has none */

enum network_status netns_new(unsigned *netns)
{
    for (unsigned number = NETNS_ABSENT + 1; number <= UINT8_MAX; number++) {
        if (STATE(netns_table)[number].references != 0)
            continue;
        STATE(netns_table)[number] = (struct netns){.loopback_is_down = true};
        netns_hold(number, true);
        bridge_reset_port(number);
        *netns = number;
        return NETWORK_OK;
    }
    return NETWORK_FULL;
}

void netns_hold(unsigned netns, bool uses_ip)
{
    if (netns == NETNS_FIRST)
        return;
    STATE(netns_table)[netns].references++;
    STATE(netns_table)[netns].ip_references += uses_ip;
}

/* All of them are closed. Those on the bridge may still have data to deliver. */
static void orphan_connections(struct tcp_pcb *first, unsigned netns)
{
    for (struct tcp_pcb *pcb = first, *next; pcb != NULL; pcb = next) {
        next = pcb->next;
        if (pcb->netif_idx != netns)
            continue;
        if (bridge_contains(&pcb->local_ip) && !ip_addr_isloopback(&pcb->remote_ip))
            pcb->netif_idx = NETNS_ABSENT;
        else
            tcp_abandon(pcb, 0);
    }
}

void netns_release(unsigned netns, bool uses_ip)
{
    if (netns == NETNS_FIRST)
        return;
    struct netns *own = &STATE(netns_table)[netns];
    CHECK(own->references > 0);
    own->references--;
    if (!uses_ip || --own->ip_references > 0)
        return;
    publish_remove_all(netns);
    STATE(netns_by_host)[own->host] = 0;
    own->host = 0;
    STATE(netns_networks)[netns] = (struct bridge_isolate){0};
    orphan_connections(tcp_active_pcbs, netns);
    orphan_connections(tcp_tw_pcbs, netns);
    bridge_reset_port(netns);
}

/* Only a peer that still waits for something is reset. */
static void end_orphans(struct tcp_pcb *first, unsigned host)
{
    for (struct tcp_pcb *pcb = first, *next; pcb != NULL; pcb = next) {
        next = pcb->next;
        if (pcb->netif_idx == NETNS_ABSENT && ip4_addr4(ip_2_ip4(&pcb->local_ip)) == host)
            tcp_abandon(pcb, pcb->state != FIN_WAIT_2);
    }
}

enum network_status netns_join(unsigned netns, unsigned host)
{
    if (netns == NETNS_FIRST || host < BRIDGE_HOST_FIRST || host > BRIDGE_HOST_LAST)
        return NETWORK_INVALID;
    if (netns_host(netns) != 0)
        return NETWORK_CONNECTED;
    if (STATE(netns_by_host)[host] != 0)
        return NETWORK_IN_USE;
    if (!bridge_start())
        return NETWORK_UNREACHABLE;
    end_orphans(tcp_active_pcbs, host);
    end_orphans(tcp_tw_pcbs, host);
    STATE(netns_by_host)[host] = (uint8_t)netns;
    STATE(netns_table)[netns].host = (uint8_t)host;
    netns_set_loopback(netns, true);
    return NETWORK_OK;
}

enum network_status netns_isolate(unsigned netns, const struct bridge_isolate *request)
{
    if (netns_host(netns) == 0 || request->count == 0 || request->count > BRIDGE_NETWORKS_MAX ||
        request->is_internal > 1)
        return NETWORK_INVALID;
    if (STATE(netns_networks)[netns].count != 0)
        return NETWORK_CONNECTED;
    STATE(netns_networks)[netns] = *request;
    if (request->is_internal)
        publish_remove_all(netns);
    return NETWORK_OK;
}

bool netns_reaches(unsigned netns, unsigned other)
{
    const struct bridge_isolate *own = &STATE(netns_networks)[netns];
    if (other == NETNS_FIRST || other == NETNS_OUTSIDE)
        return netns == NETNS_FIRST || !own->is_internal;
    const struct bridge_isolate *its = &STATE(netns_networks)[other];
    if (netns == NETNS_FIRST)
        return !its->is_internal;
    for (unsigned i = 0; i < own->count; i++) {
        for (unsigned j = 0; j < its->count; j++) {
            if (own->networks[i] == its->networks[j])
                return true;
        }
    }
    return own->count == 0 || its->count == 0;
}

unsigned netns_of_host(unsigned host)
{
    return host > UINT8_MAX ? NETNS_FIRST : STATE(netns_by_host)[host];
}

void netns_bar_workstation(unsigned netns, bool is_barred)
{
    CHECK(netns != NETNS_FIRST);
    STATE(netns_table)[netns].bars_workstation = is_barred;
}

bool netns_bars(unsigned netns, const ip_addr_t *target)
{
    return STATE(netns_table)[netns].bars_workstation && bridge_is_workstation(target);
}

bool netns_is_resolver(unsigned netns, const struct endpoint *local)
{
    const uint32_t address = PP_HTONL(BRIDGE_RESOLVER);
    return local->port == BRIDGE_RESOLVER_PORT && local->version == ENDPOINT_IP4 &&
           memcmp(local->address, &address, sizeof address) == 0 &&
           STATE(netns_networks)[netns].count != 0;
}

unsigned netns_host(unsigned netns)
{
    return STATE(netns_table)[netns].host;
}

void netns_set_loopback(unsigned netns, bool is_up)
{
    CHECK(netns != NETNS_FIRST);
    STATE(netns_table)[netns].loopback_is_down = !is_up;
}

bool netns_loopback_is_up(unsigned netns)
{
    return !STATE(netns_table)[netns].loopback_is_down;
}

unsigned netns_of_target(unsigned netns, const struct endpoint *target)
{
    const ip_addr_t address = endpoint_address(target);
    if (ip_addr_isloopback(&address))
        return netns;
    if (routes_is_own(NETNS_FIRST, target))
        return NETNS_FIRST;
    if (!bridge_contains(&address))
        return NETNS_OUTSIDE;
    const unsigned member = STATE(netns_by_host)[target->address[3]];
    return member != 0 ? member : NETNS_ABSENT;
}

unsigned netns_count(void)
{
    unsigned count = 0;
    for (unsigned number = NETNS_ABSENT + 1; number <= UINT8_MAX; number++)
        count += STATE(netns_table)[number].references != 0;
    return count;
}
