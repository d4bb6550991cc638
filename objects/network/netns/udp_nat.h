/* NAT for UDP: maps ports of the world to ports of a namespace.
 *
 * A published port accepts any sender, and remembers its clients so that replies come from the
 * address they used. A socket that sends to the outside from any other port gets an ephemeral port
 * of the world, which accepts datagrams only from its earlier destinations. */
#ifndef OBJECTS_NETWORK_NETNS_UDP_NAT_H
#define OBJECTS_NETWORK_NETNS_UDP_NAT_H

#include "objects/network/netns/netns.h"

struct dispatch;
struct ip_addr;
struct dgram_socket;
struct udp_nat;

/* Maps `world_port` (0: a free one) at `address` to `port`. The caller owns *made. IN_USE, FULL. */
enum network_status udp_nat_open(const struct ip_addr *address, uint16_t world_port, unsigned netns,
                                 uint16_t port, struct udp_nat **made);
/* Its port of the world. */
uint16_t udp_nat_port(const struct udp_nat *nat);
void udp_nat_close(struct udp_nat *nat);

/* `source` has reached `port` over the bridge, so replies to it are no longer translated. */
void udp_nat_note_direct(unsigned netns, uint16_t port, const struct endpoint *source);

/* Whether the socket's datagrams to `target` are translated. */
bool udp_nat_applies(const struct dgram_socket *dgram, const struct endpoint *target);
/* If so, rewrites the source and destination in `how`. FULL; UNREACHABLE: netns_bars. */
enum network_status udp_nat_translate(const struct dgram_socket *dgram, struct dispatch *how);

/* For an ICMP error: translates *source back, and returns the sender's namespace. */
unsigned udp_nat_find_sender(struct endpoint *source);

/* Call when the socket closes or releases its port. */
void udp_nat_forget(const struct dgram_socket *dgram);

#endif
