/* The owner address: a second lwIP interface on the same NIC, in the subnet of the user's LAN. It
 * carries the owner port (owner_port.h), SNTP and pings. Only bare-metal nodes have one.
 *
 * The interface is silent until ARP probes have shown that its address is free (address_claim.h).
 * Call one of the two start functions, once, after net_open. */
#ifndef EIDOLON_DRIVERS_OWNER_ADDRESS_H
#define EIDOLON_DRIVERS_OWNER_ADDRESS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "include/disk/boot_owner.h"

enum owner_address_source {
    OWNER_ADDRESS_NONE, /* not yet, or another machine has it */
    OWNER_ADDRESS_STATIC,
    OWNER_ADDRESS_DHCP,
    OWNER_ADDRESS_LINK_LOCAL,
};

struct owner_address {
    enum owner_address_source source;
    uint8_t address[4], netmask[4], gateway[4];
    uint8_t mac[6];
};

/* Use the address of a configured node. */
void owner_address_start(const struct boot_owner *owner);

/* Ask a DHCP server, and use a link-local address while none answers. A late lease replaces that
 * address, but not while the owner port has a connection. */
void owner_address_start_dhcp(void);

/* The current state. Cheap, so it can be polled for changes. */
struct owner_address owner_address_get(void);

/* For net.c. owner_address_receive sees every frame, and returns true if it is for nobody else. */
bool owner_address_receive(const uint8_t *frame, size_t bytes);
void owner_address_link_came_up(void);
void owner_address_tick(uint64_t now_ns);
uint64_t owner_address_next_deadline_ns(void);

#endif
