#include "objects/network/vlan_link.h"

#include <lwip/netif.h>
#include <lwip/prot/etharp.h>
#include <lwip/prot/ip4.h>
#include <stddef.h>
#include <string.h>

#include "include/abi/abi.h"
#include "objects/core/console.h"
#include "objects/core/state.h"
#include "objects/network/heads.h"
#include "objects/network/ipv6.h"
#include "objects/network/network.h"

struct vlan_link {
    struct netif netif;
    struct network_counts counts;
    struct vlan setting;
    uint8_t reserved[16];
};

STATE_VARIABLE(struct vlan_link, vlan_link);

const struct vlan *vlan_link_setting(void)
{
    return &STATE(vlan_link).setting;
}

struct netif *vlan_link_netif(void)
{
    return &STATE(vlan_link).netif;
}

struct network_counts *vlan_link_counts(void)
{
    return &STATE(vlan_link).counts;
}

static err_t init_netif(struct netif *netif)
{
    netif->mtu = netif_default->mtu;
    netif->hwaddr_len = netif_default->hwaddr_len;
    memcpy(netif->hwaddr, netif_default->hwaddr, sizeof netif->hwaddr);
    netif->output = netif_default->output;
    netif->linkoutput = netif_default->linkoutput;
    netif->flags = netif_default->flags;
    ipv6_take_over(netif, true);
    return ERR_OK;
}

void vlan_link_configure(const struct vlan *setting)
{
    struct netif *netif = vlan_link_netif();
    const ip4_addr_t address = {lwip_htonl(vlan_number_of(setting->address))};
    const ip4_addr_t netmask = {lwip_htonl(vlan_netmask(setting))};
    if (!netif_is_link_up(netif)) {
        const struct netif *added = netif_add_noaddr(netif, NULL, init_netif, netif_default->input);
        CHECK(added != NULL);
    }
    STATE(vlan_link).setting = *setting;
    netif_set_down(netif); /* flushes its ARP entries */
    netif_set_addr(netif, &address, &netmask, NULL);
    if (setting->id != 0)
        netif_set_up(netif);
}

bool vlan_link_has_frame(const struct abi_frame_slot *slot)
{
    const unsigned type = heads_read16(slot->frame + offsetof(struct eth_hdr, type));
    const size_t sender =
        SIZEOF_ETH_HDR +
        (type == ETHTYPE_ARP ? offsetof(struct etharp_hdr, sipaddr) : offsetof(struct ip_hdr, src));
    return (type == ETHTYPE_ARP || type == ETHTYPE_IP) &&
           slot->bytes >= sender + sizeof(ip4_addr_t) &&
           vlan_subnet_has(vlan_link_setting(), slot->frame + sender);
}
