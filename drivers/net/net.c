#include "drivers/net/net.h"

#include <sodium.h>
#include <string.h>

#include "drivers/entropy.h"
#include "drivers/ethernet.h"
#include "drivers/limits.h"
#include "drivers/net/interface.h"
#include "drivers/net/links.h"
#include "drivers/net/node_broadcast.h"
#include "drivers/net/node_macs.h"
#include "drivers/net/owner_address.h"
#include "drivers/net/owner_port.h"
#include "drivers/net/time_server.h"
#include "drivers/net/world_port.h"
#include "drivers/nic/card.h"
#include "drivers/platform.h"
#include "drivers/timer.h"
#include "include/check.h"

#include "lwip/etharp.h"
#include "lwip/init.h"
#include "lwip/netif.h"
#include "lwip/sys.h"
#include "lwip/priv/tcp_priv.h"

static const uint64_t tick_ns = TCP_TMR_INTERVAL * 1000000ull;
static const uint64_t arp_tick_ns = ARP_TMR_INTERVAL * 1000000ull;
static const uint64_t refusal_log_interval_ns = 1000000000;

static const struct boot_config *boot;
static struct roster_head first_roster; /* set before net_start */
static bool has_first_roster;
static struct netif netif;
static uint64_t ticked_at_ns;     /* lwIP's TCP clock stands here; a multiple of tick_ns after the start */
static uint64_t arp_ticked_at_ns;
static uint64_t refusal_logged_at_ns;
static uint64_t refusals;
static bool receive_left;
static bool awaits_peers;         /* there are some, and none was heard since the boot */
static const struct net_events *node_events; /* NULL: no node runs */
static bool is_bare_metal;        /* net_open was called */
static bool uses_nic_mac, learns_macs;
static uint64_t mac_announcement_ns = UINT64_MAX;

/* -- what lwIP asks of its surroundings -- */

void lwip_assert_failed(const char *what, const char *file, int line)
{
    check_failed(file, line, what);
}

/* A hashed counter: each SYN of a stranger needs a word, and the hardware's entropy can block. */
uint32_t lwip_random(void)
{
    static struct {
        uint8_t key[32];
        uint64_t counter;
    } state;
    uint32_t words[4];
    if (state.counter++ == 0) {
        entropy_fill(state.key, sizeof state.key);
    }
    (void)crypto_generichash((uint8_t *)words, sizeof words, (const uint8_t *)&state, sizeof state,
                             NULL, 0);
    return words[0];
}

u32_t sys_now(void)
{
    return (u32_t)(timer_now_ns() / 1000000);
}

/* -- lwIP's clock --
 *
 * tcp_tmr is due each TCP_TMR_INTERVAL while a connection waits for something. Otherwise it stands still, and tcp_ticks is moved on
 * before anything looks at it. */

static bool connection_waits(const struct tcp_pcb *pcb)
{
    return pcb->state != ESTABLISHED || pcb->unacked != NULL || pcb->unsent != NULL || pcb->refused_data != NULL ||
           pcb->ooseq != NULL || pcb->persist_backoff != 0 || (pcb->flags & (TF_ACK_DELAY | TF_ACK_NOW | TF_CLOSEPEND)) != 0;
}

static bool tick_needed(void)
{
    for (const struct tcp_pcb *pcb = tcp_active_pcbs; pcb != NULL; pcb = pcb->next) {
        if (connection_waits(pcb)) {
            return true;
        }
    }
    return tcp_tw_pcbs != NULL;
}

void net_clock_catch_up(void)
{
    uint64_t now_ns = timer_now_ns();
    if (now_ns - ticked_at_ns < tick_ns || tick_needed()) {
        return;
    }
    /* Slow ticks, which tcp_ticks counts, are every second one: moving on by whole pairs keeps tcp_tmr's own count in step. */
    uint64_t pairs = (now_ns - ticked_at_ns) / (2 * tick_ns);
    tcp_ticks += (u32_t)pairs;
    ticked_at_ns += pairs * 2 * tick_ns;
}

