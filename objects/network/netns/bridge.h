/* Carries packets within and between network namespaces, through queues in memory.
 *
 * Each namespace has one port: an interface of lwIP that serves as both its `lo` and its `eth0`.
 * Only the world's port is in lwIP's list, and only from the first join on, so namespaces add no
 * work to the world's own traffic. */
#ifndef OBJECTS_NETWORK_NETNS_BRIDGE_H
#define OBJECTS_NETWORK_NETNS_BRIDGE_H

#include "objects/network/netns/netns.h"

#define BRIDGE_PREFIX_BITS 24
#define BRIDGE_MTU 1500

struct heads;
struct ip_addr;
struct netif;
struct network_counts;
struct pbuf;

/* Starts the bridge permanently. False: the world's address, gateway or resolver is in its
 * subnet. */
bool bridge_start(void);
/* The world may have moved. A started bridge is down while that conflict lasts. True: it has gone
 * down or come up. */
bool bridge_note_resume(void);
bool bridge_is_up(void);

struct endpoint bridge_endpoint(unsigned host, uint16_t port);
bool bridge_subnet_has(const struct ip_addr *address);
/* Whether the bridge is up and the address is in its subnet. */
bool bridge_contains(const struct ip_addr *address);
/* Whether it is BRIDGE_WORKSTATION, in a local cluster. */
bool bridge_is_workstation(const struct ip_addr *address);
/* Whether the packet has an address that must not appear on the wire while the bridge is up. */
bool bridge_bars_from_wire(const struct heads *heads);

/* Clears the packets and counters of a namespace's port. Not for NETNS_FIRST. */
void bridge_reset_port(unsigned netns);
struct netif *bridge_netif(unsigned netns);
const struct network_counts *bridge_counts(unsigned netns);

/* Whether packets wait in a port other than the world's. */
bool bridge_has_packets(void);
/* Gives them to lwIP, which may queue new ones. */
void bridge_deliver(void);
/* Called as lwIP begins to process one. True: the packet was consumed. */
bool bridge_take_packet(struct pbuf *packet, const struct heads *heads);
/* For at_work.c: calls `visit` for each port that is not in lwIP's list. */
void bridge_visit_ports(void (*visit)(struct netif *netif));

/* For network_take_over, after it has treated the world's port as a loopback. */
void bridge_take_over(void);

#endif
