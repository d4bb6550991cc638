/* Duplicate address detection for one IPv4 address, by ARP probes (RFC 5227, with shorter waits).
 * It does no I/O. Called by owner_address.c.
 *
 * The address is claimed after three unanswered probes. Probes then continue, as a switch port may
 * not forward yet. The claim ends whenever another machine uses the address, until that machine
 * has missed three probes. The gateway does not count, as it may answer by proxy ARP. */
#ifndef EIDOLON_DRIVERS_ADDRESS_CLAIM_H
#define EIDOLON_DRIVERS_ADDRESS_CLAIM_H

#include "drivers/ethernet.h"

enum address_claim_state { ADDRESS_PROBING, ADDRESS_CLAIMED, ADDRESS_IN_CONFLICT };

struct address_claim {
    enum address_claim_state state;
    uint8_t address[IPV4_ADDRESS_BYTES];
    uint8_t gateway[IPV4_ADDRESS_BYTES], gateway_mac[ETHERNET_ADDRESS_BYTES]; /* zeros: none */
    unsigned probes; /* unanswered, in this state */
    uint64_t due_ns;
};

/* Start or restart. `gateway` is kept. */
void address_claim_start(struct address_claim *claim, const uint8_t address[4]);

/* Inspect a whole ARP packet from another machine. True: it begins a conflict. */
bool address_claim_watch(struct address_claim *claim, const uint8_t *frame);

/* True: a probe is due, and the caller sends it. The state may have become ADDRESS_CLAIMED. */
bool address_claim_tick(struct address_claim *claim, uint64_t now_ns);

/* Build a probe. During a conflict the caller also sends one for the gateway, if there is one. */
void address_claim_make_probe(const uint8_t address[4], const uint8_t *mac,
                              uint8_t frame[ETHERNET_FRAME_BYTES_MIN]);

#endif
