#include "objects/network/tcp_index.h"

#include <lwip/priv/tcp_priv.h>

#include "objects/core/state.h"
#include "objects/network/limits.h"
#include "objects/network/netns/netns.h"
#include "objects/network/pools.h"
#include "objects/network/window.h"

#define TF_INDEXED 0x4000u /* a bit of `flags` that lwIP does not use */
#define QUEUES_MAX 16

struct tcp_index_queue {
    struct tcp_pcb *first, *last;
    uint32_t count;
};

struct tcp_index {
    uint64_t multiplier; /* secret and odd; 0: not started */
    struct tcp_index_queue queues[QUEUES_MAX];
    struct tcp_index_entry entries[MEMP_NUM_TCP_PCB]; /* of the static pool */
    struct tcp_pcb *buckets[TCP_HASH_BUCKETS];
    uint16_t port_counts[UINT16_MAX + 1];
};

STATE_VARIABLE(struct tcp_index, tcp_index);
STATE_VARIABLE(struct tcp_pcb *, walk_next);

static struct tcp_index_entry *entry_of(const struct tcp_pcb *pcb)
{
    const size_t slot = pools_static_slot(MEMP_TCP_PCB, pcb);
    return slot != SIZE_MAX ? &STATE(tcp_index).entries[slot] : (void *)(uintptr_t)(pcb + 1);
}

static uint64_t mix(uint64_t hash, const ip_addr_t *address)
{
    for (unsigned i = 0; i < (IP_IS_V6_VAL(*address) ? 4u : 1u); i++)
        hash = (hash ^ hash >> 32 ^ ip_2_ip6(address)->addr[i]) * STATE(tcp_index).multiplier;
    return hash;
}

/* Consecutive ephemeral ports get consecutive buckets, so that an epoch has few dirty pages. */
static uint32_t bucket_of(const ip_addr_t *local, u16_t local_port, const ip_addr_t *remote,
                          u16_t remote_port)
{
    const uint64_t hash = mix(mix(LWIP_MIN(local_port, remote_port), local), remote);
    return ((uint32_t)(hash >> 48) + LWIP_MAX(local_port, remote_port)) % TCP_HASH_BUCKETS;
}

/* --- lwIP's lists ----------------------------------------------------------------------------- */

static bool is_indexed(struct tcp_pcb *const *list)
{
    return list == &tcp_active_pcbs || list == &tcp_tw_pcbs;
}

static void enter(struct tcp_pcb **link)
{
    struct tcp_index *index = &STATE(tcp_index);
    struct tcp_pcb *pcb = *link;
    const uint32_t bucket =
        bucket_of(&pcb->local_ip, pcb->local_port, &pcb->remote_ip, pcb->remote_port);
    *entry_of(pcb) = (struct tcp_index_entry){
        .list_link = link, .hash_next = index->buckets[bucket], .bucket = bucket};
    index->buckets[bucket] = pcb;
    tcp_set_flags(pcb, TF_INDEXED);
    tcp_index_move(pcb, pcb->state == TIME_WAIT ? TCP_QUEUE_TIME_WAIT : TCP_QUEUE_CHANGED);
}

static void leave(struct tcp_pcb *pcb)
{
    const struct tcp_index_entry *entry = entry_of(pcb);
    struct tcp_pcb **link = &STATE(tcp_index).buckets[entry->bucket];
    while (*link != pcb)
        link = &entry_of(*link)->hash_next;
    *link = entry->hash_next;
    if (STATE(walk_next) == pcb)
        STATE(walk_next) = pcb->next;
    *entry->list_link = pcb->next;
    if (pcb->next != NULL)
        entry_of(pcb->next)->list_link = entry->list_link;
    STATE(tcp_index).port_counts[pcb->local_port]--;
    pcb->flags &= (tcpflags_t)~TF_INDEXED;
    tcp_index_move(pcb, TCP_QUEUE_NONE);
    window_release(pcb);
}

void tcp_index_start(void)
{
    if (STATE(tcp_index).multiplier != 0)
        return;
    STATE(tcp_index).multiplier = (uint64_t)lwip_random() << 32 | lwip_random() | 1;
    for (unsigned list = 0; list < NUM_TCP_PCB_LISTS; list++) {
        for (const struct tcp_pcb *pcb = *tcp_pcb_lists[list]; pcb != NULL; pcb = pcb->next)
            STATE(tcp_index).port_counts[pcb->local_port]++;
    }
    for (struct tcp_pcb **link = &tcp_active_pcbs; *link != NULL; link = &(*link)->next)
        enter(link);
    for (struct tcp_pcb **link = &tcp_tw_pcbs; *link != NULL; link = &(*link)->next)
        enter(link);
}

void tcp_index_add(struct tcp_pcb **list, struct tcp_pcb *pcb)
{
    pcb->next = *list;
    *list = pcb;
    STATE(tcp_index).port_counts[pcb->local_port]++;
    if (!is_indexed(list))
        return;
    enter(list);
    if (pcb->next != NULL)
        entry_of(pcb->next)->list_link = &pcb->next;
}

