#include "objects/network/heads.h"

#include <string.h>

#include <lwip/priv/tcp_priv.h>
#include <lwip/prot/ethernet.h>
#include <lwip/prot/ip6.h>

#include "include/abi/abi.h"
#include "objects/network/netns/netns.h"
#include "objects/network/tcp_index.h"

struct heads heads_of_packet(const uint8_t *packet, size_t bytes)
{
    if (bytes < IP_HLEN)
        return (struct heads){.protocol = 0};
    if (packet[0] >> 4 == 6 && bytes >= IP6_HLEN)
        return (struct heads){.source = packet + 8,
                              .target = packet + 24,
                              .content = packet + IP6_HLEN,
                              .bytes = bytes - IP6_HLEN,
                              .declared_bytes = heads_read16(packet + 4),
                              .protocol = packet[6],
                              .six = true};
    size_t head_bytes = (size_t)(packet[0] & 15u) * 4u, all_bytes = heads_read16(packet + 2);
    if (packet[0] >> 4 != 4 || head_bytes < IP_HLEN || head_bytes > bytes || head_bytes > all_bytes)
        return (struct heads){.protocol = 0};
    return (struct heads){.source = packet + 12,
                          .target = packet + 16,
                          .content = packet + head_bytes,
                          .bytes = bytes - head_bytes,
                          .declared_bytes = all_bytes - head_bytes,
                          .protocol = packet[9]};
}

struct heads heads_of_frame(const struct abi_frame_slot *slot)
{
    struct heads heads =
        heads_of_packet(slot->frame + SIZEOF_ETH_HDR, slot->bytes - SIZEOF_ETH_HDR);
    bool agrees = heads_read16(slot->frame + 12) == (heads.six ? ETHTYPE_IPV6 : ETHTYPE_IP);
    return agrees ? heads : (struct heads){.protocol = 0};
}

bool heads_names(const struct heads *heads, const uint8_t *which, const ip_addr_t *address)
{
    if (IP_IS_V6_VAL(*address))
        return heads->six && memcmp(which, address, 16) == 0;
    return !heads->six && memcmp(which, address, 4) == 0;
}

bool heads_segment(const struct heads *heads, struct tcp_hdr *segment)
{
    if (heads->protocol != IP_PROTO_TCP || heads->bytes < sizeof *segment)
        return false;
    memcpy(segment, heads->content, sizeof *segment);
    return true;
}

bool heads_tell_of_data(const struct heads *heads)
{
    if (heads->protocol != IP_PROTO_TCP)
        return heads->protocol == IP_PROTO_UDP ||
               (heads->six && heads->protocol == IP6_NEXTH_FRAGMENT);
    return heads->bytes >= TCP_HLEN &&
           heads->declared_bytes > (size_t)(heads->content[12] >> 4) * 4u;
}

static ip_addr_t address_at(const struct heads *heads, const uint8_t *which)
{
    ip_addr_t address = {.type = heads->six ? IPADDR_TYPE_V6 : IPADDR_TYPE_V4};
    memcpy(&address.u_addr, which, heads->six ? 16 : 4);
    return address;
}

static struct tcp_pcb *find(const struct heads *heads, bool time_wait, struct tcp_hdr *segment)
{
    if (!heads_segment(heads, segment))
        return NULL;
    const ip_addr_t local = address_at(heads, heads->target);
    const ip_addr_t remote = address_at(heads, heads->source);
    struct tcp_pcb *pcb = NULL;
    do {
        pcb = tcp_index_find(pcb, &local, lwip_ntohs(segment->dest), &remote,
                             lwip_ntohs(segment->src));
    } while (pcb != NULL && (netns_of_index(pcb->netif_idx) != heads->netns ||
                             (pcb->state == TIME_WAIT) != time_wait));
    return pcb;
}

struct tcp_pcb *heads_connection(const struct heads *heads, struct tcp_hdr *segment)
{
    return find(heads, false, segment);
}

struct tcp_pcb *heads_time_wait(const struct heads *heads, struct tcp_hdr *segment)
{
    return find(heads, true, segment);
}

const struct tcp_pcb *heads_sender(const struct heads *heads)
{
    struct tcp_hdr segment;
    if (!heads_segment(heads, &segment))
        return NULL;
    const ip_addr_t local = address_at(heads, heads->source);
    const ip_addr_t remote = address_at(heads, heads->target);
    const struct tcp_pcb *pcb = NULL;
    do {
        pcb =
            tcp_index_find(pcb, &local, lwip_ntohs(segment.src), &remote, lwip_ntohs(segment.dest));
    } while (pcb != NULL &&
             (netns_of_index(pcb->netif_idx) != NETNS_FIRST || pcb->state == TIME_WAIT));
    return pcb;
}
