/* The MAC addresses that the nodes use. Called by net.c and its neighbours.
 *
 * Normally they are those of the boot configuration, so no forged ARP packet can redirect a link.
 * With --node-macs-only a bare-metal node uses its NIC's address instead, and announces it by ARP.
 * Its peers then follow a new address, but only while the previous one is silent. */
#ifndef EIDOLON_DRIVERS_NODE_MACS_H
#define EIDOLON_DRIVERS_NODE_MACS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "include/boot_config.h"

/* Begin with the addresses of `boot`, which is borrowed for ever. NULL: there are no nodes. */
void node_macs_start(const struct boot_config *boot);

/* Change this machine's address. Zeros and multicast addresses are ignored. */
void node_macs_set_own(const uint8_t *mac);

const uint8_t *node_macs_own(void);
const uint8_t *node_macs_of(unsigned node);
bool node_macs_has(const uint8_t *mac);

/* Learn from any received frame. Returns the peer whose address has changed, or 0. */
unsigned node_macs_learn(const uint8_t *frame, size_t bytes, uint64_t now_ns);

#endif
