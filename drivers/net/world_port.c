#include "drivers/net/world_port.h"

#include <string.h>

#include "drivers/entropy.h"
#include "drivers/ethernet.h"
#include "drivers/limits.h"
#include "drivers/net/ip_fragments.h"
#include "drivers/net/net.h"
#include "drivers/net/node_macs.h"
#include "drivers/net/segment_size.h"
#include "drivers/net/tcp_reset.h"
#include "drivers/net/world_groups.h"
#include "drivers/net/world_ipv6.h"
#include "drivers/net/world_vlan.h"
#include "drivers/nic/card.h"
#include "drivers/platform.h"
#include "drivers/timer.h"
#include "include/world/object_links.h"

static const uint64_t announce_after_ns[WORLD_ANNOUNCEMENTS] = {0, 50000000, 150000000, 350000000};
static const uint64_t report_again_after_ns = 1000000000; /* the first report of a group may be lost */
static const uint64_t log_interval_ns = 1000000000;
static const uint8_t everyone[ETHERNET_ADDRESS_BYTES] = {0xff, 0xff, 0xff, 0xff, 0xff, 0xff};
static const uint8_t nobody[ETHERNET_ADDRESS_BYTES]; /* also the address 0.0.0.0 */

static const struct boot_config *boot;
static const struct boot_network *network;
static const struct net_events *events;
static struct vlan vlan;
static bool held;
static uint64_t held_since_ns;
static bool sent_in_round;
static unsigned announced = WORLD_ANNOUNCEMENTS;
static uint64_t logged_at_ns;
static struct world_ipv6 ipv6;
static struct world_groups groups;
static struct world_groups_sender reporter;
static uint64_t report_again_ns = UINT64_MAX;

static void send_copy(const uint8_t *frame, size_t bytes);

/* Who asked for the world's address last, and whose question the world has seen. */
struct neighbour {
    uint8_t hardware[ETHERNET_ADDRESS_BYTES], address[IPV4_ADDRESS_BYTES];
};
static struct neighbour neighbours[WORLD_NEIGHBOURS_MAX];
static unsigned next_neighbour;

static bool is_offline(void)
{
    return network != NULL && network->ssh_only == BOOT_NETWORK_OFFLINE;
}

/* The TCP header of a whole IPv4 packet; NULL for any other frame. */
static const uint8_t *tcp_header_of(const uint8_t *frame, size_t bytes)
{
    if (bytes < ETHERNET_HEADER_BYTES + IPV4_HEADER_BYTES_MIN ||
        ethernet_read16(frame + ETHERNET_TYPE) != ETHERNET_TYPE_IPV4 ||
        frame[IPV4_PROTOCOL] != IPV4_PROTOCOL_TCP ||
        (ethernet_read16(frame + IPV4_FRAGMENT) & (IPV4_FRAGMENT_MORE | IPV4_FRAGMENT_START)) != 0) {
        return NULL;
    }
    const size_t start = ETHERNET_HEADER_BYTES + (size_t)(frame[IPV4_VERSION] & 15) * 4;
    return start >= ETHERNET_HEADER_BYTES + IPV4_HEADER_BYTES_MIN &&
                   start + TCP_HEADER_BYTES_MIN <= bytes
               ? frame + start
               : NULL;
}

/* Without a SYN of its own, the world can only answer those who connect to it. */
static bool may_leave_offline(const uint8_t *frame, size_t bytes)
{
    const uint8_t *tcp = tcp_header_of(frame, bytes);
    return tcp == NULL ? ethernet_is_arp(frame, bytes)
                       : ethernet_read16(tcp + TCP_SOURCE_PORT) == WORLD_SSH_PORT &&
                             (tcp[TCP_FLAG_BITS] & (TCP_FLAG_SYN | TCP_FLAG_ACK)) != TCP_FLAG_SYN;
}

