/* Applies the IP configuration that the kernel supplies at each resume, and drops connections after
 * an address change or a restore (objects/core/history.h).
 *
 * The owner of a dropped connection sees a reset. No RST is sent, as the peer may still be talking
 * to the original world. Called only by network.c. */
#ifndef OBJECTS_PLACE_H
#define OBJECTS_PLACE_H

struct netif;

/* Applies the kernel's address, gateway and resolver. Any change flushes the ARP cache. Connections
 * that use a removed address are dropped. */
void place_notice(struct netif *interface);

/* The same for the VLAN. A change drops the connections of its old and its new subnet. Called at
 * each poll, since a live update may bring this code long after the resume. */
void place_notice_vlan(void);

/* Drops all external connections, neighbours and partly reassembled datagrams. */
void place_leave_others(struct netif *interface);

/* End all connections with an address in the bridge's subnet, which now names other hosts. */
void place_leave_bridge_subnet(void);

#endif
