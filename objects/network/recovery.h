/* What connections do after a takeover, so that their peers go on at once. Called by network.c. */
#ifndef OBJECTS_NETWORK_RECOVERY_H
#define OBJECTS_NETWORK_RECOVERY_H

#include <stdint.h>

struct abi_frame_slot;
struct heads;
struct tcp_pcb;

/* Once, at birth. */
void recovery_init(void);

/* The peer may believe in a silence of a second or more before it retransmits, and what we had under
 * way may be lost with the node. Duplicate ACKs make it retransmit at once; our own unacknowledged
 * data goes out again. Dead peers answer with a reset. */
void recovery_begin(void);

/* The recovering connection that a packet is for, or NULL. */
struct tcp_pcb *recovery_connection(const struct heads *heads);

/* After lwIP has taken that packet, which may have ended the connection. It had come to `before`.
 * `next`: the frame that is taken next, or NULL. */
void recovery_continue(const struct heads *heads, uint32_t before,
                       const struct abi_frame_slot *next);

#endif
