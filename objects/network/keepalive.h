/* Schedules the keepalive probes of idle TCP connections; lwIP sends them.
 *
 * A connection times out only after all probes were sent, each with its whole interval. So a pause
 * of the world, or a full queue, ends none. Times are in TCP's slow ticks. */
#ifndef OBJECTS_NETWORK_KEEPALIVE_H
#define OBJECTS_NETWORK_KEEPALIVE_H

#include <stdint.h>

#include "objects/network/tcp_index.h"

/* Turns keepalive on, with the times of tunables.h. Writes nothing if it has them already. */
void keepalive_enable(struct tcp_pcb *pcb);

/* The queue into which the caller must move a connection that waits for nothing else. */
enum tcp_queue keepalive_schedule(const struct tcp_pcb *pcb);

/* Moves connections whose probe is due to TCP_QUEUE_TIMER. Returns the ticks until the next call is
 * needed; 0: never. It reads TCP_QUEUE_KEEPALIVE only then. */
uint32_t keepalive_plan(void);

/* Before each tick: the time by which a probe is late does not count against the peer. A tick
 * that `is_late` sends none, as the next one follows before an answer can come. */
void keepalive_forgive_delay(struct tcp_pcb *pcb, bool is_late);

#endif
