/* Output that must not leave after a long outage (include/abi/outages.h).
 *
 * A TCP connection has the shortest limit of its writers, also after it is closed. Datagrams have
 * no owner once they are queued, so all of them expire with the shortest limit in the world. */
#ifndef OBJECTS_NETWORK_EXPIRY_H
#define OBJECTS_NETWORK_EXPIRY_H

#include <stdint.h>

struct abi_frame_slot;
struct tcp_pcb;

/* Call before a write by a process with that limit. */
void expiry_limit_connection(struct tcp_pcb *pcb, uint32_t limit_ms);

/* Sets the ABI_FRAME_STAMP of a complete frame. */
void expiry_stamp_frame(struct abi_frame_slot *slot);

/* Drops the packets that wait for address resolution. */
void expiry_drop_packets(void);

/* Resets each connection that has a limit below `outage_ms` and unacknowledged data. Returns the
 * shortest limit that remains, or 0. */
uint32_t expiry_reset_connections(uint64_t outage_ms);

/* Of two limits, where 0 is none. */
static inline uint32_t expiry_shorter(uint32_t one_ms, uint32_t other_ms)
{
    return one_ms == 0 || (other_ms != 0 && other_ms < one_ms) ? other_ms : one_ms;
}

#endif