static void run_timers(uint64_t now_ns)
{
    net_clock_catch_up();
    if (now_ns - ticked_at_ns >= tick_ns) {
        if (tick_needed()) {
            /* After a stall the timers continue where they stood, as the answers that came meanwhile were not seen yet: running all
             * of the missed ticks now would retransmit for nothing. */
            ticked_at_ns = now_ns - ticked_at_ns >= 2 * tick_ns ? now_ns : ticked_at_ns + tick_ns;
            tcp_tmr();
        }
    }
    if (now_ns - arp_ticked_at_ns >= arp_tick_ns) {
        arp_ticked_at_ns = now_ns;
        etharp_tmr();
    }
}

/* -- frames -- */

static bool address_is_peer(const uint8_t *address)
{
    const node_set peers = node_macs_peers();
    FOR_EACH_NODE (peer, peers) {
        if (ethernet_same_ipv4(address, node_macs_ip_of(peer))) {
            return true;
        }
    }
    return false;
}

/* Answer an attempt to connect from somebody who is no peer as a closed port does (RFC 9293, 3.10.7.1), without spending a
 * connection on it. */
static void refuse(const uint8_t *frame, size_t bytes)
{
    size_t header_bytes = (size_t)(frame[IPV4_VERSION] & 15) * 4;
    if (frame[IPV4_PROTOCOL] != IPV4_PROTOCOL_TCP || header_bytes < IPV4_HEADER_BYTES_MIN ||
        bytes < ETHERNET_HEADER_BYTES + header_bytes + TCP_HEADER_BYTES_MIN) {
        return;
    }
    const uint8_t *segment = frame + ETHERNET_HEADER_BYTES + header_bytes;
    if ((segment[TCP_FLAG_BITS] & (TCP_FLAG_SYN | TCP_FLAG_RST | TCP_FLAG_ACK)) != TCP_FLAG_SYN) {
        return;
    }
    ip_addr_t source;
    memcpy(&source, frame + IPV4_SOURCE, IPV4_ADDRESS_BYTES);
    uint16_t port = ethernet_read16(segment + TCP_DESTINATION_PORT);
    tcp_rst_netif(&netif, 0, ethernet_read32(segment + TCP_SEQUENCE) + 1, &netif.ip_addr, &source, port,
                  ethernet_read16(segment + TCP_SOURCE_PORT));
    refusals++;
    uint64_t now_ns = timer_now_ns();
    if (refusals == 1 || now_ns - refusal_logged_at_ns >= refusal_log_interval_ns) {
        refusal_logged_at_ns = now_ns;
        const uint8_t *from = frame + IPV4_SOURCE;
        platform_log(LOG_WARNING, "net: %u.%u.%u.%u is no peer: its connection to port %u was refused (%llu so far)", from[0], from[1],
                     from[2], from[3], port, (unsigned long long)refusals);
    }
}

/* May lwIP see this frame for the node? If not, it was dealt with. */
static bool frame_is_for_lwip(const uint8_t *frame, size_t bytes)
{
    switch (ethernet_read16(frame + ETHERNET_TYPE)) {
    case ETHERNET_TYPE_ARP:
        return ethernet_is_arp(frame, bytes);
    case ETHERNET_TYPE_IPV4:
        if (bytes < ETHERNET_HEADER_BYTES + IPV4_HEADER_BYTES_MIN ||
            !ethernet_same_ipv4(frame + IPV4_DESTINATION, boot->node_addresses[boot->node_number - 1])) {
            return false;
        }
        awaits_peers = awaits_peers && !address_is_peer(frame + IPV4_SOURCE);
        if (frame[IPV4_PROTOCOL] == IPV4_PROTOCOL_ICMP || address_is_peer(frame + IPV4_SOURCE) ||
            (frame[IPV4_PROTOCOL] == IPV4_PROTOCOL_UDP && time_server_is(frame + IPV4_SOURCE))) {
            return true;
        }
        refuse(frame, bytes);
        return false;
    default:
        return false;
    }
}

/* A static entry: no forged answer changes it, and no request delays the first connection. */
static bool set_peer_mac(unsigned peer)
{
    struct eth_addr mac;
    ip4_addr_t address;
    memcpy(&mac, node_macs_of(peer), sizeof mac);
    memcpy(&address, node_macs_ip_of(peer), sizeof address);
    return etharp_add_static_entry(&address, &mac) == ERR_OK;
}

