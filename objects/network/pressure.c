#include "objects/network/pressure.h"

#include <lwip/memp.h>
#include <lwip/priv/tcp_priv.h>

#include "objects/core/limits.h"
#include "objects/network/datagram/datagram.h"
#include "objects/network/heap.h"
#include "objects/network/limits.h"
#include "objects/network/netns/netns.h"
#include "objects/network/netns/publish.h"
#include "objects/network/network.h"
#include "objects/network/pools.h"
#include "objects/network/ports.h"
#include "objects/network/stream.h"
#include "objects/network/tcp_index.h"
#include "objects/network/ticks.h"
#include "objects/network/tunables.h"
#include "objects/network/window.h"

/* Of sockets not connected yet, and of listening ones; connected ones have TCP_PRIO_MIN. */
#define PRIORITY_PROGRAM 2

static bool memory_refused;   /* to a sender */
static bool share_refused;    /* ... because it has much under way already */
static bool ordinary_refused; /* ... because the rest is root's */

/* Does the frame bring data that can wait: to a program's connection, or to one of the world's own port of which much is unread, or
 * which misses what comes before? Those that do not read must not take the last buffers from the world's port, through which it is reached. */
static bool can_wait(const struct heads *heads)
{
    struct tcp_hdr segment;
    if (!heads_tell_of_data(heads))
        return false;
    if (!heads_segment(heads, &segment) ||
        (segment.dest != PP_HTONS(WORLD_PORT) && segment.dest != PP_HTONS(SSH_PORT)))
        return true;
    const struct tcp_pcb *pcb = heads_connection(heads, &segment);
    return pcb != NULL && (window_unread(pcb) > NETWORK_UNREAD_BYTES ||
                           TCP_SEQ_GT(lwip_ntohl(segment.seqno), pcb->rcv_nxt));
}

static bool buffers_are_scarce(void)
{
    return pools_used(MEMP_PBUF_POOL) + NETWORK_BUFFERS_KEPT >= PBUF_POOL_SIZE;
}

/* What is left for programs, of `all`. */
static size_t left_of(size_t all, size_t used, size_t kept)
{
    return used + kept < all ? all - used - kept : 0;
}

/* Whether there is memory for what each socket is guaranteed. */
static bool has_memory(bool is_ordinary)
{
    return heap_static_left() >
           NETWORK_MEMORY_KEPT_BYTES + (is_ordinary ? NETWORK_MEMORY_OF_ROOT_BYTES / 2 : 0);
}

size_t network_ordinary_memory_left(void)
{
    size_t left = left_of(pools_shared_bytes(), heap_used(), 0);
    if (heap_static_left() < NETWORK_HEAP_RESERVE_BYTES)
        left = LWIP_MIN(left, heap_static_left());
    return left_of(left, NETWORK_MEMORY_KEPT_BYTES, NETWORK_MEMORY_OF_ROOT_BYTES);
}

unsigned network_buffers_left(void)
{
    return (unsigned)left_of(PBUF_POOL_SIZE, pools_used(MEMP_PBUF_POOL), NETWORK_BUFFERS_KEPT);
}

static bool is_awaited(const struct tcp_pcb *pcb, const struct tcp_hdr *segment)
{
    return stream_keeps_up(pcb) && TCP_SEQ_LEQ(lwip_ntohl(segment->seqno), pcb->rcv_nxt);
}

/* May the frame have a buffer of the heap, when those of the static pool are used up? A mailbox
 * decides that for itself. */
static bool is_guaranteed(const struct heads *heads)
{
    struct tcp_hdr segment;
    const struct tcp_pcb *pcb = heads_connection(heads, &segment);
    return has_memory(true) &&
           (heads->protocol == IP_PROTO_UDP || (pcb != NULL && is_awaited(pcb, &segment)));
}

/* Does the frame go to a connection that has as many buffers as are left? Looked at only when half of
 * them are used. The last ones are for programs that read: else connections that nobody reads would
 * take them one by one, and each window of a reader would lose a segment and wait for it ever longer. */
static bool takes_too_much(const struct heads *heads)
{
    struct tcp_hdr segment;
    if (network_buffers_left() >= PBUF_POOL_SIZE / 2)
        return false;
    const struct tcp_pcb *pcb = heads_connection(heads, &segment);
    if (pcb == NULL || is_awaited(pcb, &segment))
        return false;
    return stream_buffers(pcb) + NETWORK_BUFFERS_FOR_READERS >= network_buffers_left();
}

static bool is_ordinary_port(unsigned netns, u16_t port)
{
    const struct tcp_pcb_listen *published =
        netns == NETNS_FIRST ? publish_find_listener(IP4_ADDR_ANY, port) : NULL;
    if (published != NULL)
        return ip_get_option(published, SOF_ORDINARY) != 0;
    bool found = false;
    for (const struct tcp_pcb_listen *pcb = tcp_listen_pcbs.listen_pcbs; pcb != NULL;
         pcb = pcb->next) {
        if (netns_of_index(pcb->netif_idx) != netns)
            continue;
        if (pcb->local_port == port && ip_get_option(pcb, SOF_ORDINARY) == 0)
            return false;
        found = found || pcb->local_port == port;
    }
    return found;
}

static bool has_port(const struct tcp_pcb *pcb, unsigned netns, u16_t port)
{
    return pcb->local_port == port && netns_of_index(pcb->netif_idx) == netns;
}