static bool may_enter_offline(const uint8_t *frame, size_t bytes)
{
    const uint8_t *tcp = tcp_header_of(frame, bytes);
    return tcp == NULL ? ethernet_is_arp(frame, bytes)
                       : ethernet_read16(tcp + TCP_DESTINATION_PORT) == WORLD_SSH_PORT;
}

void world_port_start(const struct boot_config *boot_config,
                      const struct boot_network *boot_network, const struct net_events *net_events)
{
    boot = boot_config;
    network = boot_network;
    vlan = network != NULL && !is_offline() ? network->vlan : (struct vlan){0};
    events = net_events;
    reporter = (struct world_groups_sender){boot->world_mac, boot->world_address, send_copy};
    held_since_ns = timer_now_ns();
}

static bool shares_hardware(void)
{
    return network != NULL && network->node_macs_only != 0;
}

/* By which the network knows the world. The world itself knows the one of its own. */
static const uint8_t *world_hardware(void)
{
    return shares_hardware() ? node_macs_own() : boot->world_mac;
}

struct arp_party {
    const uint8_t *hardware, *address;
};

static void tag_and_commit(uint8_t *place, size_t bytes)
{
    card_commit(world_vlan_tag(&vlan, place, bytes));
}

static void send_arp(uint8_t operation, const uint8_t *destination, struct arp_party sender,
                     struct arp_party target)
{
    static const uint8_t fixed[ARP_FIXED_BYTES] = {0, 1, 8, 0, 6, 4};
    uint8_t *frame = card_place();
    if (frame == NULL) {
        return;
    }
    memset(frame, 0, ETHERNET_FRAME_BYTES_MIN);
    memcpy(frame + ETHERNET_DESTINATION, destination, ETHERNET_ADDRESS_BYTES);
    memcpy(frame + ETHERNET_SOURCE, sender.hardware, ETHERNET_ADDRESS_BYTES);
    frame[ETHERNET_TYPE] = ETHERNET_TYPE_ARP >> 8;
    frame[ETHERNET_TYPE + 1] = ETHERNET_TYPE_ARP & 0xff;
    memcpy(frame + ARP_FIXED, fixed, ARP_FIXED_BYTES);
    frame[ARP_OPERATION + 1] = operation;
    memcpy(frame + ARP_SENDER_HARDWARE, sender.hardware, ETHERNET_ADDRESS_BYTES);
    memcpy(frame + ARP_SENDER_ADDRESS, sender.address, IPV4_ADDRESS_BYTES);
    memcpy(frame + ARP_TARGET_HARDWARE, target.hardware, ETHERNET_ADDRESS_BYTES);
    memcpy(frame + ARP_TARGET_ADDRESS, target.address, IPV4_ADDRESS_BYTES);
    tag_and_commit(frame, ETHERNET_FRAME_BYTES_MIN);
}

static void announce_ipv6(void)
{
    uint8_t *frame;
    for (unsigned i = 0; (frame = card_place()) != NULL && world_ipv6_announce(&ipv6, i, world_hardware(), frame); i++) {
        card_commit(WORLD_IPV6_FRAME_BYTES);
    }
}

/* A request for one's own address: switches and neighbours learn from it where the world is now (RFC 5227, 3). */
static void announce_ipv4(const uint8_t *address)
{
    send_arp(ARP_OPERATION_REQUEST, everyone, (struct arp_party){world_hardware(), address},
             (struct arp_party){nobody, address});
}

static void announce(void)
{
    announce_ipv4(boot->world_address);
    if (vlan.id != 0) {
        announce_ipv4(vlan.address);
    }
    announce_ipv6();
}

void world_port_announce(void)
{
    if (held) {
        announce();
    }
}

/* Without a sender's address, so that no cache changes (RFC 5227, 2.1.1). */
void world_port_probe(const uint8_t address[4], const uint8_t *mac)
{
    if (boot != NULL) {
        send_arp(ARP_OPERATION_REQUEST, mac != NULL ? mac : everyone,
                 (struct arp_party){node_macs_own(), nobody},
                 (struct arp_party){nobody, address});
    }
}

