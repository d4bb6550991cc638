#include "drivers/net/world_vlan.h"

#include <string.h>

#include "drivers/ethernet.h"

struct addresses {
    const uint8_t *sender, *target; /* NULL: the frame is neither ARP nor IPv4 */
};

static struct addresses addresses_of(const uint8_t *frame, size_t bytes)
{
    if (ethernet_read16(frame + ETHERNET_TYPE) == ETHERNET_TYPE_IPV4 &&
        bytes >= ETHERNET_HEADER_BYTES + IPV4_HEADER_BYTES_MIN) {
        return (struct addresses){frame + IPV4_SOURCE, frame + IPV4_DESTINATION};
    }
    if (ethernet_is_arp(frame, bytes)) {
        return (struct addresses){frame + ARP_SENDER_ADDRESS, frame + ARP_TARGET_ADDRESS};
    }
    return (struct addresses){NULL, NULL};
}

static bool is_own(const struct vlan *vlan, const uint8_t *address)
{
    return vlan->id != 0 && address != NULL && ethernet_same_ipv4(address, vlan->address);
}

static bool is_broadcast(const struct vlan *vlan, const uint8_t *address)
{
    const uint32_t number = ethernet_read32(address);
    return number == UINT32_MAX || number == vlan_broadcast(vlan);
}

bool world_vlan_applies(const struct vlan *vlan, const uint8_t *frame, size_t bytes)
{
    const struct addresses named = addresses_of(frame, bytes);
    if (named.sender == NULL) {
        return ethernet_read16(frame + ETHERNET_TYPE) == ETHERNET_TYPE_VLAN;
    }
    return vlan_subnet_has(vlan, named.sender) || vlan_subnet_has(vlan, named.target);
}

bool world_vlan_may_send(const struct vlan *vlan, const uint8_t *frame, size_t bytes)
{
    const struct addresses named = addresses_of(frame, bytes);
    return is_own(vlan, named.sender) &&
           (vlan_subnet_has(vlan, named.target) || is_broadcast(vlan, named.target));
}

size_t world_vlan_tag(const struct vlan *vlan, uint8_t *frame, size_t bytes)
{
    if (!is_own(vlan, addresses_of(frame, bytes).sender)) {
        return bytes;
    }
    memmove(frame + ETHERNET_TYPE + ETHERNET_TAG_BYTES, frame + ETHERNET_TYPE,
            bytes - ETHERNET_TYPE);
    ethernet_write16(frame + ETHERNET_TYPE, ETHERNET_TYPE_VLAN);
    ethernet_write16(frame + ETHERNET_TAG_CONTROL, vlan->id);
    return bytes + ETHERNET_TAG_BYTES;
}

/* A fragment could hide its port from the node. */
static bool is_tcp_fragment(const uint8_t *frame)
{
    return frame[IPV4_PROTOCOL] == IPV4_PROTOCOL_TCP &&
           (ethernet_read16(frame + IPV4_FRAGMENT) & (IPV4_FRAGMENT_MORE | IPV4_FRAGMENT_START)) !=
               0;
}

static enum world_vlan_kind classify(const struct vlan *vlan, const uint8_t *frame, size_t bytes)
{
    const struct addresses named = addresses_of(frame, bytes);
    if (named.sender == NULL) {
        return WORLD_VLAN_DROP;
    }
    const bool is_arp = ethernet_is_arp(frame, bytes);
    const bool is_request =
        is_arp && ethernet_read16(frame + ARP_OPERATION) == ARP_OPERATION_REQUEST;
    const bool is_probe = is_request && ethernet_read32(named.sender) == 0; /* RFC 5227 */
    const bool is_neighbour = vlan_subnet_has(vlan, named.sender) && !is_own(vlan, named.sender);
    if (!(is_neighbour || is_probe) || (!is_arp && is_tcp_fragment(frame))) {
        return WORLD_VLAN_DROP;
    }
    if (is_own(vlan, named.target)) {
        return is_request ? WORLD_VLAN_ARP_REQUEST : WORLD_VLAN_UNICAST;
    }
    return !is_arp && is_broadcast(vlan, named.target) ? WORLD_VLAN_BROADCAST : WORLD_VLAN_DROP;
}

enum world_vlan_kind world_vlan_untag(const struct vlan *vlan, uint8_t *frame, size_t bytes)
{
    if (vlan->id == 0 || bytes < ETHERNET_HEADER_BYTES + ETHERNET_TAG_BYTES ||
        ethernet_read16(frame + ETHERNET_TYPE) != ETHERNET_TYPE_VLAN ||
        (ethernet_read16(frame + ETHERNET_TAG_CONTROL) & ETHERNET_TAG_ID) != vlan->id) {
        return WORLD_VLAN_DROP;
    }
    memmove(frame + ETHERNET_TAG_BYTES, frame, ETHERNET_TYPE);
    return classify(vlan, frame + ETHERNET_TAG_BYTES, bytes - ETHERNET_TAG_BYTES);
}
