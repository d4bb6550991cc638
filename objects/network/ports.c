#include "objects/network/ports.h"

#include <lwip/priv/tcp_priv.h>
#include <lwip/udp.h>

#include "objects/network/endpoint_lwip.h"
#include "objects/network/ipv6/routes.h"
#include "objects/network/tcp_index.h"
#include "objects/network/vlan_link.h"

#define LOOPBACK_INDEX 1 /* lwIP adds that interface first */

_Static_assert(((SOF_SHARES | SOF_ORDINARY) & (SOF_REUSEADDR | SOF_KEEPALIVE | SOF_BROADCAST)) == 0,
               "they are free");

bool ports_overlap(const ip_addr_t *one, const ip_addr_t *other)
{
    if (IP_IS_ANY_TYPE_VAL(*one) || IP_IS_ANY_TYPE_VAL(*other))
        return true;
    if (IP_IS_V6(one) ? !IP_IS_V6(other) : IP_IS_V6(other))
        return false;
    return ip_addr_isany_val(*one) || ip_addr_isany_val(*other) || ip_addr_eq(one, other);
}

/* A loopback address implies the link. */
u8_t ports_interface(unsigned link, const ip_addr_t *local)
{
    if (link == LINK_WIRE)
        return netif_get_index(netif_default);
    if (link == LINK_VLAN)
        return netif_get_index(vlan_link_netif());
    return link == LINK_LOOP && !ip_addr_isloopback(local) ? LOOPBACK_INDEX : NETIF_NO_INDEX;
}

static bool interfaces_overlap(u8_t one, u8_t other)
{
    if (netns_of_index(one) != netns_of_index(other))
        return false;
    return one == NETIF_NO_INDEX || other == NETIF_NO_INDEX || one == other;
}

static bool conflicts(const ip_addr_t *wanted, const ip_addr_t *bound, u16_t port, u8_t interface)
{
    const struct endpoint local = endpoint_of(bound, port);
    return netns_is_resolver(netns_of_index(interface), &local) ? ip_addr_eq(wanted, bound)
                                                                : ports_overlap(wanted, bound);
}

bool ports_tcp_is_taken(const struct tcp_pcb *own, const ip_addr_t *address, u16_t port)
{
    if (tcp_index_port_count(port) == 0)
        return false;
    for (unsigned list = 0; list < NUM_TCP_PCB_LISTS; list++) {
        for (const struct tcp_pcb *other = *tcp_pcb_lists[list]; other != NULL;
             other = other->next) {
            if (other == own || other->local_port != port || other->state == SYN_RCVD ||
                !interfaces_overlap(own->netif_idx, other->netif_idx) ||
                !conflicts(address, &other->local_ip, port, other->netif_idx))
                continue;
            unsigned both = own->so_options & other->so_options;
            if ((both & SOF_SHARES) == 0 && ((both & SOF_REUSEADDR) == 0 || other->state == LISTEN))
                return true;
        }
    }
    return false;
}

bool ports_udp_is_taken(const struct udp_pcb *own, const ip_addr_t *address, u16_t port)
{
    for (const struct udp_pcb *other = udp_pcbs; other != NULL; other = other->next) {
        if (other != own && other->local_port == port &&
            conflicts(address, &other->local_ip, port, other->netif_idx) &&
            interfaces_overlap(own->netif_idx, other->netif_idx) &&
            (own->so_options & other->so_options & (SOF_SHARES | SOF_REUSEADDR)) == 0)
            return true;
    }
    return false;
}
