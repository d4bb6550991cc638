/* The world's interface on the owner's VLAN (include/world/vlan.h), which programs see as `eth1`.
 *
 * It has one IPv4 address and the route to its subnet. It shares the rings and the MAC address with
 * the first interface; the node adds the tag, and keeps the two networks apart. */
#ifndef OBJECTS_NETWORK_VLAN_LINK_H
#define OBJECTS_NETWORK_VLAN_LINK_H

#include <stdbool.h>

#include "include/world/vlan.h"

struct abi_frame_slot;
struct netif;
struct network_counts;

/* The setting in effect. Never NULL. */
const struct vlan *vlan_link_setting(void);

/* Brings the interface up with `setting`, or down if that is zeros. For place.c. */
void vlan_link_configure(const struct vlan *setting);

/* Never NULL. It joins lwIP's list when it first comes up, and keeps its index from then on. */
struct netif *vlan_link_netif(void);

/* Whether a received frame has arrived on the VLAN. */
bool vlan_link_has_frame(const struct abi_frame_slot *slot);

/* Its share of network_counts. */
struct network_counts *vlan_link_counts(void);

#endif