static unsigned count_half_open(enum tcp_queue queue, unsigned netns, u16_t port)
{
    unsigned found = 0;
    for (const struct tcp_pcb *pcb = tcp_index_first(queue); pcb != NULL; pcb = tcp_index_next(pcb))
        found += pcb->state == SYN_RCVD && has_port(pcb, netns, port);
    return found;
}

static bool syn_backlog_is_full(unsigned netns, u16_t port)
{
    const unsigned most = tunable_get(TUNABLE_MAX_SYN_BACKLOG);
    if (tcp_index_count(TCP_QUEUE_SYN_RCVD) + tcp_index_count(TCP_QUEUE_CHANGED) < most)
        return false;
    return most <= count_half_open(TCP_QUEUE_SYN_RCVD, netns, port) +
                       count_half_open(TCP_QUEUE_CHANGED, netns, port);
}

/* Would one port have too many of the connections that programs may have? */
static bool has_too_many(unsigned netns, u16_t port)
{
    unsigned has = 0, left;
    if (netns == NETNS_FIRST && (port == WORLD_PORT || port == SSH_PORT))
        return false;
    if (!has_memory(false) || syn_backlog_is_full(netns, port))
        return true;
    if ((network_connections_left() <= NETWORK_CONNECTIONS_OF_ROOT || !has_memory(true)) &&
        is_ordinary_port(netns, port) && !network_admits_ordinary())
        return true;
    while ((left = network_connections_left()) == 0 && ticks_end_rest(0)) {
    }
    if (tcp_index_port_count(port) < left * NETWORK_CONNECTIONS_SHARE)
        return false;
    for (const struct tcp_pcb *pcb = tcp_active_pcbs; pcb != NULL; pcb = pcb->next)
        has += has_port(pcb, netns, port);
    return has >= left * NETWORK_CONNECTIONS_SHARE;
}

/* Is the packet the first one of a connection that cannot be now? It is lost, and its sender tries again. */
static bool comes_too_many(const struct heads *heads)
{
    struct tcp_hdr segment;
    return heads_segment(heads, &segment) &&
           (TCPH_FLAGS(&segment) & (TCP_SYN | TCP_ACK)) == TCP_SYN &&
           has_too_many(heads->netns, lwip_ntohs(segment.dest));
}

bool pressure_refuses_frame(const struct heads *heads)
{
    return (buffers_are_scarce() || takes_too_much(heads)) && can_wait(heads) &&
           !is_guaranteed(heads);
}

bool pressure_refuses_packet(const struct heads *heads, bool is_own)
{
    return comes_too_many(heads) || (is_own && !has_memory(false) && heads_tell_of_data(heads));
}

void pressure_drop_out_of_order(void)
{
    if (!buffers_are_scarce())
        return;
    for (enum tcp_queue queue = TCP_QUEUE_CHANGED; queue <= TCP_QUEUE_RING; queue++) {
        for (struct tcp_pcb *pcb = tcp_index_first(queue); pcb != NULL; pcb = tcp_index_next(pcb)) {
            if (pcb->ooseq != NULL) {
                tcp_free_ooseq(pcb);
                return;
            }
        }
    }
}

void pressure_poll(void)
{
    bool have_much =
        share_refused && network_ordinary_memory_left() > 2 * (size_t)NETWORK_SHORT_BYTES;
    bool have_some = ordinary_refused && has_memory(true);
    if (!have_much && !have_some && (!memory_refused || !has_memory(false)))
        return;
    if (have_some)
        ordinary_refused = false;
    memory_refused = false;
    if (have_much)
        share_refused = false;
    streams_note_memory();
    mailboxes_note_room();
}

/* --- Connections of programs ------------------------------------------------------------------ */

bool network_may_hold(bool is_ordinary, size_t held)
{
    bool *refused = NULL;
    if (!has_memory(is_ordinary))
        refused = is_ordinary ? &ordinary_refused : &memory_refused;
    else if (held > NETWORK_GUARANTEED_BYTES && held > network_ordinary_memory_left())
        refused = &share_refused;
    if (refused != NULL && !*refused)
        *refused = true;
    return refused == NULL;
}

bool network_memory_is_short(void)
{
    return share_refused || network_ordinary_memory_left() < NETWORK_SHORT_BYTES;
}

bool network_admits_ordinary(void)
{
    while (network_connections_left() <= NETWORK_CONNECTIONS_OF_ROOT && ticks_end_rest(0)) {
    }
    return network_connections_left() > NETWORK_CONNECTIONS_OF_ROOT && has_memory(true);
}

unsigned network_ordinary_connections_left(void)
{
    unsigned left = network_connections_left() + tcp_index_count(TCP_QUEUE_TIME_WAIT);
    return (unsigned)left_of(left, 0, NETWORK_CONNECTIONS_OF_ROOT);
}

unsigned network_connections_left(void)
{
    return (unsigned)left_of(pools_limit(MEMP_TCP_PCB), pools_used(MEMP_TCP_PCB),
                             NETWORK_CONNECTIONS_KEPT);
}

unsigned network_connections_used(void)
{
    return (unsigned)pools_used(MEMP_TCP_PCB);
}

struct tcp_pcb *network_new_connection(void)
{
    if (!has_memory(false) || (network_connections_left() == 0 && !ticks_end_rest(0)))
        return NULL;
    struct tcp_pcb *pcb = tcp_new();
    if (pcb != NULL)
        tcp_setprio(pcb, PRIORITY_PROGRAM);
    return pcb;
}
