/* Published ports: IPv4 port forwards from the world into a namespace, as `docker run -p`. Each
 * reserves its port with a bound pcb of the first namespace. */
#ifndef OBJECTS_NETWORK_NETNS_PUBLISH_H
#define OBJECTS_NETWORK_NETNS_PUBLISH_H

#include "objects/network/netns/netns.h"

struct bridge_narrow;
struct bridge_publish;
struct ip_addr;
struct tcp_pcb_listen;
struct udp_nat;

/* BRIDGE_PUBLISH. INVALID: the namespace has not joined, or a member of `request` is out of range;
 * IN_USE; FULL. */
enum network_status publish_add(unsigned netns, const struct bridge_publish *request);

/* BRIDGE_NARROW. False: there is no such port. */
bool publish_narrow(const struct bridge_narrow *request);

/* Established connections stay open. */
void publish_remove_all(unsigned netns);

/* Returns the listener that this address and TCP port are forwarded to, or NULL. */
struct tcp_pcb_listen *publish_find_listener(const struct ip_addr *address, uint16_t port);

/* These apply BRIDGE_NARROW to the packet that lwIP is processing. The first is otherwise
 * publish_find_listener; the second is false if `nat` is not published. */
struct tcp_pcb_listen *publish_admit_segment(const struct ip_addr *address, uint16_t port);
bool publish_admits_datagram(const struct udp_nat *nat);

/* The total over all namespaces. */
unsigned publish_count(void);

#endif
