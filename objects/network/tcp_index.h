/* An index of lwIP's TCP connections, so that idle ones add nothing to the cost of the others.
 *
 * 1. Each pcb of tcp_active_pcbs and tcp_tw_pcbs is in a hash table, and in at most one queue.
 * 2. Whatever can make a connection need a timer calls tcp_index_touch, which moves it to
 *    TCP_QUEUE_CHANGED. ticks_plan empties that queue into the others.
 * 3. lwIP's timers visit only TCP_QUEUE_CHANGED.
 * 4. tcp_index_touch leaves a connection in TCP_QUEUE_RING, so that a write does not cost it its
 *    turn. It gets ticks there.
 *
 * Finding, adding, moving and removing a connection are O(1). Nothing allocates. */
#ifndef OBJECTS_NETWORK_TCP_INDEX_H
#define OBJECTS_NETWORK_TCP_INDEX_H

#include <stdbool.h>
#include <stdint.h>

struct ip_addr;
struct tcp_pcb;

/* What a connection waits for. Each queue is in the order of arrival. */
enum tcp_queue {
    TCP_QUEUE_NONE,
    TCP_QUEUE_KEEPALIVE,
    TCP_QUEUE_TIME_WAIT,
    TCP_QUEUE_CHANGED,
    TCP_QUEUE_DELAYED_ACK, /* this and the following ones need ticks */
    TCP_QUEUE_SYN_SENT,
    TCP_QUEUE_SYN_RCVD,
    TCP_QUEUE_TIMER,
    TCP_QUEUE_RING, /* for room in the transmit ring */
};

/* Private. It follows each pcb that is not of the static pool (pools.h). */
struct tcp_index_entry {
    struct tcp_pcb **list_link; /* what points to it in lwIP's list */
    struct tcp_pcb *hash_next;
    struct tcp_pcb *next, *previous;
    enum tcp_queue queue;
    uint32_t bucket;
};

/* At first boot and after a live update: indexes the connections of an earlier release. */
void tcp_index_start(void);

/* For any of lwIP's lists. Our own code must use these, and not TCP_REG or TCP_RMV. */
void tcp_index_add(struct tcp_pcb **list, struct tcp_pcb *pcb);
void tcp_index_remove(struct tcp_pcb **list, struct tcp_pcb *pcb);

/* The connection with these ends, in any namespace, that follows `previous` (NULL: the first).
 * NULL: there is no more. */
struct tcp_pcb *tcp_index_find(const struct tcp_pcb *previous, const struct ip_addr *local,
                               uint16_t local_port, const struct ip_addr *remote,
                               uint16_t remote_port);
/* For tcp_input: the connection of the current packet, which is touched. NULL: there is none. */
struct tcp_pcb *tcp_index_input(uint16_t local_port, uint16_t remote_port, bool time_wait);
/* The other end of a connection within the world. NULL: there is none. */
struct tcp_pcb *tcp_index_peer(const struct tcp_pcb *pcb);
/* How many pcbs have this local port, in all states and namespaces. */
unsigned tcp_index_port_count(uint16_t port);

/* One walk through tcp_active_pcbs, which may pause while connections come and go. It omits those
 * that are newer than its beginning. tcp_index_walk returns the next one; NULL: there is none. */
void tcp_index_begin_walk(void);
struct tcp_pcb *tcp_index_walk(void);

/* Does nothing unless the pcb is in tcp_active_pcbs. */
void tcp_index_touch(struct tcp_pcb *pcb);
void tcp_index_touch_all(enum tcp_queue queue);
void tcp_index_move(struct tcp_pcb *pcb, enum tcp_queue queue);

/* NULL: the end of the queue. */
struct tcp_pcb *tcp_index_first(enum tcp_queue queue);
struct tcp_pcb *tcp_index_next(const struct tcp_pcb *pcb);
unsigned tcp_index_count(enum tcp_queue queue);

#endif
