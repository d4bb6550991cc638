#include "drivers/net/owner_address.h"

#include "drivers/ethernet.h"
#include "drivers/limits.h"
#include "drivers/net/address_claim.h"
#include "drivers/net/interface.h"
#include "drivers/net/owner_port.h"
#include "drivers/net/time_server.h"
#include "drivers/nic/card.h"
#include "drivers/platform.h"
#include "drivers/timer.h"
#include "include/check.h"

#include "lwip/dhcp.h"
#include "lwip/etharp.h"

#define MS_NS 1000000ull

static struct netif interface;
static struct address_claim claim;
static bool is_claiming; /* a static or link-local address; a lease needs no claim */

static bool uses_dhcp;
static struct dhcp dhcp;
static uint64_t dhcp_due_ns = UINT64_MAX;
static unsigned dhcp_ticks, ticks_without_lease;

static enum owner_address_source current_source(void)
{
    if (uses_dhcp && dhcp_supplied_address(&interface)) {
        return OWNER_ADDRESS_DHCP;
    }
    if (!is_claiming || claim.state != ADDRESS_CLAIMED) {
        return OWNER_ADDRESS_NONE;
    }
    return uses_dhcp ? OWNER_ADDRESS_LINK_LOCAL : OWNER_ADDRESS_STATIC;
}

static err_t transmit(struct netif *from, struct pbuf *packet)
{
    if (!uses_dhcp && claim.state != ADDRESS_CLAIMED) {
        return ERR_OK;
    }
    return interface_transmit(from, packet);
}

static void add_interface(const struct boot_owner *owner)
{
    interface_add(&interface, owner->address, owner->netmask, owner->gateway);
    interface.mtu = LWIP_MIN(interface.mtu, NET_MTU_DEFAULT);
    interface.linkoutput = transmit;
    netif_set_up(&interface);
}

void owner_address_start(const struct boot_owner *owner)
{
    memcpy(claim.gateway, owner->gateway, sizeof claim.gateway);
    address_claim_start(&claim, owner->address);
    is_claiming = true;
    add_interface(owner);
}

void owner_address_start_dhcp(void)
{
    uses_dhcp = true;
    add_interface(&(struct boot_owner){0});
    dhcp_set_struct(&interface, &dhcp);
    const err_t error = dhcp_start(&interface);
    CHECK(error == ERR_OK);
    dhcp_due_ns = timer_now_ns() + DHCP_FINE_TIMER_MSECS * MS_NS;
}

struct owner_address owner_address_get(void)
{
    struct owner_address state = {.source = current_source()};
    memcpy(state.address, &interface.ip_addr, sizeof state.address);
    memcpy(state.netmask, &interface.netmask, sizeof state.netmask);
    memcpy(state.gateway, &interface.gw, sizeof state.gateway);
    memcpy(state.mac, interface.hwaddr, sizeof state.mac);
    return state;
}

static void watch_for_conflict(const uint8_t *frame)
{
    const uint8_t *mac = frame + ARP_SENDER_HARDWARE, *address = claim.address;
    if (is_claiming && !ethernet_same(mac, interface.hwaddr) &&
        address_claim_watch(&claim, frame) && !uses_dhcp) {
        platform_log(LOG_WARNING,
                     "net: address conflict: %u.%u.%u.%u is in use by "
                     "%02x:%02x:%02x:%02x:%02x:%02x, so commands cannot reach this node; --hosts "
                     "must name a free address for it",
                     address[0], address[1], address[2], address[3], mac[0], mac[1], mac[2], mac[3],
                     mac[4], mac[5]);
    }
}

/* A new address would end the connections of an installation. */
static bool accepts_lease(void)
{
    return uses_dhcp &&
           !(current_source() == OWNER_ADDRESS_LINK_LOCAL && owner_port_has_connections());
}

static bool receive_ipv4(const uint8_t *frame, size_t bytes)
{
    const uint8_t protocol = frame[IPV4_PROTOCOL];
    if (protocol == IPV4_PROTOCOL_UDP && accepts_lease()) {
        interface_receive(&interface, frame, bytes);
        return true;
    }
    if (!ethernet_same(frame + ETHERNET_DESTINATION, interface.hwaddr) ||
        !ethernet_same_ipv4(frame + IPV4_DESTINATION, (const uint8_t *)&interface.ip_addr) ||
        current_source() == OWNER_ADDRESS_NONE) {
        return false;
    }
    if (protocol == IPV4_PROTOCOL_TCP || protocol == IPV4_PROTOCOL_ICMP ||
        (protocol == IPV4_PROTOCOL_UDP && time_server_is(frame + IPV4_SOURCE))) {
        interface_receive(&interface, frame, bytes);
        owner_port_trim();
    }
    return true;
}

