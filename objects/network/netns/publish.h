/* Published ports: IPv4 ports of the world that lead into a namespace. Each holds a bound pcb of
 * the first namespace, so that nobody else gets its port. */
#ifndef OBJECTS_NETWORK_NETNS_PUBLISH_H
#define OBJECTS_NETWORK_NETNS_PUBLISH_H

#include "objects/network/netns/netns.h"

struct bridge_publish;
struct ip_addr;
struct tcp_pcb_listen;

/* BRIDGE_PUBLISH. INVALID: the namespace has not joined, or a member of `request` is out of range;
 * IN_USE; FULL. */
enum network_status publish_add(unsigned netns, const struct bridge_publish *request);

/* Connections that came through the ports go on. */
void publish_remove_all(unsigned netns);

/* The listener in a namespace that this address and TCP port of the world lead to, or NULL. */
struct tcp_pcb_listen *publish_find_listener(const struct ip_addr *address, uint16_t port);

/* Of all namespaces. */
unsigned publish_count(void);

#endif
