#include "objects/network/census.h"

#include <lwip/memp.h>
#include <lwip/priv/tcp_priv.h>

#include "objects/core/limits.h"
#include "objects/network/groups.h"
#include "objects/network/heap.h"
#include "objects/network/netns/publish.h"
#include "objects/network/pools.h"
#include "objects/network/tcp_index.h"
#include "objects/network/tunables.h"

static const char *const pool_names[MEMP_MAX] = {
    [MEMP_RAW_PCB] = "raw_pcb",       [MEMP_UDP_PCB] = "udp_pcb",
    [MEMP_TCP_PCB] = "tcp_pcb",       [MEMP_TCP_PCB_LISTEN] = "tcp_pcb_listen",
    [MEMP_TCP_SEG] = "tcp_seg",       [MEMP_REASSDATA] = "ip4_reassembly",
    [MEMP_FRAG_PBUF] = "ip_fragment", [MEMP_ARP_QUEUE] = "arp_queue",
    [MEMP_ND6_QUEUE] = "nd6_queue",   [MEMP_IP6_REASSDATA] = "ip6_reassembly",
    [MEMP_PBUF] = "pbuf_ref",         [MEMP_PBUF_POOL] = "pbuf_pool",
};

bool network_census(unsigned index, struct network_census_row *row)
{
    if (index < MEMP_MAX) {
        *row =
            (struct network_census_row){pool_names[index], pools_used(index), pools_limit(index)};
        return true;
    }
    const struct network_census_row tables[] = {
        {"net_heap_bytes", heap_used(), pools_heap_bytes_max()},
        {"tcp_time_wait", tcp_index_count(TCP_QUEUE_TIME_WAIT),
         tunable_get(TUNABLE_MAX_TW_BUCKETS)},
        {"net_namespace", netns_count(), NETNS_MAX},
        {"published_port", publish_count(), PUBLISHED_PORTS_MAX},
        {"ip_membership", groups_use_of(NULL).memberships, GROUPS_MEMBERSHIPS_MAX},
    };
    if (index - MEMP_MAX >= sizeof tables / sizeof *tables)
        return false;
    *row = tables[index - MEMP_MAX];
    return true;
}

uint64_t network_tcp_clock_ms(void)
{
    return (uint64_t)tcp_ticks * TCP_SLOW_INTERVAL;
}
