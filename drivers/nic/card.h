/* The generic NIC layer: selects a NIC, and sends and receives Ethernet frames. Drivers implement
 * drivers/nic/card_kind.h. Called by drivers/net/net.c and its neighbours.
 *
 * Frames are dropped when a queue is full or the link is down.
 * If a NIC requests a reset or misbehaves, card_poll
 * reinitializes it, at most once per NET_RESET_MS, and queued frames are lost. If that fails, the
 * node restarts. */
#ifndef EIDOLON_DRIVERS_CARD_H
#define EIDOLON_DRIVERS_CARD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "include/status.h"

/* Find and start the NIC. Call once, after pci_start. Among several, it picks the one with address
 * `mac` (6 bytes, borrowed for the call; or NULL), else waits for the first with a link.
 * NOT_FOUND: no NIC. UNSUPPORTED: it lacks a required feature, or its MTU is below NET_MTU_MIN.
 * INVALID, IO_ERROR: it is broken. */
enum status card_start(const uint8_t *mac) MUST_CHECK;

/* Follow the link's state, at most once per CARD_CHECK_MS. Unless `mac` has named the NIC, the others
 * are tried until one has a link while `awaits_peers` is false. True: the link has come up. */
bool card_check_link(uint64_t now_ns, bool awaits_peers);

/* The current NIC's own MAC address (6 bytes); zeros if it has none. */
void card_address(uint8_t *mac);

/* The state of the link when it was last checked. */
bool card_has_link(void);

/* The MTU, without the Ethernet header: NET_MTU_MIN to NET_MTU_MAX. After card_start; only
 * card_limit_mtu changes it. */
unsigned card_mtu(void);

/* Cap the MTU at the path MTU `bytes`, which must be at least NET_MTU_MIN. */
void card_limit_mtu(unsigned bytes);

/* Hand up to NET_POLL_FRAMES_MAX received frames to `received`; the frame is borrowed for the call,
 * and may be altered. Returns true if more are waiting. */
bool card_poll(void (*received)(uint8_t *frame, size_t bytes));

/* Returns a transmit buffer for card_mtu() bytes plus the Ethernet header and a VLAN tag, or NULL
 * if the queue is full or the link is down. Fill it, then call card_commit.
 * Until then, each call returns the same buffer. */
uint8_t *card_place(void);

/* Queue the frame in that buffer. It is sent at the next card_flush. */
void card_commit(size_t bytes);

/* Transmit the queued frames. Cheap if there are none. */
void card_flush(void);

#endif
