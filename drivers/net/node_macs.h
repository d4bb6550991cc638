/* This node's peers, and the addresses that the nodes use. Called by net.c and its neighbours.
 *
 * An IP address belongs to a node number, and a MAC address to its present holder. Normally that is
 * the one assigned by the boot configuration or the roster, so no forged ARP packet can redirect a
 * link. With --node-macs-only a bare-metal node uses its NIC's address instead, and announces it by
 * ARP. Its peers then follow a new address, but only while the previous one is silent. Under a
 * roster the announcement must name the assigned address, which that of a former holder does not. */
#ifndef EIDOLON_DRIVERS_NODE_MACS_H
#define EIDOLON_DRIVERS_NODE_MACS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "include/disk/roster.h"

/* Begin with the addresses of `boot`. NULL: there are no nodes. */
void node_macs_start(const struct boot_config *boot);

/* The peers that `roster` keeps with their assigned addresses. */
node_set node_macs_kept_by(const struct roster_head *roster);
/* Follow `roster`. A node that it lacks keeps its own address, and has no peers. */
void node_macs_set_roster(const struct roster_head *roster);
node_set node_macs_peers(void);

/* Change this machine's address. Zeros and multicast addresses are ignored. */
void node_macs_set_own(const uint8_t *mac);

const uint8_t *node_macs_own(void);
const uint8_t *node_macs_of(unsigned node);
bool node_macs_has(const uint8_t *mac);
const uint8_t *node_macs_ip_of(unsigned node);

/* Has the frame a node's IP address as its source, but another machine as its sender? Always false
 * without a roster. */
bool node_macs_is_from_removed(const uint8_t *frame, size_t bytes);

/* card_place, with a broadcast header and zeros up to the shortest frame. NULL: no room. */
uint8_t *node_macs_begin_broadcast(uint16_t type);
/* Send a gratuitous ARP request, with the assigned address as its target. */
void node_macs_announce(void);

/* Learn from any received frame. Returns the peer whose address has changed, or 0. */
unsigned node_macs_learn(const uint8_t *frame, size_t bytes, uint64_t now_ns);

#endif
