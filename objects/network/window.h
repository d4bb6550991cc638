/* Sizes TCP receive windows and send buffers (autotuning).
 *
 * Buffers are overcommitted. A sender whose data finds none retransmits, and delays others. So a
 * program's connection starts with its share of the free buffers: 63 KiB while few are in use, and
 * at least two segments.
 *
 * Each round trip includes a commit, so bulk transfers need more. A window grows up to TCP_WND, but
 * only while its data is read and nearly all buffers are free, and for 18 connections at a time.
 * One that has received no bulk data for a second loses its slot to another.
 *
 * Called by streams, by the world's own ports, by network.c and by pressure.c. */
#ifndef OBJECTS_NETWORK_WINDOW_H
#define OBJECTS_NETWORK_WINDOW_H

#include <stddef.h>

struct abi_frame_slot;
struct heads;
struct tcp_pcb;

/* Applies the initial window to future connections of a program's listener. */
void window_watch(struct tcp_pcb *listener);

/* Updates the window after a program has read `bytes`; `unread` remain queued. */
void window_move(struct tcp_pcb *connection, size_t bytes, size_t unread);

/* Opens the receive window by `bytes`. */
void window_open(struct tcp_pcb *connection, size_t bytes);

/* For the world's own ports, whose windows have one of two sizes: take the larger if possible. */
void window_widen(struct tcp_pcb *connection);
/* The unread bytes of such a connection. */
size_t window_unread(const struct tcp_pcb *connection);

/* The connection has ended. */
void window_release(const struct tcp_pcb *connection);

/* The free send buffer: `buffer_bytes` minus unacknowledged data, or more if it can all be sent at
 * once. */
size_t window_room(const struct tcp_pcb *connection, size_t buffer_bytes);

/* lwIP is about to take the packet `heads`, and then `next`. If both are bulk data of one connection,
 * only the second is acknowledged. */
void window_spare_ack(const struct heads *heads, const struct abi_frame_slot *next);

#endif