void world_port_watch(const uint8_t *frame, size_t bytes)
{
    if (ethernet_read16(frame + ETHERNET_TYPE) == ETHERNET_TYPE_ARP &&
        ethernet_is_arp(frame, bytes) && !node_macs_has(frame + ARP_SENDER_HARDWARE)) {
        const uint8_t *own = node_macs_own();
        struct machine_arp packet = {.is_for_node = ethernet_same(frame + ARP_TARGET_HARDWARE, own)};
        memcpy(packet.address, frame + ARP_SENDER_ADDRESS, sizeof packet.address);
        memcpy(packet.mac, frame + ARP_SENDER_HARDWARE, sizeof packet.mac);
        events->arp(events->context, &packet);
    }
}

void world_port_hold(bool hold)
{
    held = hold;
    announced = hold ? 0 : WORLD_ANNOUNCEMENTS;
    held_since_ns = timer_now_ns();
    memset(neighbours, 0, sizeof neighbours); /* another node may have heard more since */
    memset(&ipv6, 0, sizeof ipv6);            /* the world tells its addresses at each resume */
    memset(&groups, 0, sizeof groups);        /* ... and its groups */
    report_again_ns = UINT64_MAX;
    if (boot != NULL) { /* held before the network starts: announced when it does */
        world_port_tick(held_since_ns);
        card_flush();
    }
}

void world_port_tick(uint64_t now_ns)
{
    sent_in_round = false;
    if (announced < WORLD_ANNOUNCEMENTS && now_ns >= held_since_ns + announce_after_ns[announced]) {
        announced++;
        announce();
    }
    if (now_ns >= report_again_ns) {
        report_again_ns = UINT64_MAX;
        world_groups_report(&groups, &reporter);
    }
}

uint64_t world_port_next_deadline_ns(void)
{
    return announced < WORLD_ANNOUNCEMENTS ? held_since_ns + announce_after_ns[announced] : report_again_ns; /* which is later */
}

/* Switches must hear of the world's group before neighbours can ask for an address. */
static bool sender_is_world_ipv6(const uint8_t *frame, size_t bytes)
{
    enum world_ipv6_leave leave = world_ipv6_check(&ipv6, boot->world_mac, frame, bytes);
    if (leave == WORLD_IPV6_LEAVES_FIRST && ipv6.address_count == 1) {
        announce_ipv6();
    }
    return leave != WORLD_IPV6_REFUSED;
}

/* May the world say this? Its own hardware address, and its own address wherever the frame names a sender. */
static bool sender_is_world(const uint8_t *frame, size_t bytes)
{
    if (bytes < ETHERNET_HEADER_BYTES || bytes > ABI_FRAME_BYTES_MAX ||
        !ethernet_same(frame + ETHERNET_SOURCE, boot->world_mac)) {
        return false;
    }
    if (world_vlan_applies(&vlan, frame, bytes)) {
        return world_vlan_may_send(&vlan, frame, bytes);
    }
    switch (ethernet_read16(frame + ETHERNET_TYPE)) {
    case ETHERNET_TYPE_ARP:
        return ethernet_is_arp(frame, bytes) && ethernet_same(frame + ARP_SENDER_HARDWARE, boot->world_mac) &&
               ethernet_same_ipv4(frame + ARP_SENDER_ADDRESS, boot->world_address);
    case ETHERNET_TYPE_IPV4:
        return bytes >= ETHERNET_HEADER_BYTES + IPV4_HEADER_BYTES_MIN &&
               ethernet_same_ipv4(frame + IPV4_SOURCE, boot->world_address);
    case ETHERNET_TYPE_IPV6:
        return sender_is_world_ipv6(frame, bytes);
    default:
        return false;
    }
}

static void log_dropped(size_t bytes, const char *why)
{
    uint64_t now_ns = timer_now_ns();
    if (now_ns - logged_at_ns >= log_interval_ns) {
        logged_at_ns = now_ns;
        platform_log(LOG_WARNING, "world: a frame of %zu bytes that is %s was dropped", bytes, why);
    }
}

