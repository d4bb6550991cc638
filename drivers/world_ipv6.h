/* The world's IPv6 on the wire: which frames pass in either direction, and what the node says in its
 * name. No I/O: drivers/world_port.c calls it.
 *
 * The world's addresses all end in the 64 bits that its hardware address makes (RFC 4291, appendix A).
 * The node learns them from what the world sends, and a world announces them at each resume. So one that
 * speaks no IPv6 gets none of it.
 *
 * Promises:
 * - RING: nothing leaves under another one's last 64 bits or hardware address, and the world cannot
 *   play a router.
 * - IDLE: questions of neighbours and of switches (MLD) are answered here. A router's advertisement
 *   passes only if it says something new, or the world has asked: it does so before a lifetime ends.
 * - Other packets pass to the world's addresses only, and only with TCP, UDP, ICMP or a piece right
 *   behind their head. */
#ifndef EIDOLON_DRIVERS_WORLD_IPV6_H
#define EIDOLON_DRIVERS_WORLD_IPV6_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "drivers/ethernet.h"
#include "drivers/limits.h"

enum { WORLD_IPV6_FRAME_BYTES = 86 }; /* of each that the node makes */

/* Zeros: the world has said nothing yet. */
struct world_ipv6 {
    uint8_t addresses[WORLD_ADDRESSES_MAX][IPV6_ADDRESS_BYTES];
    unsigned address_count;
    struct {
        uint8_t address[IPV6_ADDRESS_BYTES];
        uint64_t digest; /* of what the world has heard it say */
    } routers[WORLD_ROUTERS_MAX];
    unsigned next_router;
};

/* The world has heard of no router, as far as this node knows. */
void world_ipv6_forget_routers(struct world_ipv6 *world);

enum world_ipv6_leave {
    WORLD_IPV6_REFUSED,
    WORLD_IPV6_LEAVES,
    WORLD_IPV6_LEAVES_FIRST /* from an address that was not known */
};

/* A frame of the type IPv6 that the world wants to send. `hardware`: the world's own. */
enum world_ipv6_leave world_ipv6_check(struct world_ipv6 *world, const uint8_t *hardware,
                                       const uint8_t *frame, size_t bytes);

/* In a frame that may leave: name the hardware address by which the network knows the world. */
void world_ipv6_rename(uint8_t *frame, const uint8_t *known_as);

enum world_ipv6_fate { WORLD_IPV6_DROPPED, WORLD_IPV6_PASSES, WORLD_IPV6_ASKS };

/* A frame of the type IPv6 from the wire. */
enum world_ipv6_fate world_ipv6_sort(struct world_ipv6 *world, const uint8_t *frame, size_t bytes);

/* To one that asks. */
void world_ipv6_answer(const struct world_ipv6 *world, const uint8_t *question,
                       const uint8_t *known_as, uint8_t answer[WORLD_IPV6_FRAME_BYTES]);

/* What tells switches and neighbours where the world is: frame 0, 1, ... False: there are no more. */
bool world_ipv6_announce(const struct world_ipv6 *world, unsigned number, const uint8_t *known_as,
                         uint8_t frame[WORLD_IPV6_FRAME_BYTES]);

#endif
