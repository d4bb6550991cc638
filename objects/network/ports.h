/* Who may have a port beside whom, by Linux's rules (socket(7), ip(7), ipv6(7)). lwIP's own do not
 * know of addresses that stand for both IPv4 and IPv6, nor of sharing. For streams and mailboxes. */
#ifndef OBJECTS_NETWORK_PORTS_H
#define OBJECTS_NETWORK_PORTS_H

#include <stdbool.h>

#include <lwip/ip_addr.h>

struct tcp_pcb;
struct udp_pcb;

/* Beside lwIP's own options of a port: others that say so, too, may have it. */
#define SOF_SHARES 0x40u
/* Likewise: it is an ordinary user's, and leaves root's reserves (network.h). */
#define SOF_ORDINARY 0x80u

/* Whether another one has the port, at that address, so that `own` cannot bind or listen there. */
bool ports_tcp_is_taken(const struct tcp_pcb *own, const ip_addr_t *address, u16_t port);
bool ports_udp_is_taken(const struct udp_pcb *own, const ip_addr_t *address, u16_t port);

/* Whether something can be for both addresses, each of which may be any. */
bool ports_overlap(const ip_addr_t *one, const ip_addr_t *other);

/* lwIP's netif_idx for a socket at `local` that is bound to `link`; 0: to none. */
u8_t ports_interface(unsigned link, const ip_addr_t *local);

#endif
