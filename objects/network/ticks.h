/* lwIP's time inside the world.
 *
 * Owns the clocks of TCP, of ARP and of datagrams that wait for their missing pieces. A tick runs
 * only while something needs it (IDLE): an idle connection, a listening socket or an ARP entry needs
 * none, and what was missed is made up for from the world's clock. Called by network.c alone. */
#ifndef OBJECTS_TICKS_H
#define OBJECTS_TICKS_H

#include <stdbool.h>
#include <stdint.h>

/* Once, at birth. Times are the world's clock. */
void ticks_start(uint64_t now_ns);

/* Count the time in which nothing ticked: before frames are taken in, so that ages are true. */
void ticks_catch_up(uint64_t now_ns);

/* Run what is due. */
void ticks_run(uint64_t now_ns);

/* Look at what needs ticks now. Returns when ticks_run has to be called next; ABI_NEVER. */
uint64_t ticks_plan(uint64_t now_ns);

/* The first of all connections that are not idle, or NULL; tcp_index_next gives the others. */
struct tcp_pcb;
struct tcp_pcb *ticks_first_busy(void);

/* An ARP question has left, which is repeated until an answer came: then `open` is false. */
void ticks_question(bool open);

/* Forget the closed connection that has rested longest, if that is `ticks` slow ticks of TCP at least.
 * False: there is none. */
bool ticks_end_rest(uint32_t ticks);

#endif
