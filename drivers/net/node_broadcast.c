#include "drivers/net/node_broadcast.h"

#include "drivers/ethernet.h"
#include "drivers/limits.h"
#include "drivers/net/node_macs.h"
#include "drivers/nic/card.h"
#include "include/check.h"

enum {
    BROADCAST_TYPE = 0x88b5, /* IEEE 802's first local experimental EtherType */
    CLUSTER_ID_BYTES = 16,
    BROADCAST_CLUSTER = ETHERNET_HEADER_BYTES,
    BROADCAST_LENGTH = BROADCAST_CLUSTER + CLUSTER_ID_BYTES,
    BROADCAST_DATA = BROADCAST_LENGTH + 2,
};

static_assert(BROADCAST_DATA + MACHINE_DATAGRAM_BYTES_MAX <= ETHERNET_HEADER_BYTES + NET_MTU_MIN,
              "a broadcast fits any network");

void node_broadcast_send(const uint8_t cluster_id[16], const void *data, size_t bytes)
{
    CHECK(bytes <= MACHINE_DATAGRAM_BYTES_MAX);
    uint8_t *frame = node_macs_begin_broadcast(BROADCAST_TYPE);
    if (frame == NULL) {
        return;
    }
    memcpy(frame + BROADCAST_CLUSTER, cluster_id, CLUSTER_ID_BYTES);
    ethernet_write16(frame + BROADCAST_LENGTH, (uint16_t)bytes);
    memcpy(frame + BROADCAST_DATA, data, bytes);
    const size_t end = BROADCAST_DATA + bytes;
    card_commit(end > ETHERNET_FRAME_BYTES_MIN ? end : ETHERNET_FRAME_BYTES_MIN);
}

const uint8_t *node_broadcast_parse(const uint8_t cluster_id[16], const uint8_t *frame,
                                    size_t frame_bytes, size_t *bytes)
{
    if (frame_bytes < BROADCAST_DATA || ethernet_read16(frame + ETHERNET_TYPE) != BROADCAST_TYPE ||
        memcmp(frame + BROADCAST_CLUSTER, cluster_id, CLUSTER_ID_BYTES) != 0) {
        return NULL;
    }
    const size_t length = ethernet_read16(frame + BROADCAST_LENGTH);
    if (length > MACHINE_DATAGRAM_BYTES_MAX || length > frame_bytes - BROADCAST_DATA) {
        return NULL;
    }
    *bytes = length;
    return frame + BROADCAST_DATA;
}
