/* The world's broadcast and multicast on the wire. No I/O: drivers/net/world_port.c calls it.
 *
 * Promises:
 * - IDLE: only UDP passes, and only to a port and a group that the world has named
 *   (include/abi/frame_filter.h). Queries of routers and switches are answered here.
 * - Each group is reported when this node learns of it, so also after a failover: by IGMPv2
 *   (RFC 2236) or MLDv1 (RFC 2710). The world itself cannot send MLD.
 *
 * Fragments of IPv4 pass behind their first one, for one datagram at a time; those of IPv6 never. */
#ifndef EIDOLON_DRIVERS_WORLD_GROUPS_H
#define EIDOLON_DRIVERS_WORLD_GROUPS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "include/abi/frame_filter.h"

/* Zeros: the world has asked for nothing. */
struct world_groups {
    struct frame_filter filter;
    uint8_t fragmented[10]; /* identification, source and destination */
};

/* The source addresses and send function for membership reports. All are borrowed. */
struct world_groups_sender {
    const uint8_t *hardware; /* the world's MAC address, which gives its link-local address */
    const uint8_t *address;  /* of IPv4 */
    void (*send)(const uint8_t *frame, size_t bytes); /* which fills in the Ethernet source */
};

/* Take a frame of FRAME_FILTER_TYPE from the world, and report the groups that it has joined and
 * left. Returns how many it has joined; -1: the frame is malformed, and nothing has changed. */
int world_groups_set(struct world_groups *groups, const uint8_t *frame, size_t bytes,
                     const struct world_groups_sender *sender);

/* Report all groups again. */
void world_groups_report(const struct world_groups *groups,
                         const struct world_groups_sender *sender);

/* For a received frame with a complete Ethernet header: whether it passes the world's filter; and
 * reply to it if it is a membership query. */
bool world_groups_pass(struct world_groups *groups, const uint8_t *frame, size_t bytes);
void world_groups_answer(const struct world_groups *groups, const uint8_t *frame, size_t bytes,
                         const struct world_groups_sender *sender);

/* As world_groups_pass, for a frame that is known to be an IPv4 broadcast. */
bool world_groups_pass_broadcast(struct world_groups *groups, const uint8_t *frame, size_t bytes);

#endif
