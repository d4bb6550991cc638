/* The node's only UDP socket, on its own address. No retransmission. */
#ifndef EIDOLON_DRIVERS_UDP_PORT_H
#define EIDOLON_DRIVERS_UDP_PORT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { UDP_PORT_BYTES_MAX = 48 }; /* longer received datagrams are truncated */

/* Once, after lwIP. `received` is called from within net_poll only. False: there is no port. */
bool udp_port_open(void (*received)(const uint8_t from[4], uint16_t port, const uint8_t *bytes,
                                    size_t count));

void udp_port_send(const uint8_t to[4], uint16_t port, const uint8_t *bytes, size_t count);

#endif
