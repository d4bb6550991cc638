/* Keeps the world's VLAN (include/world/vlan.h) apart from the untagged network. No I/O:
 * drivers/net/world_port.c calls it.
 *
 * Promises (RING):
 * - Only the node adds and removes tags, and only that of the owner's VLAN.
 * - Only ARP and IPv4 between the world's address there and its subnet pass with a tag.
 * - No frame with an address of that subnet passes without one.
 *
 * Frames are borrowed, and have a complete Ethernet header. */
#ifndef EIDOLON_DRIVERS_WORLD_VLAN_H
#define EIDOLON_DRIVERS_WORLD_VLAN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "include/world/vlan.h"

/* Whether the frame has any tag, or names a sender or target in the VLAN's subnet. */
bool world_vlan_applies(const struct vlan *vlan, const uint8_t *frame, size_t bytes);

/* Whether the world may send this untagged frame on the VLAN. */
bool world_vlan_may_send(const struct vlan *vlan, const uint8_t *frame, size_t bytes);

/* Inserts the tag if the sender is the world's address on the VLAN. The buffer must have room for
 * it. Returns the frame's size. */
size_t world_vlan_tag(const struct vlan *vlan, uint8_t *frame, size_t bytes);

enum world_vlan_kind {
    WORLD_VLAN_DROP,
    WORLD_VLAN_ARP_REQUEST, /* for the world's address */
    WORLD_VLAN_UNICAST,     /* IPv4 or an ARP reply, to that address */
    WORLD_VLAN_BROADCAST,
};

/* Classifies a received frame. Unless it is dropped, the untagged frame then begins at
 * `frame + ETHERNET_TAG_BYTES`. */
enum world_vlan_kind world_vlan_untag(const struct vlan *vlan, uint8_t *frame, size_t bytes);

#endif
