#include "kernel/selfcheck/arp_probe.h"

#include "drivers/ethernet.h"
#include "drivers/limits.h"
#include "drivers/net/owner_address.h"
#include "drivers/nic/card.h"
#include "drivers/pci.h"
#include "drivers/platform.h"
#include "drivers/timer.h"

#include "lwip/etharp.h"

enum {
    PROBES = 6,
    PROBE_INTERVAL_MS = 500,
    MAC_LOCAL = 0x02,  /* of the first byte: locally administered */
    MAC_SECOND = 0x04, /* flipped, in case the NIC's own address is such a one */
};

static uint8_t source[ETHERNET_ADDRESS_BYTES];
static bool is_answered;

static void send_probe(const ip4_addr_t *target)
{
    static const uint8_t fixed[ARP_FIXED_BYTES] = {0, 1, 8, 0, 6, 4};
    uint8_t *frame = card_place();
    if (frame == NULL) {
        return;
    }
    memset(frame, 0, ETHERNET_FRAME_BYTES_MIN);
    memset(frame + ETHERNET_DESTINATION, 0xff, ETHERNET_ADDRESS_BYTES);
    memcpy(frame + ETHERNET_SOURCE, source, sizeof source);
    ethernet_write16(frame + ETHERNET_TYPE, ETHERNET_TYPE_ARP);
    memcpy(frame + ARP_FIXED, fixed, sizeof fixed);
    ethernet_write16(frame + ARP_OPERATION, ARP_OPERATION_REQUEST);
    memcpy(frame + ARP_SENDER_HARDWARE, source, sizeof source);
    memcpy(frame + ARP_TARGET_ADDRESS, target, IPV4_ADDRESS_BYTES);
    card_commit(ETHERNET_FRAME_BYTES_MIN);
    card_flush();
}

static void receive(uint8_t *frame, size_t bytes)
{
    frame = ethernet_strip_priority(frame, &bytes);
    is_answered |= ethernet_is_arp(frame, bytes) &&
                   ethernet_read16(frame + ARP_OPERATION) == ARP_OPERATION_REPLY &&
                   ethernet_same(frame + ETHERNET_DESTINATION, source);
}

static void await_reply(void)
{
    const uint64_t deadline_ns = timer_now_ns() + PROBE_INTERVAL_MS * 1000000ull;
    while (!is_answered && timer_now_ns() < deadline_ns) {
        pci_poll();
        if (!card_poll(receive)) {
            timer_arm(timer_now_ns() + PCI_POLL_NS);
            platform_idle();
        }
    }
}

bool selfcheck_probe_neighbours(bool from_second_mac)
{
    const struct owner_address own = owner_address_get();
    memcpy(source, own.mac, sizeof source);
    if (from_second_mac) {
        source[0] = (source[0] | MAC_LOCAL) ^ MAC_SECOND;
    }
    is_answered = false;
    for (unsigned probe = 0; probe < PROBES && !is_answered; probe++) {
        for (size_t i = 0; i < ARP_TABLE_SIZE; i++) {
            ip4_addr_t *address;
            struct netif *interface;
            struct eth_addr *mac;
            if (etharp_get_entry(i, &address, &interface, &mac)) {
                send_probe(address);
            }
        }
        await_reply();
    }
    return is_answered;
}
