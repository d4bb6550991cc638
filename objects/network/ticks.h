/* Runs lwIP's TCP, ARP and reassembly timers on demand, like a tickless kernel.
 *
 * Idle connections, listeners and ARP entries need no ticks (IDLE). Skipped ticks are accounted for
 * from the world's clock. Called by network.c and pressure.c. */
#ifndef OBJECTS_TICKS_H
#define OBJECTS_TICKS_H

#include <stdbool.h>
#include <stdint.h>

/* Call once, at first boot. Times are on the world's clock. */
void ticks_start(uint64_t now_ns);

/* Accounts for skipped ticks. Call before processing frames, so that ages are right. */
void ticks_catch_up(uint64_t now_ns);

/* Runs the timers that are due. */
void ticks_run(uint64_t now_ns);

/* Reschedules the timers. Returns the next deadline for ticks_run, or ABI_NEVER. */
uint64_t ticks_plan(uint64_t now_ns);

/* Moves each connection of TCP_QUEUE_CHANGED to the queue of what it waits for. */
void ticks_sort_changed(void);

/* The first of all connections that are not idle, or NULL; tcp_index_next gives the others. */
struct tcp_pcb;
struct tcp_pcb *ticks_first_busy(void);

/* `open`: an ARP request was sent, and needs retry ticks. False: the reply has arrived. */
void ticks_question(bool open);

/* Frees the oldest TIME-WAIT connection, if it is at least `ticks` slow ticks old. False: none
 * is. */
bool ticks_end_rest(uint32_t ticks);

#endif
