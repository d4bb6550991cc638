#include "objects/network/firewall.h"

#include <string.h>

#include <lwip/prot/ethernet.h>
#include <lwip/prot/tcp.h>
#include <lwip/udp.h>

#include "include/abi/abi.h"
#include "objects/core/state.h"
#include "objects/network/endpoint_lwip.h"
#include "objects/network/heads.h"
#include "objects/network/ipv6/routes.h"
#include "objects/network/limits.h"
#include "objects/network/netns/netns.h"
#include "objects/network/network.h"
#include "objects/network/tunables.h"

/* A local UDP port and one peer. A peer of zeros stands for all. */
struct firewall_flow {
    struct endpoint peer;
    uint16_t port;
    uint32_t expires_s;
};

STATE_VARIABLE(struct open_ports, firewall_rules);
STATE_VARIABLE(struct firewall_flow[FIREWALL_BUCKETS * FIREWALL_BUCKET_FLOWS], firewall_flows);

const struct open_ports *firewall_list(void)
{
    static const struct open_ports none = {.magic = OPEN_PORTS_MAGIC};
    return STATE(firewall_rules).is_filtering ? &STATE(firewall_rules) : &none;
}

void firewall_set_list(const struct open_ports *list)
{
    STATE(firewall_rules) = *list;
}

/* --- Rules ------------------------------------------------------------------------------------ */

static bool has_source(const struct open_ports_rule *rule, const struct endpoint *peer)
{
    const unsigned whole = rule->prefix_bits / 8, rest = rule->prefix_bits % 8;
    if (rule->source_bytes == 0)
        return true;
    return rule->source_bytes == (peer->version == ENDPOINT_IP6 ? 16 : 4) &&
           memcmp(rule->source, peer->address6, whole) == 0 &&
           (rest == 0 || (rule->source[whole] ^ peer->address6[whole]) >> (8 - rest) == 0);
}

static bool is_open(uint8_t protocol, uint16_t port, const struct endpoint *peer)
{
    const struct open_ports *list = &STATE(firewall_rules);
    for (const struct open_ports_rule *rule = list->rules; rule < list->rules + list->count;
         rule++) {
        if (rule->protocol == protocol && port >= rule->first_port && port <= rule->last_port &&
            has_source(rule, peer))
            return true;
    }
    return false;
}

/* --- Replies ---------------------------------------------------------------------------------- */

static uint32_t now_s(void)
{
    return (uint32_t)(network_recent_ns() / 1000000000u);
}

static bool is_flow(const struct firewall_flow *flow, uint16_t port, const struct endpoint *peer)
{
    return flow->port == port && flow->peer.port == peer->port &&
           flow->peer.version == peer->version &&
           memcmp(flow->peer.address6, peer->address6, sizeof peer->address6) == 0;
}

/* Returns that flow, or else the one of its bucket that expires first. */
static struct firewall_flow *find_flow(uint16_t port, const struct endpoint *peer)
{
    uint32_t hash = (uint32_t)port << 16 | peer->port;
    for (size_t at = 0; at < sizeof peer->address6; at++)
        hash = (hash ^ hash >> 15 ^ peer->address6[at]) * 0x9e3779b1u;
    struct firewall_flow *bucket =
        &STATE(firewall_flows)[(hash >> 16) % FIREWALL_BUCKETS * FIREWALL_BUCKET_FLOWS];
    struct firewall_flow *oldest = bucket;
    for (struct firewall_flow *flow = bucket; flow < bucket + FIREWALL_BUCKET_FLOWS; flow++) {
        if (is_flow(flow, port, peer))
            return flow;
        if (flow->expires_s < oldest->expires_s)
            oldest = flow;
    }
    return oldest;
}

/* It writes at most once a second, as each write is replicated. */
static void keep_flow(uint16_t port, const struct endpoint *peer, unsigned for_s)
{
    struct firewall_flow *flow = find_flow(port, peer);
    const uint32_t expires_s = now_s() + for_s;
    if (!is_flow(flow, port, peer) || flow->expires_s != expires_s)
        *flow = (struct firewall_flow){*peer, port, expires_s};
}

static bool has_flow(uint16_t port, const struct endpoint *peer)
{
    const struct firewall_flow *flow = find_flow(port, peer);
    return is_flow(flow, port, peer) && flow->expires_s > now_s();
}

static bool is_connected(const struct heads *heads, uint16_t port, uint16_t peer_port)
{
    for (const struct udp_pcb *pcb = udp_pcbs; pcb != NULL; pcb = pcb->next) {
        if (pcb->local_port == port && pcb->remote_port == peer_port &&
            (pcb->flags & UDP_FLAGS_CONNECTED) != 0 &&
            netns_of_index(pcb->netif_idx) == NETNS_FIRST &&
            heads_names(heads, heads->source, &pcb->remote_ip) &&
            (ip_addr_isany_val(pcb->local_ip) || heads_names(heads, heads->target, &pcb->local_ip)))
            return true;
    }
    return false;
}

