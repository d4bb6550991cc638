/* UDP ports of the world that stand for a port of a namespace.
 *
 * A published port takes datagrams from anybody, and remembers its clients so that replies come
 * from where they sent. A mailbox that sends to the outside from any other port gets an ephemeral
 * port of the world, which takes datagrams only from those that it has sent to. */
#ifndef OBJECTS_NETWORK_NETNS_UDP_NAT_H
#define OBJECTS_NETWORK_NETNS_UDP_NAT_H

#include "objects/network/netns/netns.h"

struct dispatch;
struct ip_addr;
struct mailbox;
struct udp_nat;

/* Leads `world_port` (0: a free one) at `address` to `port`. *made is returned. IN_USE, FULL. */
enum network_status udp_nat_open(const struct ip_addr *address, uint16_t world_port, unsigned netns,
                                 uint16_t port, struct udp_nat **made);
void udp_nat_close(struct udp_nat *nat);

/* `source` has reached `port` over the bridge, so replies to it are no longer translated. */
void udp_nat_note_direct(unsigned netns, uint16_t port, const struct endpoint *source);

/* Whether what the mailbox sends to `target` goes through a port of the world. */
bool udp_nat_applies(const struct mailbox *mailbox, const struct endpoint *target);
/* If so, this gives `how` the source and the target that the world sends it with. FULL. */
enum network_status udp_nat_translate(const struct mailbox *mailbox, struct dispatch *how);

/* For an ICMP error: who has sent a datagram that left from *source, which becomes the sender's own
 * endpoint. */
unsigned udp_nat_find_sender(struct endpoint *source);

/* The mailbox closes, or gives up its port. */
void udp_nat_forget(const struct mailbox *mailbox);

#endif
