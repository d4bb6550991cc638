/* Speeds up TCP loss recovery after a failover. Called by network.c. */
#ifndef OBJECTS_NETWORK_RECOVERY_H
#define OBJECTS_NETWORK_RECOVERY_H

#include <stdint.h>

struct abi_frame_slot;
struct heads;
struct tcp_pcb;

/* Segments in flight may be lost with the old leader, and a peer's timeout takes a second or more.
 * So this sends duplicate ACKs to trigger fast retransmit, and resends our unacknowledged data.
 * Peers that have dropped the connection answer with a reset. */
void recovery_begin(void);

/* The recovering connection that a packet is for, or NULL. */
struct tcp_pcb *recovery_connection(const struct heads *heads);

/* Call after lwIP has processed that packet, which may have ended the connection. `before`: the
 * earlier rcv_nxt. `next`: the next frame, or NULL. */
void recovery_continue(const struct heads *heads, uint32_t before,
                       const struct abi_frame_slot *next);

#endif
