/* The node on the wire: sorts received frames, runs lwIP for the links between nodes, and drives its timers.
 *
 * Frames for the node's own address go to lwIP, but only from peers; others that try to connect are refused with a reset. Frames for the
 * world's address go to the world (drivers/net/world_port.h). Bare metal has an owner address too (owner_address.h).
 * Everything else is dropped. lwIP's timers run only while a connection has
 * something to wait for, so an idle node is not woken by them. */
#ifndef EIDOLON_DRIVERS_NET_H
#define EIDOLON_DRIVERS_NET_H

#include <stdbool.h>
#include <stdint.h>

#include "include/disk/boot_config.h"
#include "include/disk/boot_network.h"
#include "include/machine.h"
#include "include/status.h"

/* What the loop gives to others: each function is called from net_poll only. */
struct net_events {
    void *context;
    /* A link (include/machine.h) is there. */
    void (*link_up)(void *context, unsigned peer, unsigned lane);
    /* Bytes arrived; borrowed for the call. */
    void (*link_data)(void *context, unsigned peer, unsigned lane, const void *data, size_t bytes);
    /* The link ended, not by links_reset. */
    void (*link_down)(void *context, unsigned peer, unsigned lane);
    /* A frame for the world, also if it does not run here; borrowed for the call. */
    void (*world_frame)(void *context, const void *frame, size_t bytes);
    /* The time server has answered (include/machine.h). */
    void (*time)(void *context, const struct machine_time *time);
    /* An ARP packet has arrived, for whomever it is. */
    void (*arp)(void *context, const struct machine_arp *packet);
    /* A broadcast that names this cluster; borrowed for the call. */
    void (*datagram)(void *context, const void *data, size_t bytes);
    /* Was a majority heard within the election timeout? Asked before the world's address is answered for. */
    bool (*majority)(void *context);
};

/* Start the NIC and lwIP, for drivers/net/owner_address.h alone. `boot` is NULL for the installer.
 * Arguments and errors are otherwise those of net_start, which may follow. */
enum status net_open(const struct boot_config *boot, const struct boot_network *network) MUST_CHECK;

/* Start network device, lwIP and links. `boot` (checked), `network` (NULL: none)
 * and `events` are borrowed for ever. After entropy_start; once.
 * NOT_FOUND, UNSUPPORTED, INVALID, IO_ERROR: the card, as card_start says. */
enum status net_start(const struct boot_config *boot, const struct boot_network *network,
                      const struct net_events *events) MUST_CHECK;

/* peers_set and datagram_send of struct machine. Both may be called from an event, and while no
 * node runs: the roster then waits for net_start, and the datagram is dropped. */
void net_set_peers(const struct roster_head *roster);
void net_send_datagram(const void *data, size_t bytes);

/* Undo net_start until the next boot: reset the links, release the world's address, and ignore all
 * frames but those for the owner address. Not from within net_poll. */
void net_stop(void);

/* Handle what arrived and what is due, and tell it. By the loop after every wake. True: more is waiting; do not halt. */
bool net_poll(void);

/* Let queued frames leave. By the loop at the end of a round, before the world runs or the processor halts. */
void net_flush(void);

/* When net_poll is due next by time, timer_now_ns; UINT64_MAX: only when something arrives. */
uint64_t net_next_deadline_ns(void);

/* Bring lwIP's clock up to date. Before any call that may send (links.c). */
void net_clock_catch_up(void);

#endif
