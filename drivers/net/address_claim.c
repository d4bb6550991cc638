#include "drivers/net/address_claim.h"

#include "drivers/limits.h"

void address_claim_start(struct address_claim *claim, const uint8_t address[4])
{
    struct address_claim started = {.state = ADDRESS_PROBING};
    memcpy(started.address, address, sizeof started.address);
    *claim = started;
}

bool address_claim_watch(struct address_claim *claim, const uint8_t *frame)
{
    if (!ethernet_same_ipv4(frame + ARP_SENDER_ADDRESS, claim->address)) {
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

void address_claim_make_probe(const struct address_claim *claim, const uint8_t *mac,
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
    memcpy(frame + ARP_TARGET_ADDRESS, claim->address, sizeof claim->address);
}
