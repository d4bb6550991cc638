#include "drivers/net/node_macs.h"

#include "drivers/ethernet.h"
#include "drivers/limits.h"
#include "drivers/nic/card.h"

static unsigned own_index;
static node_set peers;
static bool has_roster;
static uint8_t ips[BOOT_CONFIG_NODES_MAX][IPV4_ADDRESS_BYTES];
static uint8_t assigned[BOOT_CONFIG_NODES_MAX][ETHERNET_ADDRESS_BYTES];
static uint8_t macs[BOOT_CONFIG_NODES_MAX][ETHERNET_ADDRESS_BYTES];
static uint64_t kept_until_ns[BOOT_CONFIG_NODES_MAX];

static bool is_unicast(const uint8_t *mac)
{
    static const uint8_t zeros[ETHERNET_ADDRESS_BYTES];
    return (mac[0] & 1) == 0 && !ethernet_same(mac, zeros);
}

void node_macs_start(const struct boot_config *boot)
{
    if (boot == NULL) {
        return;
    }
    own_index = boot->node_number - 1;
    peers = node_set_up_to(boot->node_count) & ~node_set_of(boot->node_number);
    memcpy(assigned, boot->node_macs, sizeof assigned);
    memcpy(macs, boot->node_macs, sizeof macs);
    memcpy(ips, boot->node_addresses, sizeof ips);
    /* Every release has given the nodes consecutive addresses, with room for five. */
    for (unsigned i = boot->node_count; i < BOOT_CONFIG_NODES_MAX; i++) {
        memcpy(ips[i], ips[0], sizeof ips[i]);
        ips[i][3] = (uint8_t)(ips[0][3] + i);
    }
}

static node_set peers_in(const struct roster_head *roster)
{
    const bool is_member = ethernet_same(roster->nodes[own_index].mac, assigned[own_index]);
    return is_member ? roster_members(roster) & ~node_set_of(own_index + 1) : 0;
}

node_set node_macs_kept_by(const struct roster_head *roster)
{
    node_set kept = 0;
    FOR_EACH_NODE (peer, peers) {
        if (ethernet_same(roster->nodes[peer - 1].mac, assigned[peer - 1])) {
            kept |= node_set_of(peer);
        }
    }
    return kept & peers_in(roster);
}

void node_macs_set_roster(const struct roster_head *roster)
{
    const node_set kept = node_macs_kept_by(roster);
    has_roster = roster->generation != 0;
    peers = peers_in(roster);
    FOR_EACH_NODE (peer, peers & ~kept) {
        memcpy(assigned[peer - 1], roster->nodes[peer - 1].mac, ETHERNET_ADDRESS_BYTES);
        memcpy(macs[peer - 1], assigned[peer - 1], ETHERNET_ADDRESS_BYTES);
        kept_until_ns[peer - 1] = 0;
    }
}

node_set node_macs_peers(void)
{
    return peers;
}

void node_macs_set_own(const uint8_t *mac)
{
    if (is_unicast(mac)) {
        memcpy(macs[own_index], mac, ETHERNET_ADDRESS_BYTES);
    }
}

const uint8_t *node_macs_own(void)
{
    return macs[own_index];
}

const uint8_t *node_macs_of(unsigned node)
{
    return macs[node - 1];
}

bool node_macs_has(const uint8_t *mac)
{
    FOR_EACH_NODE (node, peers | node_set_of(own_index + 1)) {
        if (ethernet_same(mac, macs[node - 1])) {
            return true;
        }
    }
    return false;
}

const uint8_t *node_macs_ip_of(unsigned node)
{
    return ips[node - 1];
}

/* Returns the other node number whose IPv4 address has sent the frame, or 0. */
static unsigned find_sender(const uint8_t *frame, size_t bytes)
{
    const bool is_ipv4 = bytes >= ETHERNET_HEADER_BYTES + IPV4_HEADER_BYTES_MIN &&
                         ethernet_read16(frame + ETHERNET_TYPE) == ETHERNET_TYPE_IPV4;
    if (!is_ipv4 && !ethernet_is_arp(frame, bytes)) {
        return 0;
    }
    const uint8_t *address = frame + (is_ipv4 ? IPV4_SOURCE : ARP_SENDER_ADDRESS);
    for (unsigned i = 0; i < BOOT_CONFIG_NODES_MAX; i++) {
        if (i != own_index && ethernet_same_ipv4(address, ips[i])) {
            return i + 1;
        }
    }
    return 0;
}

bool node_macs_is_from_removed(const uint8_t *frame, size_t bytes)
{
    const unsigned node = has_roster ? find_sender(frame, bytes) : 0;
    return node != 0 &&
           !(node_set_has(peers, node) && ethernet_same(frame + ETHERNET_SOURCE, macs[node - 1]));
}

uint8_t *node_macs_begin_broadcast(uint16_t type)
{
    uint8_t *frame = card_place();
    if (frame != NULL) {
        memset(frame, 0, ETHERNET_FRAME_BYTES_MIN);
        memset(frame + ETHERNET_DESTINATION, 0xff, ETHERNET_ADDRESS_BYTES);
        memcpy(frame + ETHERNET_SOURCE, node_macs_own(), ETHERNET_ADDRESS_BYTES);
        ethernet_write16(frame + ETHERNET_TYPE, type);
    }
    return frame;
}

void node_macs_announce(void)
{
    static const uint8_t request[] = {0, 1, 8, 0, 6, 4, 0, ARP_OPERATION_REQUEST};
    uint8_t *frame = node_macs_begin_broadcast(ETHERNET_TYPE_ARP);
    if (frame == NULL) {
        return;
    }
    memcpy(frame + ARP_FIXED, request, sizeof request);
    memcpy(frame + ARP_SENDER_HARDWARE, node_macs_own(), ETHERNET_ADDRESS_BYTES);
    memcpy(frame + ARP_SENDER_ADDRESS, ips[own_index], IPV4_ADDRESS_BYTES);
    memcpy(frame + ARP_TARGET_HARDWARE, assigned[own_index], ETHERNET_ADDRESS_BYTES);
    memcpy(frame + ARP_TARGET_ADDRESS, ips[own_index], IPV4_ADDRESS_BYTES);
    card_commit(ETHERNET_FRAME_BYTES_MIN);
}

static bool may_be_from_holder(unsigned peer, const uint8_t *frame, size_t bytes)
{
    return !has_roster || ethernet_same(frame + ETHERNET_SOURCE, assigned[peer - 1]) ||
           (ethernet_is_arp(frame, bytes) &&
            ethernet_same(frame + ARP_TARGET_HARDWARE, assigned[peer - 1]));
}

unsigned node_macs_learn(const uint8_t *frame, size_t bytes, uint64_t now_ns)
{
    const uint8_t *mac = frame + ETHERNET_SOURCE;
    const unsigned peer = find_sender(frame, bytes);
    if (!node_set_has(peers, peer) || !is_unicast(mac)) {
        return 0;
    }
    const bool is_new = !ethernet_same(mac, macs[peer - 1]);
    if (is_new && (now_ns < kept_until_ns[peer - 1] || !may_be_from_holder(peer, frame, bytes))) {
        return 0;
    }
    memcpy(macs[peer - 1], mac, ETHERNET_ADDRESS_BYTES);
    kept_until_ns[peer - 1] = now_ns + NODE_MAC_SILENCE_MS * 1000000ull;
    return is_new ? peer : 0;
}
