/* Filters the world's IPv6 frames in both directions, and proxies NDP and MLD for it. No I/O:
 * drivers/net/world_port.c calls it.
 *
 * All of the world's addresses end in its EUI-64 interface identifier (RFC 4291, appendix A). The
 * node learns them from outgoing frames, and the world announces them at each resume. So a world
 * that sends no IPv6 receives none, except around a resume (world_ipv6_may_be_for).
 *
 * Guarantees:
 * - RING: the world cannot spoof an interface identifier or MAC address, or act as a router.
 * - IDLE: neighbour solicitations and MLD queries are answered here. A router advertisement passes
 *   only if it has changed or was solicited, which the world does before a lifetime ends.
 * - Other packets pass only to the world's addresses, and only if the next header is TCP, UDP, ICMP
 *   or Fragment. */
#ifndef EIDOLON_DRIVERS_WORLD_IPV6_H
#define EIDOLON_DRIVERS_WORLD_IPV6_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "drivers/ethernet.h"
#include "drivers/limits.h"

enum { WORLD_IPV6_FRAME_BYTES = 86 }; /* size of each generated frame */

/* Zeros: the world has sent nothing yet. */
struct world_ipv6 {
    uint8_t addresses[WORLD_ADDRESSES_MAX][IPV6_ADDRESS_BYTES];
    unsigned address_count;
    struct {
        uint8_t address[IPV6_ADDRESS_BYTES];
        uint64_t digest; /* of the last advertisement delivered */
    } routers[WORLD_ROUTERS_MAX];
    unsigned next_router;
};

/* Forget which router advertisements were delivered. */
void world_ipv6_forget_routers(struct world_ipv6 *world);

enum world_ipv6_leave {
    WORLD_IPV6_REFUSED,
    WORLD_IPV6_LEAVES,
    WORLD_IPV6_LEAVES_FIRST /* from an address that was not known */
};

/* Filter an outgoing IPv6 frame. `hardware` is the world's MAC address. */
enum world_ipv6_leave world_ipv6_check(struct world_ipv6 *world, const uint8_t *hardware,
                                       const uint8_t *frame, size_t bytes);

/* In an accepted outgoing frame, set the NDP link-layer address option to `known_as`. */
void world_ipv6_rename(uint8_t *frame, const uint8_t *known_as);

enum world_ipv6_fate { WORLD_IPV6_DROPPED, WORLD_IPV6_PASSES, WORLD_IPV6_ASKS };

/* Classify an incoming IPv6 frame. */
enum world_ipv6_fate world_ipv6_sort(struct world_ipv6 *world, const uint8_t *frame, size_t bytes);

/* For a node that knows no address yet, or no longer: is the frame TCP, UDP or a fragment, from
 * another machine to the interface identifier of `hardware`? */
bool world_ipv6_may_be_for(const uint8_t *hardware, const uint8_t *frame, size_t bytes);

/* Build the reply to a frame classified as WORLD_IPV6_ASKS. */
void world_ipv6_answer(const struct world_ipv6 *world, const uint8_t *question,
                       const uint8_t *known_as, uint8_t answer[WORLD_IPV6_FRAME_BYTES]);

/* Build announcement `number` (from 0) for switches and neighbours. False: there are no more. */
bool world_ipv6_announce(const struct world_ipv6 *world, unsigned number, const uint8_t *known_as,
                         uint8_t frame[WORLD_IPV6_FRAME_BYTES]);

#endif
