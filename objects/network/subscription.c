#include "objects/network/subscription.h"

#include <lwip/prot/ethernet.h>
#include <string.h>

#include "objects/core/state.h"
#include "objects/network/datagram/private.h"
#include "objects/network/groups.h"
#include "objects/network/vlan_link.h"

struct subscription {
    bool is_current, must_repeat;
    struct frame_filter sent;
};

STATE_VARIABLE(struct subscription, subscription);

void subscription_note_change(void)
{
    STATE(subscription).is_current = false;
}

void subscription_note_resume(void)
{
    struct subscription *own = &STATE(subscription);
    own->is_current = false;
    own->must_repeat = own->sent.group_count > 0 || own->sent.port_count > 0;
}

bool subscription_is_stale(void)
{
    return !STATE(subscription).is_current;
}

static uint8_t receives_of(const struct dgram_socket *dgram)
{
    const ip_addr_t *local = &dgram->port->local_ip;
    if (dgram->port->local_port == 0 || dgram->link == LINK_LOOP ||
        dgram_netns(dgram) != NETNS_FIRST ||
        ((dgram->flags & (DGRAM_RANDOM_PORT | DGRAM_BROADCASTS)) == DGRAM_RANDOM_PORT &&
         !groups_has_any(dgram)))
        return 0;
    if (IP_IS_ANY_TYPE_VAL(*local))
        return FRAME_FILTER_BROADCAST | FRAME_FILTER_GROUPS4 | FRAME_FILTER_GROUPS6;
    bool takes_groups = ip_addr_isany_val(*local) || ip_addr_ismulticast(local);
    if (IP_IS_V6_VAL(*local))
        return takes_groups ? FRAME_FILTER_GROUPS6 : 0;
    /* lwIP counts the wildcard as a broadcast address. */
    const bool takes_broadcast =
        ip_addr_isbroadcast(local, netif_default) || ip_addr_isbroadcast(local, vlan_link_netif());
    return (takes_groups ? FRAME_FILTER_GROUPS4 : 0) |
           (takes_broadcast ? FRAME_FILTER_BROADCAST : 0);
}

static void add_port(struct frame_filter *filter, u16_t port, uint8_t receives)
{
    const uint8_t bytes[2] = {(uint8_t)(port >> 8), (uint8_t)port};
    unsigned index = 0;
    while (index < filter->port_count && memcmp(filter->ports[index].port, bytes, 2) != 0)
        index++;
    if (index == FRAME_FILTER_PORTS_MAX) {
        filter->all_ports |= receives;
        return;
    }
    if (index == filter->port_count)
        memcpy(filter->ports[filter->port_count++].port, bytes, sizeof bytes);
    filter->ports[index].receives |= receives;
}

size_t subscription_write(uint8_t *frame)
{
    struct subscription *own = &STATE(subscription);
    const struct netif *wire = netif_default;
    struct frame_filter *filter = memset(frame + SIZEOF_ETH_HDR, 0, sizeof *filter);
    groups_list(filter);
    for (const struct udp_pcb *port = udp_pcbs; port != NULL; port = port->next) {
        uint8_t receives = dgram_of(port) == NULL ? 0 : receives_of(dgram_of(port));
        if ((receives & ~filter->all_ports) != 0)
            add_port(filter, port->local_port, receives);
    }
    if (filter->port_count > 0) {
        const u32_t broadcast = netif_ip4_addr(wire)->addr | ~netif_ip4_netmask(wire)->addr;
        memcpy(filter->broadcast, &broadcast, sizeof broadcast);
    }
    own->is_current = true;
    if (!own->must_repeat && memcmp(filter, &own->sent, sizeof *filter) == 0)
        return 0;
    own->must_repeat = false;
    own->sent = *filter;
    struct eth_hdr head = {.type = PP_HTONS(FRAME_FILTER_TYPE)};
    memcpy(&head.dest, wire->hwaddr, ETH_HWADDR_LEN);
    head.src = head.dest;
    memcpy(frame, &head, SIZEOF_ETH_HDR);
    return SIZEOF_ETH_HDR + sizeof *filter;
}