/* The frame stands in the card's place: under the hardware address by which the network knows it. */
static void send_placed(uint8_t *place, size_t bytes)
{
    memcpy(place + ETHERNET_SOURCE, world_hardware(), ETHERNET_ADDRESS_BYTES);
    if (ethernet_read16(place + ETHERNET_TYPE) == ETHERNET_TYPE_ARP) {
        memcpy(place + ARP_SENDER_HARDWARE, world_hardware(), ETHERNET_ADDRESS_BYTES);
    }
    if (shares_hardware() && ethernet_is_ipv6(place, bytes)) {
        world_ipv6_rename(place, world_hardware());
    }
    segment_size_limit(place, bytes, card_mtu());
    if (bytes < ETHERNET_FRAME_BYTES_MIN) {
        memset(place + bytes, 0, ETHERNET_FRAME_BYTES_MIN - bytes);
        bytes = ETHERNET_FRAME_BYTES_MIN;
    }
    tag_and_commit(place, bytes);
}

static void send_pieces(const uint8_t *frame)
{
    bool six = ethernet_read16(frame + ETHERNET_TYPE) == ETHERNET_TYPE_IPV6;
    uint32_t number = 0;
    size_t done = 0, bytes = 1;
    if (six) {
        entropy_fill(&number, sizeof number);
    }
    for (uint8_t *place; bytes > 0 && (place = card_place()) != NULL;) {
        bytes = six ? packet_next_piece6(frame, card_mtu(), number, &done, place) : packet_next_piece(frame, card_mtu(), &done, place);
        if (bytes > 0) {
            send_placed(place, bytes);
        }
    }
}

static void send_copy(const uint8_t *frame, size_t bytes)
{
    uint8_t *place = card_place();
    if (place != NULL) {
        memcpy(place, frame, bytes);
        send_placed(place, bytes);
    }
}

/* False: the frame is no filter. */
static bool take_filter(const uint8_t *frame, size_t bytes)
{
    if (bytes < ETHERNET_HEADER_BYTES || ethernet_read16(frame + ETHERNET_TYPE) != FRAME_FILTER_TYPE) {
        return false;
    }
    int joined = world_groups_set(&groups, frame, bytes, &reporter);
    if (joined < 0) {
        log_dropped(bytes, "a malformed filter");
    } else if (joined > 0) {
        report_again_ns = timer_now_ns() + report_again_after_ns;
    }
    return true;
}

void world_port_send(const void *frame, size_t bytes)
{
    if ((is_offline() && !may_leave_offline(frame, bytes)) || take_filter(frame, bytes)) {
        return;
    }
    if (!sender_is_world(frame, bytes)) {
        log_dropped(bytes, "not under the world's own addresses");
        return;
    }
    if (bytes > ETHERNET_HEADER_BYTES + card_mtu()) {
        if (packet_may_be_cut(frame, bytes)) {
            send_pieces(frame);
        } else {
            log_dropped(bytes, "larger than this node's wire takes");
        }
        return;
    }
    send_copy(frame, bytes);
    if (!sent_in_round) { /* a single reply does not wait for the end of the loop's round */
        sent_in_round = true;
        card_flush();
    }
}

/* The world's stack keeps a neighbour's hardware address for minutes, and learns a new one only from
 * what it sees: a machine or router that was replaced could not reach it until then. */
