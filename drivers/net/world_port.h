/* The world's place on the wire: its address is held by the node that runs it.
 *
 * The world's frames leave under its own addresses or not at all (RING). Requests for its hardware address are answered here, so that
 * they cost no epoch, and only while a majority was heard: a host that is cut off stops answering.
 * The world sees the first one of each neighbour, and of one whose hardware address has changed. drivers/net/world_ipv6.h has the same
 * for IPv6, drivers/net/world_groups.h for broadcast and multicast, and drivers/net/world_vlan.h for the
 * second address.
 *
 * An offline world (BOOT_NETWORK_OFFLINE) has no VLAN, IPv6 or groups. Only ARP passes, and IPv4
 * connections that a client opens to its ssh port. All else is dropped silently. */
#ifndef EIDOLON_DRIVERS_WORLD_PORT_H
#define EIDOLON_DRIVERS_WORLD_PORT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "include/disk/boot_config.h"
#include "include/disk/boot_network.h"

struct net_events;

/* `boot`, `network` (NULL: none) and `events` are borrowed for ever. */
void world_port_start(const struct boot_config *boot, const struct boot_network *network,
                      const struct net_events *events);

/* Hold or release the world's address. On true it is announced, WORLD_ANNOUNCEMENTS times. Announcing again is harmless. */
void world_port_hold(bool hold);

/* For struct machine's world_address_announce and arp_probe. */
void world_port_announce(void);
void world_port_probe(const uint8_t address[4], const uint8_t *mac);

/* Any frame that has arrived: if it is ARP, its sender is reported (net_events), unless a node. */
void world_port_watch(const uint8_t *frame, size_t bytes);

/* Put a frame of the world on the wire: for struct machine's world_frame_send. A frame that is malformed, not under the world's own
 * addresses, or larger than the wire takes is dropped and logged (at most once a second); one that finds no room is dropped. So that
 * TCP is not hurt by a wire for small packets only, both sides of a connection are told of it (drivers/net/segment_size.h). */
void world_port_send(const void *frame, size_t bytes);

/* Is a frame the world's? Its hardware address tells; where switches let only that of the node pass,
 * the frame's own address does. */
bool world_port_owns(const uint8_t *frame, size_t bytes);

/* Frames from net.c: for the world; and requests for the world's address that came to all (a whole ARP packet).
 * A node that does not hold the address answers nothing, but still reports unicast frames: after a
 * move they are passed on. */
void world_port_receive(uint8_t *frame, size_t bytes);
void world_port_answer(const uint8_t *frame);

/* Announcements: send what is due; when the next one is (UINT64_MAX: none). */
void world_port_tick(uint64_t now_ns);
uint64_t world_port_next_deadline_ns(void);

#endif