bool owner_address_receive(const uint8_t *frame, size_t bytes)
{
    if (!netif_is_up(&interface) || bytes > ETHERNET_HEADER_BYTES + NET_MTU_DEFAULT) {
        return false;
    }
    if (ethernet_is_arp(frame, bytes)) {
        watch_for_conflict(frame);
        interface_receive(&interface, frame, bytes);
        return false;
    }
    return ethernet_read16(frame + ETHERNET_TYPE) == ETHERNET_TYPE_IPV4 &&
           bytes >= ETHERNET_HEADER_BYTES + IPV4_HEADER_BYTES_MIN && receive_ipv4(frame, bytes);
}

void owner_address_link_came_up(void)
{
    if (is_claiming) {
        address_claim_start(&claim, claim.address);
    }
    if (uses_dhcp) {
        ticks_without_lease = 0;
        dhcp_network_changed_link_up(&interface);
    }
}

/* RFC 3927, 2.1: from 169.254.1.0 to 169.254.254.255. */
static void try_link_local(void)
{
    const uint32_t random = lwip_random();
    const uint8_t address[4] = {169, 254, (uint8_t)(1 + random % 254), (uint8_t)(random >> 24)};
    netif_set_addr(&interface, NULL, NULL, NULL);
    address_claim_start(&claim, address);
    is_claiming = true;
}

static void tick_dhcp(void)
{
    dhcp_fine_tmr();
    if (++dhcp_ticks % (DHCP_COARSE_TIMER_MSECS / DHCP_FINE_TIMER_MSECS) == 0) {
        dhcp_coarse_tmr();
    }
    /* lwIP clears the address when a server refuses a request. */
    const bool is_lost = claim.state == ADDRESS_IN_CONFLICT ||
                         (claim.state == ADDRESS_CLAIMED && ip4_addr_isany_val(interface.ip_addr));
    if (++ticks_without_lease >= OWNER_DHCP_MS / DHCP_FINE_TIMER_MSECS &&
        (!is_claiming || is_lost)) {
        try_link_local();
    }
}

static void use_claimed_address(void)
{
    if (uses_dhcp) {
        const ip4_addr_t netmask = {PP_HTONL(IP_CLASSB_NET)};
        ip4_addr_t address;
        memcpy(&address, claim.address, sizeof address);
        netif_set_addr(&interface, &address, &netmask, NULL);
    } else {
        platform_log(LOG_INFO, "net: the agent answers at %s", ip4addr_ntoa(&interface.ip_addr));
    }
    (void)etharp_gratuitous(&interface); /* if it is lost, neighbours ask again */
}

/* False: the NIC has no link or no room. */
static bool send_probe(const uint8_t address[4])
{
    uint8_t *frame = card_place();
    if (frame != NULL) {
        address_claim_make_probe(address, interface.hwaddr, frame);
        card_commit(ETHERNET_FRAME_BYTES_MIN);
    }
    return frame != NULL;
}

static void tick_claim(uint64_t now_ns)
{
    const enum address_claim_state before = claim.state;
    if (!address_claim_tick(&claim, now_ns)) {
        return;
    }
    if (!send_probe(claim.address)) {
        claim.probes = 0;
    }
    if (claim.state != before) {
        use_claimed_address();
    } else if (claim.state == ADDRESS_IN_CONFLICT && claim.gateway[0] != 0) {
        (void)send_probe(claim.gateway);
    }
}

void owner_address_tick(uint64_t now_ns)
{
    if (current_source() == OWNER_ADDRESS_DHCP) {
        is_claiming = false;
        ticks_without_lease = 0;
    }
    if (now_ns >= dhcp_due_ns) {
        dhcp_due_ns = now_ns + DHCP_FINE_TIMER_MSECS * MS_NS;
        tick_dhcp();
    }
    if (is_claiming) {
        tick_claim(now_ns);
    }
}

uint64_t owner_address_next_deadline_ns(void)
{
    return is_claiming ? LWIP_MIN(claim.due_ns, dhcp_due_ns) : dhcp_due_ns;
}
