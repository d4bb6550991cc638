#include "objects/network/expiry.h"

#include <string.h>

#include <lwip/etharp.h>
#include <lwip/priv/nd6_priv.h>
#include <lwip/priv/tcp_priv.h>
#include <lwip/prot/icmp6.h>

#include "objects/core/abi_calls.h"
#include "objects/network/heads.h"
#include "objects/network/pcb_extra.h"

static uint32_t limit_of(const struct tcp_pcb *pcb)
{
    return (uint32_t)pcb_extra(pcb, PCB_OUTAGE_LIMIT_MS);
}

void expiry_limit_connection(struct tcp_pcb *pcb, uint32_t limit_ms)
{
    pcb_set_extra(pcb, PCB_OUTAGE_LIMIT_MS, expiry_shorter(limit_of(pcb), limit_ms));
}

static bool is_neighbour_discovery(const struct heads *heads)
{
    return heads->six && heads->protocol == IP6_NEXTH_ICMP6 && heads->bytes > 0 &&
           heads->content[0] >= ICMP6_TYPE_RS && heads->content[0] <= ICMP6_TYPE_NA;
}

/* Other TCP connections lose nothing, so the world stays reachable if every commit is too slow. */
static bool expires(const struct abi_frame_slot *slot)
{
    const unsigned type = heads_read16(slot->frame + 12);
    const struct heads heads = heads_of_frame(slot);
    if (heads.protocol != IP_PROTO_TCP)
        return type == ETHTYPE_IP || (type == ETHTYPE_IPV6 && !is_neighbour_discovery(&heads));
    if (!heads_tell_of_data(&heads))
        return false;
    const struct tcp_pcb *pcb = heads_sender(&heads);
    return pcb == NULL || limit_of(pcb) != 0;
}

void expiry_stamp_frame(struct abi_frame_slot *slot)
{
    /* An undone epoch may have handled the outage, and removed the limit. */
    const bool is_limited = abi_outages()->limit_ms != 0 || abi_outage_is_pending();
    const uint32_t stamp = is_limited && expires(slot) ? *abi_outages_handled() + 1 : 0;
    memcpy(slot->frame + ABI_FRAME_STAMP, &stamp, sizeof stamp);
}

void expiry_drop_packets(void)
{
    for (struct netif *netif = netif_list; netif != NULL; netif = netif->next)
        etharp_cleanup_netif(netif);
    for (unsigned i = 0; i < LWIP_ND6_NUM_NEIGHBORS; i++) {
        while (neighbor_cache[i].q != NULL) {
            struct nd6_q_entry *entry = neighbor_cache[i].q;
            neighbor_cache[i].q = entry->next;
            (void)pbuf_free(entry->p);
            memp_free(MEMP_ND6_QUEUE, entry);
        }
    }
}

uint32_t expiry_reset_connections(uint64_t outage_ms)
{
    uint32_t shortest_ms = 0;
    for (struct tcp_pcb *pcb = tcp_active_pcbs, *next; pcb != NULL; pcb = next) {
        next = pcb->next; /* a stream's error callback frees no other pcb */
        if (limit_of(pcb) == 0 || limit_of(pcb) >= outage_ms)
            shortest_ms = expiry_shorter(shortest_ms, limit_of(pcb));
        else if (pcb->unsent != NULL || pcb->unacked != NULL)
            tcp_abort(pcb);
        else
            pcb_set_extra(pcb, PCB_OUTAGE_LIMIT_MS, 0);
    }
    return shortest_ms;
}
