/* The world's place on the network: its address, as the kernel tells it at each resume, and what ends
 * when that is another one, or when the world lives a second time (objects/core/history.h).
 *
 * A connection that ends here ends for its owner, who learns that it was reset. Its peer learns
 * nothing: it may be talking to the world's other history. Called by network.c alone. */
#ifndef OBJECTS_PLACE_H
#define OBJECTS_PLACE_H

struct netif;

/* Give `interface` the address, the gateway and the resolver that the kernel tells. If any of it has
 * changed, neighbours are asked anew; connections over an address that is no more end. */
void place_notice(struct netif *interface);

/* End all connections with others, and forget what of their datagrams has come. */
void place_leave_others(struct netif *interface);

/* End all connections with an address in the bridge's subnet, which now names other hosts. */
void place_leave_bridge_subnet(void);

#endif
