/* IPv6 on the world's interface (ipv6/link.c).
 *
 * Owns the interface's addresses, and the clock of lwIP's neighbours, routers and pieces. All
 * addresses end in the same 64 bits, made of the hardware address (RFC 4291, appendix A): that is how
 * the node knows them (drivers/world_ipv6.h). Nobody is asked whether he has one of them.
 *
 * Promises:
 * - Each address is announced when it is new and at each resume, and routers are asked then, once.
 * - IDLE: ticks run only while an answer or a piece is awaited. No lifetime wakes the world.
 * - The node keeps back advertisements that say nothing new. So what is about to end by its lifetime
 *   when the world is awake lasts IPV6_GRACE_S more, in which routers are asked.
 *
 * Called by network.c and place.c. */
#ifndef OBJECTS_NETWORK_IPV6_H
#define OBJECTS_NETWORK_IPV6_H

#include <stdbool.h>
#include <stdint.h>

#include <lwip/ip_addr.h>

struct heads;
struct netif;

/* Give an interface the function by which it sends, or take it out (network_leave). */
void ipv6_take_over(struct netif *netif, bool is_loop);
void ipv6_leave(struct netif *netif);

/* At birth and at each resume, when `interface` has its hardware address. */
void ipv6_resume(struct netif *interface);

/* This may be another network: neighbours, routers and pieces are forgotten, and addresses end unless
 * they are advertised again. */
void ipv6_leave_others(struct netif *interface);

/* Whether it is an address of IPv6 that the interface has. */
bool ipv6_is_own(struct netif *interface, const ip_addr_t *address);

/* Before lwIP gets a packet of IPv6 from the wire; false: it must not. And behind that. */
bool ipv6_admit(struct netif *interface, const struct heads *heads);
void ipv6_digest(struct netif *interface, const struct heads *heads);

/* As ticks_run and ticks_plan. */
void ipv6_run(struct netif *interface, uint64_t now_ns);
uint64_t ipv6_plan(struct netif *interface, uint64_t now_ns);

#endif
