/* Detects bind conflicts by Linux's rules (socket(7), ip(7), ipv6(7)). lwIP's own rules know
 * neither dual-stack wildcards nor SO_REUSEPORT. For socket code. */
#ifndef OBJECTS_NETWORK_PORTS_H
#define OBJECTS_NETWORK_PORTS_H

#include <stdbool.h>

#include <lwip/ip_addr.h>

struct tcp_pcb;
struct udp_pcb;

/* An extra bit in lwIP's so_options: SO_REUSEPORT. */
#define SOF_SHARES 0x40u
/* Another: the socket is unprivileged, and cannot use root's reserves (network.h). */
#define SOF_ORDINARY 0x80u

/* Whether another socket keeps `own` from binding or listening at this address and port. */
bool ports_tcp_is_taken(const struct tcp_pcb *own, const ip_addr_t *address, u16_t port);
bool ports_udp_is_taken(const struct udp_pcb *own, const ip_addr_t *address, u16_t port);

/* Whether one packet can match both addresses. Either may be a wildcard. */
bool ports_overlap(const ip_addr_t *one, const ip_addr_t *other);

/* lwIP's netif_idx for a socket at `local` that is bound to `link`; 0: to none. */
u8_t ports_interface(unsigned link, const ip_addr_t *local);

#endif
