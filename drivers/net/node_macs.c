#include "drivers/net/node_macs.h"

#include "drivers/ethernet.h"
#include "drivers/limits.h"

static const struct boot_config *config;
static unsigned own_index;
static uint8_t macs[BOOT_CONFIG_NODES_MAX][ETHERNET_ADDRESS_BYTES];
static uint64_t kept_until_ns[BOOT_CONFIG_NODES_MAX];

static bool is_unicast(const uint8_t *mac)
{
    static const uint8_t zeros[ETHERNET_ADDRESS_BYTES];
    return (mac[0] & 1) == 0 && !ethernet_same(mac, zeros);
}

void node_macs_start(const struct boot_config *boot)
{
    config = boot;
    if (boot != NULL) {
        own_index = boot->node_number - 1;
        memcpy(macs, boot->node_macs, sizeof macs);
    }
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
    for (unsigned i = 0; i < config->node_count; i++) {
        if (ethernet_same(mac, macs[i])) {
            return true;
        }
    }
    return false;
}

/* Returns the peer whose IPv4 address has sent the frame, or 0. */
static unsigned find_sender(const uint8_t *frame, size_t bytes)
{
    const bool is_ipv4 = bytes >= ETHERNET_HEADER_BYTES + IPV4_HEADER_BYTES_MIN &&
                         ethernet_read16(frame + ETHERNET_TYPE) == ETHERNET_TYPE_IPV4;
    if (!is_ipv4 && !ethernet_is_arp(frame, bytes)) {
        return 0;
    }
    const uint8_t *address = frame + (is_ipv4 ? IPV4_SOURCE : ARP_SENDER_ADDRESS);
    for (unsigned i = 0; i < config->node_count; i++) {
        if (i != own_index && ethernet_same_ipv4(address, config->node_addresses[i])) {
            return i + 1;
        }
    }
    return 0;
}

unsigned node_macs_learn(const uint8_t *frame, size_t bytes, uint64_t now_ns)
{
    const uint8_t *mac = frame + ETHERNET_SOURCE;
    const unsigned peer = find_sender(frame, bytes);
    if (peer == 0 || !is_unicast(mac)) {
        return 0;
    }
    const bool is_new = !ethernet_same(mac, macs[peer - 1]);
    if (is_new && now_ns < kept_until_ns[peer - 1]) {
        return 0;
    }
    memcpy(macs[peer - 1], mac, ETHERNET_ADDRESS_BYTES);
    kept_until_ns[peer - 1] = now_ns + NODE_MAC_SILENCE_MS * 1000000ull;
    return is_new ? peer : 0;
}
