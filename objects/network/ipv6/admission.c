/* The IPv6 input filter: passes only packets that programs need and lwIP handles safely. */
#include <string.h>

#include <lwip/icmp6.h>
#include <lwip/ip6.h>
#include <lwip/nd6.h>
#include <lwip/netif.h>
#include <lwip/priv/nd6_priv.h>
#include <lwip/priv/tcp_priv.h>
#include <lwip/prot/ethernet.h>

#include "objects/network/heads.h"
#include "objects/network/ipv6.h"
#include "objects/network/ipv6/link.h"

#define HOPS_BEFORE_SOURCE 1 /* bytes, in the head */
#define ON_THE_LINK 255

static ip_addr_t address_at(const uint8_t *bytes)
{
    ip_addr_t address = IPADDR6_INIT(0, 0, 0, 0);
    memcpy(&address, bytes, sizeof(ip6_addr_t));
    return address;
}

/* As fragments.h has it. lwIP relies on pieces that have some bytes, and on their sum. */
static bool admit_fragment(const struct heads *heads)
{
    const uint8_t *piece = heads->content;
    if (heads->declared_bytes <= IP6_FRAG_HLEN)
        return false;
    size_t start = heads_read16(piece + 2) & IP6_FRAG_OFFSET_MASK;
    bool is_echo = start > 0 || piece[IP6_FRAG_HLEN] == ICMP6_TYPE_EREQ ||
                   piece[IP6_FRAG_HLEN] == ICMP6_TYPE_EREP;
    return (piece[0] == IP6_NEXTH_UDP || (piece[0] == IP6_NEXTH_ICMP6 && is_echo)) &&
           SIZEOF_ETH_HDR + IP6_HLEN + start + heads->declared_bytes <= UINT16_MAX;
}

/* lwIP believes any size (RFC 8201, 4). */
static bool reports_a_size(const struct heads *heads)
{
    unsigned bytes = heads_read16(heads->content + 6);
    return heads_read16(heads->content + 4) == 0 && bytes >= IP6_MIN_MTU_LENGTH &&
           bytes <= netif_default->mtu6;
}

static bool admit_message(const struct heads *heads)
{
    if (heads->declared_bytes < sizeof(struct icmp6_hdr))
        return false;
    switch (heads->content[0]) {
    case ICMP6_TYPE_RA:
    case ICMP6_TYPE_NS:
    case ICMP6_TYPE_NA:
        return *(heads->source - HOPS_BEFORE_SOURCE) == ON_THE_LINK;
    case ICMP6_TYPE_PTB:
        return reports_a_size(heads);
    case ICMP6_TYPE_DUR:
    case ICMP6_TYPE_TE:
    case ICMP6_TYPE_EREQ:
    case ICMP6_TYPE_EREP:
        return true;
    default:
        return false;
    }
}

bool ipv6_admit(struct netif *interface, const struct heads *heads)
{
    ip_addr_t source = address_at(heads->source), target = address_at(heads->target);
    if (heads->declared_bytes > heads->bytes || ip_addr_isloopback(&source) ||
        ipv6_is_own(interface, &source))
        return false;
    bool is_own = ipv6_is_own(interface, &target);
    if (heads->protocol == IP6_NEXTH_TCP || heads->protocol == IP6_NEXTH_UDP)
        return is_own || (heads->protocol == IP6_NEXTH_UDP && ip_addr_ismulticast(&target));
    bool admitted = heads->protocol == IP6_NEXTH_FRAGMENT
                        ? is_own && admit_fragment(heads)
                        : heads->protocol == IP6_NEXTH_ICMP6 && admit_message(heads);
    if (admitted)
        link_note_news(interface);
    return admitted;
}

/* Segments that are made from now on need no pieces. */
static void fit_segments(struct netif *interface)
{
    for (struct tcp_pcb *pcb = tcp_active_pcbs; pcb != NULL; pcb = pcb->next) {
        if (IP_IS_V6_VAL(pcb->remote_ip))
            pcb->mss = tcp_eff_send_mss_netif(pcb->mss, interface, &pcb->remote_ip);
    }
}

void ipv6_digest(struct netif *interface, const struct heads *heads)
{
    if (heads->protocol != IP6_NEXTH_ICMP6)
        return;
    if (heads->content[0] == ICMP6_TYPE_RA)
        link_note_advertisement(interface);
    if (heads->content[0] == ICMP6_TYPE_PTB)
        fit_segments(interface);
}