/* --- Frames ----------------------------------------------------------------------------------- */

enum fragment { FRAGMENT_NONE, FRAGMENT_FIRST, FRAGMENT_LATER };

/* Also advances `heads` past IPv6's fragment header. */
static enum fragment take_fragment(const struct abi_frame_slot *slot, struct heads *heads)
{
    if (!heads->six) {
        const unsigned place =
            heads->protocol == 0 ? 0 : heads_read16(slot->frame + SIZEOF_ETH_HDR + 6);
        if ((place & IP_OFFMASK) != 0)
            return FRAGMENT_LATER;
        return (place & IP_MF) != 0 ? FRAGMENT_FIRST : FRAGMENT_NONE;
    }
    if (heads->protocol != IP6_NEXTH_FRAGMENT ||
        LWIP_MIN(heads->bytes, heads->declared_bytes) < IP6_FRAG_HLEN)
        return FRAGMENT_NONE;
    const unsigned offset = heads_read16(heads->content + 2) & IP6_FRAG_OFFSET_MASK;
    heads->protocol = heads->content[0];
    heads->content += IP6_FRAG_HLEN;
    heads->bytes -= IP6_FRAG_HLEN;
    heads->declared_bytes -= IP6_FRAG_HLEN;
    return offset == 0 ? FRAGMENT_FIRST : FRAGMENT_LATER;
}

static bool has_ports(const struct heads *heads)
{
    return LWIP_MIN(heads->bytes, heads->declared_bytes) >= UDP_HLEN;
}

void firewall_note_output(const struct abi_frame_slot *slot)
{
    if (!STATE(firewall_rules).is_filtering)
        return;
    struct heads heads = heads_of_frame(slot);
    if (take_fragment(slot, &heads) == FRAGMENT_LATER || heads.protocol != IP_PROTO_UDP ||
        !has_ports(&heads))
        return;
    const uint16_t port = (uint16_t)heads_read16(heads.content);
    const struct endpoint peer =
        endpoint_at(heads.six, heads.target, heads_read16(heads.content + 2));
    if (!routes_is_for_many(&peer)) {
        if (!is_open(IP_PROTO_UDP, port, &peer)) /* a server's clients would fill the table */
            keep_flow(port, &peer, FIREWALL_FLOW_S);
    } else if (port >= tunable_get(TUNABLE_LOCAL_PORT_FIRST) &&
               port <= tunable_get(TUNABLE_LOCAL_PORT_LAST)) {
        keep_flow(port, &(struct endpoint){.version = peer.version}, FIREWALL_DISCOVERY_S);
    }
}

static bool admits_segment(const struct heads *heads, uint16_t port, const struct endpoint *peer)
{
    struct tcp_hdr segment;
    if (!heads_segment(heads, &segment))
        return false;
    return (TCPH_FLAGS(&segment) & (TCP_SYN | TCP_ACK)) != TCP_SYN || port == SSH_PORT ||
           port == WORLD_PORT || port == WEB_PORT || is_open(IP_PROTO_TCP, port, peer) ||
           heads_connection(heads, &segment) != NULL;
}

static bool admits_datagram(const struct heads *heads, uint16_t port, const struct endpoint *peer)
{
    if (is_open(IP_PROTO_UDP, port, peer))
        return true;
    if (peer->port != 0 && has_flow(port, peer)) {
        keep_flow(port, peer, FIREWALL_FLOW_S);
        return true;
    }
    return has_flow(port, &(struct endpoint){.version = peer->version}) ||
           is_connected(heads, port, peer->port);
}

bool firewall_admits(const struct abi_frame_slot *slot, const struct heads *heads)
{
    if (!STATE(firewall_rules).is_filtering)
        return true;
    struct heads inner = *heads;
    const enum fragment fragment = take_fragment(slot, &inner);
    if (inner.protocol != IP_PROTO_UDP && fragment != FRAGMENT_NONE)
        return false;
    if (fragment == FRAGMENT_LATER ||
        (inner.protocol != IP_PROTO_UDP && inner.protocol != IP_PROTO_TCP))
        return true;
    if (!has_ports(&inner))
        return false;
    const struct endpoint peer = endpoint_at(inner.six, inner.source, heads_read16(inner.content));
    const uint16_t port = (uint16_t)heads_read16(inner.content + 2);
    return inner.protocol == IP_PROTO_TCP ? admits_segment(&inner, port, &peer)
                                          : admits_datagram(&inner, port, &peer);
}