static bool neighbour_is_known(const uint8_t *frame)
{
    struct neighbour asker;
    memcpy(asker.hardware, frame + ARP_SENDER_HARDWARE, sizeof asker.hardware);
    memcpy(asker.address, frame + ARP_SENDER_ADDRESS, sizeof asker.address);
    for (unsigned i = 0; i < WORLD_NEIGHBOURS_MAX; i++) {
        if (memcmp(&neighbours[i], &asker, sizeof asker) == 0) {
            return true;
        }
    }
    /* Of one address the last hardware counts, also when it has been here before. */
    unsigned place = next_neighbour;
    for (unsigned i = 0; i < WORLD_NEIGHBOURS_MAX; i++) {
        if (ethernet_same_ipv4(neighbours[i].address, asker.address)) {
            place = i;
        }
    }
    neighbours[place] = asker;
    next_neighbour = (next_neighbour + (place == next_neighbour)) % WORLD_NEIGHBOURS_MAX;
    return false;
}

void world_port_answer(const uint8_t *frame)
{
    if (!held || !events->majority(events->context)) {
        return;
    }
    const uint8_t *asker = frame + ARP_SENDER_HARDWARE;
    send_arp(ARP_OPERATION_REPLY, asker,
             (struct arp_party){world_hardware(), frame + ARP_TARGET_ADDRESS},
             (struct arp_party){asker, frame + ARP_SENDER_ADDRESS});
    const bool is_probe = ethernet_same_ipv4(frame + ARP_SENDER_ADDRESS, nobody);
    if (!is_probe && !neighbour_is_known(frame)) {
        events->world_frame(events->context, frame, ARP_FRAME_BYTES);
    }
}

static bool is_for_world(const uint8_t *frame, size_t bytes)
{
    const uint8_t *for_whom = NULL;
    switch (ethernet_read16(frame + ETHERNET_TYPE)) {
    case ETHERNET_TYPE_ARP:
        for_whom = ethernet_is_arp(frame, bytes) ? frame + ARP_TARGET_ADDRESS : NULL;
        break;
    case ETHERNET_TYPE_IPV4:
        for_whom = bytes >= ETHERNET_HEADER_BYTES + IPV4_HEADER_BYTES_MIN ? frame + IPV4_DESTINATION : NULL;
        break;
    default:
        break;
    }
    return for_whom != NULL && ethernet_same_ipv4(for_whom, boot->world_address);
}

static bool is_for_many(const uint8_t *frame)
{
    return (frame[ETHERNET_DESTINATION] & 1) != 0;
}

bool world_port_owns(const uint8_t *frame, size_t bytes)
{
    if (world_vlan_applies(&vlan, frame, bytes)) { /* the node itself is on no VLAN */
        return true;
    }
    if (ethernet_read16(frame + ETHERNET_TYPE) == ETHERNET_TYPE_IPV4 && is_for_many(frame)) { /* the node itself wants none */
        return true;
    }
    if (ethernet_read16(frame + ETHERNET_TYPE) == ETHERNET_TYPE_IPV6) { /* the node itself has none */
        return frame[ETHERNET_DESTINATION] == IPV6_GROUP_HARDWARE || ethernet_same(frame + ETHERNET_DESTINATION, world_hardware());
    }
    return ethernet_same(frame + ETHERNET_DESTINATION, world_hardware()) &&
           (!shares_hardware() || is_for_world(frame, bytes));
}

/* Its plain port has no login, and what browsers send can be read on the way: on a network of others
 * ssh is the only door.
 * The VLAN reaches neither ssh nor the relay of object links. */
static bool refused(const uint8_t *frame, size_t bytes)
{
    if (network == NULL || network->ssh_only == 0) {
        return false;
    }
    uint16_t port = tcp_reset_port_asked(frame, bytes);
    const bool is_barred = (port == WORLD_SSH_PORT || port == RELAY_PORT) &&
                           vlan_subnet_has(&vlan, frame + IPV4_DESTINATION);
    if (port != WORLD_PLAIN_PORT && port != WORLD_DESKTOP_PORT && !is_barred) {
        return false;
    }
    uint8_t *place = held ? card_place() : NULL;
    if (place != NULL) {
        memset(place, 0, ETHERNET_FRAME_BYTES_MIN);
        tcp_reset_make(frame, place);
        tag_and_commit(place, ETHERNET_FRAME_BYTES_MIN);
    }
    return true;
}

