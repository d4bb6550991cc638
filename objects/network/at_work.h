/* The packet that lwIP is processing, for the recovery from a defect (objects/world/defects.h). */
#ifndef OBJECTS_NETWORK_AT_WORK_H
#define OBJECTS_NETWORK_AT_WORK_H

#include <stdbool.h>
#include <stdint.h>

/* Holds no pointer, so it stays valid when the epoch is undone. */
struct packet_at_work {
    bool exists;
    uint16_t local_port, remote_port; /* of its TCP connection; 0: it has none */
    uint8_t remote_address[16];
};

struct packet_at_work network_packet_at_work(void);

/* From the scheduler: drops the packets that wait, and resets the packet's connection, whose peer
 * would otherwise send it again. */
void network_reject_packet(const struct packet_at_work *packet);

#endif
