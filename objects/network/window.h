/* TCP windows: how much a peer may send ahead, and how much may be written ahead of a peer.
 *
 * Buffers are few beside what all connections could hold. A sender whose data finds none retransmits
 * it, and delays others. So a program's connection begins with its share of the free buffers: 63 KiB
 * while few are in use, and at least two segments.
 *
 * A commit lies between two windows, so bulk transfers need more. A window grows up to TCP_WND, but
 * only while its data is read and nearly all buffers are free, and for 18 connections at a time.
 * One that has received no bulk data for a second loses its place to another.
 *
 * Called by streams, by the world's own ports, and by network.c. */
#ifndef OBJECTS_NETWORK_WINDOW_H
#define OBJECTS_NETWORK_WINDOW_H

#include <stddef.h>

struct abi_frame_slot;
struct heads;
struct tcp_pcb;

/* For programs' connections that come to it from now on. */
void window_watch(struct tcp_pcb *listener);

/* A program has read `bytes`, and `unread` more wait for it. */
void window_move(struct tcp_pcb *connection, size_t bytes, size_t unread);

/* The peer may send `bytes` more. */
void window_open(struct tcp_pcb *connection, size_t bytes);

/* For the world's own ports, whose windows have one of two sizes: take the larger if possible. */
void window_widen(struct tcp_pcb *connection);
/* What such a connection has received and nobody has read. */
size_t window_unread(const struct tcp_pcb *connection);

/* The connection has ended. */
void window_release(const struct tcp_pcb *connection);

/* The bytes that may be written now. With those not acknowledged yet they are `buffer_bytes`, or
 * more if they can all be sent at once. */
size_t window_room(const struct tcp_pcb *connection, size_t buffer_bytes);

/* lwIP is about to take the packet `heads`, and then `next`. If both are bulk data of one connection,
 * only the second is acknowledged. */
void window_spare_ack(const struct heads *heads, const struct abi_frame_slot *next);

#endif
