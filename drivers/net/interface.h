/* An lwIP interface on the NIC. The node's address and the owner address each have one, with the
 * same MAC address (node_macs.h). */
#ifndef EIDOLON_DRIVERS_NET_INTERFACE_H
#define EIDOLON_DRIVERS_NET_INTERFACE_H

#include <stddef.h>
#include <stdint.h>

#include "lwip/netif.h"

/* Add `interface`, still down. Where subnets overlap, the one added last is preferred. The one
 * added first has the default route. */
void interface_add(struct netif *interface, const uint8_t address[4], const uint8_t netmask[4],
                   const uint8_t gateway[4]);

/* Pass a received frame to lwIP. It is dropped if lwIP has no buffer. */
void interface_receive(struct netif *interface, const uint8_t *frame, size_t bytes);

/* The interface's `linkoutput`. */
err_t interface_transmit(struct netif *interface, struct pbuf *packet);

#endif