static void receive_for_node(uint8_t *frame, size_t bytes)
{
    static const uint8_t everyone[ETHERNET_ADDRESS_BYTES] = {0xff, 0xff, 0xff, 0xff, 0xff, 0xff};
    const uint8_t *own_address = boot->node_addresses[boot->node_number - 1];
    const uint8_t *destination = frame + ETHERNET_DESTINATION;
    world_port_watch(frame, bytes);
    if (world_port_owns(frame, bytes)) {
        world_port_receive(frame, bytes);
    } else if (ethernet_same(destination, netif.hwaddr) ||
               ethernet_same(destination, boot->node_macs[boot->node_number - 1])) {
        if (!node_macs_is_from_removed(frame, bytes) && frame_is_for_lwip(frame, bytes)) {
            interface_receive(&netif, frame, bytes);
        }
    } else if (ethernet_same(destination, everyone) && ethernet_is_arp(frame, bytes) &&
               ethernet_read16(frame + ARP_OPERATION) == ARP_OPERATION_REQUEST) {
        if (ethernet_same_ipv4(frame + ARP_TARGET_ADDRESS, own_address)) {
            interface_receive(&netif, frame, bytes);
        } else if (ethernet_same_ipv4(frame + ARP_TARGET_ADDRESS, boot->world_address) &&
                   !ethernet_same_ipv4(frame + ARP_SENDER_ADDRESS, boot->world_address)) {
            world_port_answer(frame);
        }
    }
}

static void frame_received(uint8_t *frame, size_t bytes)
{
    frame = ethernet_strip_priority(frame, &bytes);
    if ((is_bare_metal && owner_address_receive(frame, bytes)) || node_events == NULL) {
        return;
    }
    size_t data_bytes;
    const uint8_t *data = node_broadcast_parse(boot->cluster_id, frame, bytes, &data_bytes);
    if (data != NULL) {
        node_events->datagram(node_events->context, data, data_bytes);
        return;
    }
    const unsigned moved = learns_macs ? node_macs_learn(frame, bytes, timer_now_ns()) : 0;
    if (moved != 0) {
        (void)set_peer_mac(moved); /* its entry exists */
    }
    receive_for_node(frame, bytes);
}

/* -- peers -- */

/* False: the address of one is outside this node's network. */
static bool add_peers(node_set added)
{
    bool are_reachable = true;
    FOR_EACH_NODE (peer, added) {
        are_reachable &= set_peer_mac(peer);
        links_add(peer);
    }
    mac_announcement_ns = uses_nic_mac && node_macs_peers() != 0 ? 0 : UINT64_MAX;
    return are_reachable;
}

void net_set_peers(const struct roster_head *roster)
{
    if (node_events == NULL) {
        first_roster = *roster;
        has_first_roster = true;
        return;
    }
    const node_set kept = node_macs_kept_by(roster);
    FOR_EACH_NODE (peer, node_macs_peers() & ~kept) {
        links_remove(peer); /* first, so that the resets go to the old MAC address */
    }
    node_macs_set_roster(roster);
    awaits_peers = awaits_peers && node_macs_peers() != 0;
    if (!add_peers(node_macs_peers() & ~kept)) {
        platform_log(LOG_ERROR, "net: a new node's address is outside this node's network");
    }
}

void net_send_datagram(const void *data, size_t bytes)
{
    if (node_events != NULL) {
        node_broadcast_send(boot->cluster_id, data, bytes);
    }
}

/* -- the loop -- */

/* A wire may take more than the paths behind it. */
static void limit_packets(const struct boot_network *network)
{
    if (network != NULL) {
        const uint8_t *most = network->packet_bytes_max;
        unsigned bytes = most[0] | (unsigned)most[1] << 8;
        if (bytes >= NET_MTU_MIN) {
            card_limit_mtu(bytes);
        }
    }
}

static enum status start_stack(const struct boot_config *boot_config,
                               const struct boot_network *network)
{
    boot = boot_config;
    node_macs_start(boot);
    enum status status = card_start(boot != NULL ? node_macs_own() : NULL);
    if (status != STATUS_OK) {
        return status;
    }
    limit_packets(network);
    learns_macs = network != NULL && network->node_macs_only != 0;
    ticked_at_ns = arp_ticked_at_ns = timer_now_ns();
    lwip_init();
    return STATUS_OK;
}

