/* Speeds up TCP loss recovery after a failover, in which segments may be lost. Called by network.c.
 *
 * 1. Our unacknowledged data is retransmitted at once.
 * 2. Connections that were active get duplicate ACKs, which may trigger a fast retransmit.
 * 3. The others get one ACK. A peer that has dropped its connection answers with a reset.
 *
 * The ACKs of 2 and 3 are paced, and leave half of the transmit ring to other output. */
#ifndef OBJECTS_NETWORK_RECOVERY_H
#define OBJECTS_NETWORK_RECOVERY_H

#include <stdint.h>

struct abi_frame_slot;
struct heads;
struct tcp_pcb;

/* Call at a resume, before ticks_catch_up: the outage makes no connection idle.
 * O(busy connections). */
void recovery_begin(void);

/* Sends the next batch of ACKs, if it is due. */
void recovery_run(uint64_t now_ns);
/* The next deadline for recovery_run, or ABI_NEVER. */
uint64_t recovery_due_ns(uint64_t now_ns);

/* The recovering connection that a packet is for, or NULL. */
struct tcp_pcb *recovery_connection(const struct heads *heads);

/* Call after lwIP has processed that packet, which may have ended the connection. `before`: the
 * earlier rcv_nxt. `next`: the next frame, or NULL. */
void recovery_continue(const struct heads *heads, uint32_t before,
                       const struct abi_frame_slot *next);

#endif
