/* Network namespaces on the one lwIP stack: their numbers, state and lifetime.
 *
 * 1. The number of a namespace is an interface index of lwIP, and its pcbs are bound to that
 *    interface. All other pcbs belong to the first namespace, which is the world's own network.
 * 2. Packets of a namespace pass only through bridge.h, and never reach the wire.
 * 3. No packet is rewritten. Traffic with the outside, or through a published port, uses a pcb of
 *    the first namespace, and only the addresses that the program sees are translated
 *    (../stream/namespace.c, udp_nat.h).
 * 4. A number is free only when no pcb and no queued packet has it. */
#ifndef OBJECTS_NETWORK_NETNS_NETNS_H
#define OBJECTS_NETWORK_NETNS_NETNS_H

#include <stdbool.h>
#include <stdint.h>

#include "objects/network/endpoint.h"
#include "objects/network/netns/limits.h"

#define NETNS_FIRST 0u
/* A pseudo-namespace that owns all unassigned bridge addresses. It finishes the closed connections
 * of former members, and resets all others. Real namespaces have higher numbers. */
#define NETNS_ABSENT (UINT8_MAX - NETNS_MAX)
#define NETNS_OUTSIDE (UINT8_MAX + 1u) /* the external network */

/* Maps a pcb's netif_idx, or a packet's if_idx, to its namespace. */
static inline unsigned netns_of_index(unsigned index)
{
    return index < NETNS_ABSENT ? NETNS_FIRST : index;
}

/* A new namespace with `lo` down, and one reference that `uses_ip`. FULL. */
enum network_status netns_new(unsigned *netns);

/* The bridge address and the published ports end with the last reference that `uses_ip`; others
 * keep only the number. Nothing happens for NETNS_FIRST. Not from within a callback of lwIP. */
void netns_hold(unsigned netns, bool uses_ip);
void netns_release(unsigned netns, bool uses_ip);

/* BRIDGE_JOIN. INVALID: it is the first, or `host` is out of range; CONNECTED: it has joined;
 * IN_USE; UNREACHABLE: the world's own network needs the bridge's addresses. */
enum network_status netns_join(unsigned netns, unsigned host);

/* BRIDGE_ISOLATE. INVALID; CONNECTED: it has its networks already. */
struct bridge_isolate;
enum network_status netns_isolate(unsigned netns, const struct bridge_isolate *request);
/* Whether their networks let packets pass, in both directions. `other` may be NETNS_OUTSIDE. */
bool netns_reaches(unsigned netns, unsigned other);

/* The member with this last byte in its bridge address. NETNS_FIRST: there is none. */
unsigned netns_of_host(unsigned host);
/* BRIDGE_BAR. Not for NETNS_FIRST. */
void netns_bar_workstation(unsigned netns, bool is_barred);
/* Whether that forbids a new connection or UDP flow to `target`. */
struct ip_addr;
bool netns_bars(unsigned netns, const struct ip_addr *target);

/* Whether a socket that is bound to `local` is the namespace's BRIDGE_RESOLVER. */
bool netns_is_resolver(unsigned netns, const struct endpoint *local);

/* The last byte of its bridge address. 0: it has not joined, or is the first. */
unsigned netns_host(unsigned netns);

/* The first namespace's is always up, and must not be set. */
void netns_set_loopback(unsigned netns, bool is_up);
bool netns_loopback_is_up(unsigned netns);

/* Returns the owner of `target` as seen from `netns`: a namespace, NETNS_ABSENT or NETNS_OUTSIDE.
 * There may be no route to it. */
unsigned netns_of_target(unsigned netns, const struct endpoint *target);

/* Excludes NETNS_FIRST. */
unsigned netns_count(void);

#endif