/* Also whenever a link comes up, as it may be another NIC's. */
static void follow_nic_mac(void)
{
    if (uses_nic_mac) {
        uint8_t mac[ETHERNET_ADDRESS_BYTES];
        card_address(mac);
        node_macs_set_own(mac);
        for (struct netif *each = netif_list; each != NULL; each = each->next) {
            memcpy(each->hwaddr, node_macs_own(), sizeof mac);
        }
    }
}

enum status net_open(const struct boot_config *boot_config, const struct boot_network *network)
{
    enum status status = start_stack(boot_config, network);
    if (status != STATUS_OK) {
        return status;
    }
    if (boot == NULL) { /* a locally administered address, for a NIC that has none */
        uint8_t mac[ETHERNET_ADDRESS_BYTES] = {2};
        entropy_fill(mac + 1, sizeof mac - 1);
        node_macs_set_own(mac);
    }
    is_bare_metal = true;
    awaits_peers = true;
    uses_nic_mac = boot == NULL || learns_macs;
    follow_nic_mac();
    return STATUS_OK;
}

enum status net_start(const struct boot_config *boot_config, const struct boot_network *network,
                      const struct net_events *events)
{
    enum status status = is_bare_metal ? STATUS_OK : start_stack(boot_config, network);
    if (status != STATUS_OK) {
        return status;
    }
    const uint8_t *own = boot->node_addresses[boot->node_number - 1];
    interface_add(&netif, own, boot->netmask, boot->gateway);
    netif_set_up(&netif);
    if (has_first_roster) {
        node_macs_set_roster(&first_roster);
    }
    links_start(boot, events);
    if (!add_peers(node_macs_peers())) {
        return STATUS_INVALID;
    }
    node_events = events;
    awaits_peers = node_macs_peers() != 0;
    world_port_start(boot, network, events);
    time_server_start(events->time, events->context);
    platform_log(LOG_INFO, "net: node %u at %u.%u.%u.%u, packets of %u bytes", boot->node_number, own[0], own[1], own[2], own[3], card_mtu());
    return STATUS_OK;
}

void net_stop(void)
{
    if (node_events != NULL) {
        node_events = NULL;
        world_port_hold(false);
        time_server_set(boot->time_server, 0);
        links_stop();
        netif_remove(&netif);
    }
}

static void poll_for_node(uint64_t now_ns)
{
    world_port_tick(now_ns);
    links_poll(now_ns);
    time_server_tick(now_ns);
    if (now_ns >= mac_announcement_ns) {
        mac_announcement_ns = now_ns + NODE_MAC_ANNOUNCE_MS * 1000000ull;
        node_macs_announce();
    }
}

static void handle_link_up(void)
{
    follow_nic_mac();
    owner_address_link_came_up();
}

bool net_poll(void)
{
    if (netif_list == NULL) { /* an installer without a NIC */
        return false;
    }
    net_clock_catch_up();
    receive_left = card_poll(frame_received);
    PBUF_CHECK_FREE_OOSEQ(); /* what waits behind a gap in a stream makes way when buffers run out */
    uint64_t now_ns = timer_now_ns();
    run_timers(now_ns);
    if (node_events != NULL) {
        poll_for_node(now_ns);
    }
    if (is_bare_metal) {
        owner_address_tick(now_ns);
        awaits_peers = awaits_peers && !owner_port_has_connections(); /* this NIC is right */
    }
    if (card_check_link(now_ns, awaits_peers)) {
        handle_link_up();
    }
    card_flush();
    return receive_left;
}

void net_flush(void)
{
    card_flush();
}

static uint64_t earliest(uint64_t a_ns, uint64_t b_ns)
{
    return a_ns < b_ns ? a_ns : b_ns;
}

uint64_t net_next_deadline_ns(void)
{
    uint64_t deadline_ns = is_bare_metal ? owner_address_next_deadline_ns() : UINT64_MAX;
    if (node_events != NULL) {
        deadline_ns = earliest(deadline_ns, links_next_deadline_ns());
        deadline_ns = earliest(deadline_ns, world_port_next_deadline_ns());
        deadline_ns = earliest(deadline_ns, time_server_next_deadline_ns());
        deadline_ns = earliest(deadline_ns, mac_announcement_ns);
    }
    if (tick_needed() && ticked_at_ns + tick_ns < deadline_ns) {
        deadline_ns = ticked_at_ns + tick_ns;
    }
    return deadline_ns;
}
