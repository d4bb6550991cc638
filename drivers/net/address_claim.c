#include "drivers/net/address_claim.h"

#include "drivers/limits.h"

void address_claim_start(struct address_claim *claim, const uint8_t address[4])
{
    memmove(claim->address, address, sizeof claim->address);
    claim->state = ADDRESS_PROBING;
    claim->probes = 0;
    claim->due_ns = 0;
}

bool address_claim_watch(struct address_claim *claim, const uint8_t *frame)
{
    const uint8_t *sender = frame + ARP_SENDER_ADDRESS, *mac = frame + ARP_SENDER_HARDWARE;
    if (claim->gateway[0] != 0 && ethernet_same_ipv4(sender, claim->gateway)) {
        memcpy(claim->gateway_mac, mac, sizeof claim->gateway_mac);
    }
    if (!ethernet_same_ipv4(sender, claim->address) || ethernet_same(mac, claim->gateway_mac)) {
        return false;
    }
    const bool is_new = claim->state != ADDRESS_IN_CONFLICT;
    claim->state = ADDRESS_IN_CONFLICT;
    claim->probes = 0;
    return is_new;
}

bool address_claim_tick(struct address_claim *claim, uint64_t now_ns)
{
    static const uint64_t intervals_ms[] = {
        [ADDRESS_PROBING] = OWNER_PROBE_MS,
        [ADDRESS_CLAIMED] = OWNER_PROBE_CLAIMED_MS,
        [ADDRESS_IN_CONFLICT] = OWNER_PROBE_CONFLICT_MS,
    };
    if (now_ns < claim->due_ns) {
        return false;
    }
    if (claim->probes == OWNER_PROBES) {
        claim->state = ADDRESS_CLAIMED;
    } else {
        claim->probes++;
    }
    claim->due_ns = now_ns + intervals_ms[claim->state] * 1000000;
    return true;
}

void address_claim_make_probe(const uint8_t address[4], const uint8_t *mac,
                              uint8_t frame[ETHERNET_FRAME_BYTES_MIN])
{
    static const uint8_t fixed[ARP_FIXED_BYTES] = {0, 1, 8, 0, 6, 4};
    memset(frame, 0, ETHERNET_FRAME_BYTES_MIN);
    memset(frame + ETHERNET_DESTINATION, 0xff, ETHERNET_ADDRESS_BYTES);
    memcpy(frame + ETHERNET_SOURCE, mac, ETHERNET_ADDRESS_BYTES);
    ethernet_write16(frame + ETHERNET_TYPE, ETHERNET_TYPE_ARP);
    memcpy(frame + ARP_FIXED, fixed, sizeof fixed);
    ethernet_write16(frame + ARP_OPERATION, ARP_OPERATION_REQUEST);
    memcpy(frame + ARP_SENDER_HARDWARE, mac, ETHERNET_ADDRESS_BYTES);
    memcpy(frame + ARP_TARGET_ADDRESS, address, IPV4_ADDRESS_BYTES);
}
