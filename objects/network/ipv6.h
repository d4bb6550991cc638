/* IPv6 autoconfiguration and neighbour discovery on the world's interface (ipv6/link.c).
 *
 * Owns the addresses, and lwIP's neighbour, router and reassembly timers. All addresses share one
 * interface identifier, derived from the MAC address (RFC 4291, appendix A), by which the node
 * recognises them (drivers/net/world_ipv6.h). There is no duplicate address detection.
 *
 * - Each address is announced when new and at each resume; routers are then solicited once.
 * - IDLE: timers run only while a reply or a fragment is awaited. No lifetime wakes the world.
 * - The node filters out unchanged router advertisements. So an entry that is about to expire when
 *   the world is awake lasts IPV6_GRACE_S longer, while routers are solicited.
 *
 * Called by network.c and place.c. */
#ifndef OBJECTS_NETWORK_IPV6_H
#define OBJECTS_NETWORK_IPV6_H

#include <stdbool.h>
#include <stdint.h>

#include <lwip/ip_addr.h>

struct heads;
struct netif;

/* Set or clear (network_leave) an interface's IPv6 output function. */
void ipv6_take_over(struct netif *netif, bool is_loop);
void ipv6_leave(struct netif *netif);

/* Call at first boot and at each resume, once `interface` has its MAC address. */
void ipv6_resume(struct netif *interface);

/* The network may have changed: drops neighbours, routers and fragments. Addresses expire unless
 * they are advertised again. */
void ipv6_leave_others(struct netif *interface);

/* Whether `address` is one of the interface's IPv6 addresses. */
bool ipv6_is_own(struct netif *interface, const ip_addr_t *address);

/* Call before and after lwIP processes an IPv6 packet from the NIC. False: drop it. */
bool ipv6_admit(struct netif *interface, const struct heads *heads);
void ipv6_digest(struct netif *interface, const struct heads *heads);

/* As ticks_run and ticks_plan. */
void ipv6_run(struct netif *interface, uint64_t now_ns);
uint64_t ipv6_plan(struct netif *interface, uint64_t now_ns);

#endif
