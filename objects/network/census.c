#include "objects/network/census.h"

#include <lwip/memp.h>
#include <lwip/priv/tcp_priv.h>
#include <lwip/stats.h>

#include "objects/network/heap.h"

static const char *const pool_names[MEMP_MAX] = {
    [MEMP_RAW_PCB] = "raw_pcb",
    [MEMP_UDP_PCB] = "udp_pcb",
    [MEMP_TCP_PCB] = "tcp_pcb",
    [MEMP_TCP_PCB_LISTEN] = "tcp_pcb_listen",
    [MEMP_TCP_SEG] = "tcp_seg",
    [MEMP_REASSDATA] = "ip4_reassembly",
    [MEMP_FRAG_PBUF] = "ip_fragment",
    [MEMP_ARP_QUEUE] = "arp_queue",
    [MEMP_ND6_QUEUE] = "nd6_queue",
    [MEMP_IP6_REASSDATA] = "ip6_reassembly",
    [MEMP_PBUF] = "pbuf_ref",
    [MEMP_PBUF_POOL] = "pbuf_pool",
};

bool network_census(unsigned index, struct network_census_row *row)
{
    if (index < MEMP_MAX) {
        *row = (struct network_census_row){pool_names[index], lwip_stats.memp[index]->used,
                                           memp_pools[index]->num};
        return true;
    }
    const struct network_census_row tables[] = {
        {"net_heap_bytes", heap_used(), MEM_SIZE},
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
