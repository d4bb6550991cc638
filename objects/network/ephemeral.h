/* Chooses local ports from ip_local_port_range. A free port is one that no socket of its
 * protocol has, in any namespace. */
#ifndef OBJECTS_NETWORK_EPHEMERAL_H
#define OBJECTS_NETWORK_EPHEMERAL_H

#include <stdint.h>

/* The next free port after *last, which is advanced. 0: all are in use. TCP then ends the oldest
 * connections in TIME-WAIT, as tcp_tw_reuse permits. */
uint16_t ephemeral_tcp_port(uint16_t *last);
uint16_t ephemeral_udp_port(uint16_t *last);

/* For a connection that has its addresses but found no free port: returns one that is used only
 * with other peers, or 0. So one program's sockets do not keep others from connecting. */
struct tcp_pcb;
uint16_t ephemeral_shared_port(const struct tcp_pcb *pcb);

#endif
