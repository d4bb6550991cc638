/* Broadcasts between the nodes of a cluster (machine.datagram_send). Called by net.c.
 *
 * They have an EtherType of their own. So no world or gateway takes one for its traffic, and they
 * reach a machine whose IP address has gone to another. See docs/formats.md. */
#ifndef EIDOLON_DRIVERS_NODE_BROADCAST_H
#define EIDOLON_DRIVERS_NODE_BROADCAST_H

#include <stddef.h>
#include <stdint.h>

/* Up to MACHINE_DATAGRAM_BYTES_MAX. It is dropped if the NIC has no room. */
void node_broadcast_send(const uint8_t cluster_id[16], const void *data, size_t bytes);

/* The data within `frame`, and its length. NULL: this is no complete broadcast of that cluster. */
const uint8_t *node_broadcast_parse(const uint8_t cluster_id[16], const uint8_t *frame,
                                    size_t frame_bytes, size_t *bytes);

#endif
