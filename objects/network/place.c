#include "objects/network/place.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <lwip/etharp.h>
#include <lwip/ip4_frag.h>
#include <lwip/netif.h>
#include <lwip/priv/tcp_priv.h>

#include "objects/core/abi_calls.h"
#include "objects/network/ipv6.h"
#include "objects/network/netns/bridge.h"
#include "objects/network/resolver.h"
#include "objects/network/subscription.h"
#include "objects/network/vlan_link.h"

static uint8_t resolver_reported[4]; /* by the kernel; a program may have named another one since */

/* Both ends are in this world. */
static bool stays_within(const struct tcp_pcb *pcb, struct netif *interface)
{
    const ip_addr_t *remote = &pcb->remote_ip;
    return ip_addr_isloopback(remote) || ip_addr_eq(remote, netif_ip_addr4(interface)) ||
           ip_addr_eq(remote, netif_ip_addr4(vlan_link_netif())) ||
           ipv6_is_own(interface, remote) || bridge_contains(remote);
}

static bool survives_a_move(const struct tcp_pcb *pcb)
{
    return ip_addr_isloopback(&pcb->remote_ip) ||
           (bridge_contains(&pcb->remote_ip) && bridge_contains(&pcb->local_ip));
}

static void forget_connection(struct tcp_pcb *pcb)
{
    tcp_err_fn failed = pcb->errf;
    void *owner = pcb->callback_arg;
    tcp_err(pcb, NULL);
    tcp_abandon(pcb, 0);
    if (failed != NULL)
        failed(owner, ERR_RST);
}

/* Drops external connections and, with `all`, local ones that use the world's address. A callback
 * may drop others, so the scan restarts each time. */
static void forget_connections(struct netif *interface, bool all)
{
    struct tcp_pcb *pcb = tcp_active_pcbs;
    while (pcb != NULL) {
        bool kept = all ? survives_a_move(pcb) : stays_within(pcb, interface);
        if (!kept)
            forget_connection(pcb);
        pcb = kept ? pcb->next : tcp_active_pcbs;
    }
    while (tcp_tw_pcbs != NULL)
        tcp_abort(tcp_tw_pcbs); /* of those that rest: forgets them, says nothing */
}

void place_leave_others(struct netif *interface)
{
    forget_connections(interface, false);
    etharp_cleanup_netif(interface);
    etharp_cleanup_netif(vlan_link_netif());
    ipv6_leave_others(interface);
    for (unsigned tick = 0; tick <= IP_REASS_MAXAGE; tick++)
        ip_reass_tmr(); /* what it wants to say of that leaves no more than anything else */
}

static void leave_subnet(bool (*has)(const ip_addr_t *address))
{
    struct tcp_pcb *pcb = tcp_active_pcbs;
    while (pcb != NULL) {
        const bool ends = has(&pcb->local_ip) || has(&pcb->remote_ip);
        if (ends)
            forget_connection(pcb);
        pcb = ends ? tcp_active_pcbs : pcb->next;
    }
}

void place_leave_bridge_subnet(void)
{
    leave_subnet(bridge_subnet_has);
}

static bool is_on_vlan(const ip_addr_t *address)
{
    return IP_IS_V4_VAL(*address) && vlan_subnet_has(vlan_link_setting(), (const uint8_t *)address);
}

void place_notice_vlan(void)
{
    const struct vlan setting = abi_info()->vlan;
    if (memcmp(&setting, vlan_link_setting(), sizeof setting) == 0)
        return;
    leave_subnet(is_on_vlan);
    vlan_link_configure(&setting);
    leave_subnet(is_on_vlan);
    subscription_note_change();
}

static ip4_addr_t address_of(const volatile uint8_t bytes[4])
{
    ip4_addr_t address;
    IP4_ADDR(&address, bytes[0], bytes[1], bytes[2], bytes[3]);
    return address;
}

static bool resolver_has_changed(void)
{
    const volatile struct abi_info *info = abi_info();
    bool again = false;
    for (unsigned i = 0; i < sizeof resolver_reported; i++) {
        again |= resolver_reported[i] != info->resolver[i];
        resolver_reported[i] = info->resolver[i];
    }
    return again;
}

static void set_resolver(void)
{
    const volatile struct abi_info *info = abi_info();
    uint8_t resolver[4];
    memcpy(resolver, resolver_reported, sizeof resolver);
    if (resolver[0] == 0) {
        for (unsigned i = 0; i < sizeof resolver; i++)
            resolver[i] = info->gateway[i];
        resolver[3]++;
    }
    if (resolver[0] != 0)
        resolver_set(resolver);
}

void place_notice(struct netif *interface)
{
    const volatile struct abi_info *info = abi_info();
    ip4_addr_t address = address_of(info->address), netmask = address_of(info->netmask),
               gateway = address_of(info->gateway);
    bool same_address = ip4_addr_eq(&address, netif_ip4_addr(interface));
    bool same = same_address && ip4_addr_eq(&netmask, netif_ip4_netmask(interface)) &&
                ip4_addr_eq(&gateway, netif_ip4_gw(interface));
    bool again = resolver_has_changed();
    for (unsigned i = 0; i < sizeof info->mac; i++)
        interface->hwaddr[i] = vlan_link_netif()->hwaddr[i] = info->mac[i];
    if (same && !again)
        return;
    if (!same_address) {
        forget_connections(interface, true);
        ipv6_leave_others(interface);
    }
    etharp_cleanup_netif(interface);
    netif_set_addr(interface, &address, &netmask, &gateway);
    set_resolver();
}