void tcp_index_remove(struct tcp_pcb **list, struct tcp_pcb *pcb)
{
    if (!is_indexed(list)) {
        while (*list != NULL && *list != pcb)
            list = &(*list)->next;
        if (*list != NULL) {
            *list = pcb->next;
            STATE(tcp_index).port_counts[pcb->local_port]--;
        }
    } else if ((pcb->flags & TF_INDEXED) != 0) { /* a close within tcp_input removes it twice */
        leave(pcb);
    }
    pcb->next = NULL;
}

/* --- Lookup ----------------------------------------------------------------------------------- */

struct tcp_pcb *tcp_index_find(const struct tcp_pcb *previous, const ip_addr_t *local,
                               uint16_t local_port, const ip_addr_t *remote, uint16_t remote_port)
{
    struct tcp_pcb *pcb =
        previous != NULL
            ? entry_of(previous)->hash_next
            : STATE(tcp_index).buckets[bucket_of(local, local_port, remote, remote_port)];
    for (; pcb != NULL; pcb = entry_of(pcb)->hash_next) {
        if (pcb->local_port == local_port && pcb->remote_port == remote_port &&
            ip_addr_eq(&pcb->local_ip, local) && ip_addr_eq(&pcb->remote_ip, remote))
            break;
    }
    return pcb;
}

struct tcp_pcb *tcp_index_input(uint16_t local_port, uint16_t remote_port, bool time_wait)
{
    const u8_t interface = netif_get_index(ip_current_input_netif());
    const bool is_first = netns_of_index(interface) == NETNS_FIRST;
    struct tcp_pcb *pcb = NULL;
    while ((pcb = tcp_index_find(pcb, ip_current_dest_addr(), local_port, ip_current_src_addr(),
                                 remote_port)) != NULL) {
        if ((pcb->state == TIME_WAIT) == time_wait &&
            (pcb->netif_idx == interface || (pcb->netif_idx == NETIF_NO_INDEX && is_first))) {
            tcp_index_touch(pcb);
            break;
        }
    }
    return pcb;
}

/* Only loopback addresses exist in several namespaces. */
struct tcp_pcb *tcp_index_peer(const struct tcp_pcb *pcb)
{
    struct tcp_pcb *peer = NULL;
    do {
        peer = tcp_index_find(peer, &pcb->remote_ip, pcb->remote_port, &pcb->local_ip,
                              pcb->local_port);
    } while (peer != NULL && ip_addr_isloopback(&pcb->remote_ip) &&
             netns_of_index(peer->netif_idx) != netns_of_index(pcb->netif_idx));
    return peer;
}

unsigned tcp_index_port_count(uint16_t port)
{
    return STATE(tcp_index).port_counts[port];
}

void tcp_index_begin_walk(void)
{
    STATE(walk_next) = tcp_active_pcbs;
}

struct tcp_pcb *tcp_index_walk(void)
{
    struct tcp_pcb *pcb = STATE(walk_next);
    if (pcb != NULL)
        STATE(walk_next) = pcb->next;
    return pcb;
}

/* --- Queues ----------------------------------------------------------------------------------- */

void tcp_index_touch(struct tcp_pcb *pcb)
{
    if (pcb->state != LISTEN && pcb->state != TIME_WAIT && (pcb->flags & TF_INDEXED) != 0 &&
        entry_of(pcb)->queue != TCP_QUEUE_RING)
        tcp_index_move(pcb, TCP_QUEUE_CHANGED);
}

void tcp_index_touch_all(enum tcp_queue queue)
{
    while (tcp_index_first(queue) != NULL)
        tcp_index_move(tcp_index_first(queue), TCP_QUEUE_CHANGED);
}

void tcp_index_move(struct tcp_pcb *pcb, enum tcp_queue queue)
{
    struct tcp_index_entry *entry = entry_of(pcb);
    struct tcp_index_queue *from = &STATE(tcp_index).queues[entry->queue];
    struct tcp_index_queue *to = &STATE(tcp_index).queues[queue];
    if (from == to)
        return;
    if (entry->queue != TCP_QUEUE_NONE) {
        *(entry->previous != NULL ? &entry_of(entry->previous)->next : &from->first) = entry->next;
        *(entry->next != NULL ? &entry_of(entry->next)->previous : &from->last) = entry->previous;
        from->count--;
    }
    entry->queue = queue;
    entry->next = NULL;
    entry->previous = to->last;
    if (queue != TCP_QUEUE_NONE) {
        *(to->last != NULL ? &entry_of(to->last)->next : &to->first) = pcb;
        to->last = pcb;
        to->count++;
    }
}

struct tcp_pcb *tcp_index_first(enum tcp_queue queue)
{
    return STATE(tcp_index).queues[queue].first;
}

struct tcp_pcb *tcp_index_next(const struct tcp_pcb *pcb)
{
    return entry_of(pcb)->next;
}

unsigned tcp_index_count(enum tcp_queue queue)
{
    return STATE(tcp_index).queues[queue].count;
}