/* False: it was dealt with here. */
static bool passes_ipv6(const uint8_t *frame, size_t bytes)
{
    if (ipv6.address_count == 0 && (!held || announced < WORLD_ANNOUNCEMENTS)) {
        /* Around a move, the world's addresses are not known. */
        return !is_for_many(frame) && world_ipv6_may_be_for(boot->world_mac, frame, bytes);
    }
    enum world_ipv6_fate fate = world_ipv6_sort(&ipv6, frame, bytes);
    uint8_t *answer = fate == WORLD_IPV6_ASKS && events->majority(events->context) ? card_place() : NULL;
    if (answer != NULL) {
        world_ipv6_answer(&ipv6, frame, world_hardware(), answer);
        card_commit(WORLD_IPV6_FRAME_BYTES);
    }
    return fate == WORLD_IPV6_PASSES;
}

/* Some networks reflect the world's own frames. */
static bool passes_groups(const uint8_t *frame, size_t bytes)
{
    if (groups.filter.group_count > 0 && events->majority(events->context)) {
        world_groups_answer(&groups, frame, bytes, &reporter);
    }
    return !ethernet_same(frame + ETHERNET_SOURCE, world_hardware()) && world_groups_pass(&groups, frame, bytes);
}

static void deliver_unicast(uint8_t *frame, size_t bytes)
{
    memcpy(frame + ETHERNET_DESTINATION, boot->world_mac, ETHERNET_ADDRESS_BYTES);
    segment_size_limit(frame, bytes, card_mtu());
    events->world_frame(events->context, frame, bytes);
}

static void receive_on_vlan(uint8_t *tagged, size_t tagged_bytes)
{
    const enum world_vlan_kind kind = world_vlan_untag(&vlan, tagged, tagged_bytes);
    uint8_t *frame = tagged + ETHERNET_TAG_BYTES;
    const size_t bytes = tagged_bytes - ETHERNET_TAG_BYTES;
    if (kind == WORLD_VLAN_DROP || bytes > ABI_FRAME_BYTES_MAX) {
        return;
    }
    const bool to_world = ethernet_same(frame + ETHERNET_DESTINATION, world_hardware());
    const bool to_all = ethernet_same(frame + ETHERNET_DESTINATION, everyone);
    if (kind == WORLD_VLAN_ARP_REQUEST && (to_world || to_all)) {
        world_port_answer(frame);
    } else if (kind == WORLD_VLAN_UNICAST && to_world && !refused(frame, bytes)) {
        deliver_unicast(frame, bytes);
    } else if (kind == WORLD_VLAN_BROADCAST && to_all && held &&
               world_groups_pass_broadcast(&groups, frame, bytes)) {
        events->world_frame(events->context, frame, bytes);
    }
}

void world_port_receive(uint8_t *frame, size_t bytes)
{
    if (is_offline() && !may_enter_offline(frame, bytes)) {
        return;
    }
    if (world_vlan_applies(&vlan, frame, bytes)) {
        receive_on_vlan(frame, bytes);
        return;
    }
    /* What the world's stack would throw away must not cost an epoch. */
    if ((!held && is_for_many(frame)) || bytes > ABI_FRAME_BYTES_MAX) {
        return;
    }
    if (is_for_many(frame) && passes_groups(frame, bytes)) {
        events->world_frame(events->context, frame, bytes);
        return;
    }
    bool six = ethernet_read16(frame + ETHERNET_TYPE) == ETHERNET_TYPE_IPV6;
    if (six ? !passes_ipv6(frame, bytes) : is_for_many(frame) || !is_for_world(frame, bytes) || refused(frame, bytes)) {
        return;
    }
    if (ethernet_read16(frame + ETHERNET_TYPE) == ETHERNET_TYPE_ARP && ethernet_read16(frame + ARP_OPERATION) == ARP_OPERATION_REQUEST) {
        world_port_answer(frame);
        return;
    }
    deliver_unicast(frame, bytes);
}
