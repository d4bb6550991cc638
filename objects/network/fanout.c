#include "objects/network/fanout.h"

#include <lwip/inet_chksum.h>
#include <lwip/prot/icmp.h>
#include <lwip/prot/icmp6.h>
#include <lwip/raw.h>

#include "objects/core/console.h"
#include "objects/core/gates.h"
#include "objects/core/state.h"
#include "objects/network/datagram/private.h"
#include "objects/network/endpoint_lwip.h"
#include "objects/network/groups.h"
#include "objects/network/heads.h"
#include "objects/network/mib.h"

static u8_t on_packet(void *argument, struct raw_pcb *pcb, struct pbuf *packet,
                      const ip_addr_t *source);
GATE(105, on_packet);

STATE_VARIABLE(bool, fanout_started);

void fanout_start(void)
{
    static const u8_t protocols[] = {IP_PROTO_UDP, IP_PROTO_ICMP, IP6_NEXTH_ICMP6};
    if (STATE(fanout_started))
        return;
    STATE(fanout_started) = true;
    for (unsigned i = 0; i < sizeof protocols; i++) {
        struct raw_pcb *pcb = raw_new_ip_type(
            protocols[i] == IP6_NEXTH_ICMP6 ? IPADDR_TYPE_V6 : IPADDR_TYPE_V4, protocols[i]);
        CHECK(pcb != NULL); /* nobody else uses that pool */
        raw_recv(pcb, gate_on_packet, NULL);
    }
}

static u16_t head_bytes_of(const struct pbuf *packet, const struct heads *heads)
{
    return (u16_t)(heads->content - (const uint8_t *)packet->payload);
}

/* Of the first `bytes` of the content, which are there. */
static bool has_its_checksum(struct pbuf *packet, const struct heads *heads, u16_t bytes)
{
    const struct endpoint from = endpoint_at(heads->six, heads->source, 0);
    const struct endpoint to = endpoint_at(heads->six, heads->target, 0);
    const ip_addr_t source = endpoint_address(&from), target = endpoint_address(&to);
    u16_t head_bytes = head_bytes_of(packet, heads);
    (void)pbuf_remove_header(packet, head_bytes);
    u16_t sum =
        heads->protocol == IP_PROTO_ICMP
            ? inet_chksum_pbuf(packet)
            : ip_chksum_pseudo_partial(packet, heads->protocol, bytes, bytes, &source, &target);
    (void)pbuf_add_header_force(packet, head_bytes);
    return sum == 0;
}

static void give_copy(struct dgram_socket *dgram, const struct pbuf *packet, u16_t offset,
                      u16_t bytes, unsigned link)
{
    struct pbuf *copy = dgram_has_room(dgram, bytes / PBUF_POOL_BUFSIZE + 1u)
                            ? pbuf_alloc(PBUF_RAW, bytes, PBUF_POOL)
                            : NULL;
    if (dgram->type == DGRAM_UDP) {
        mib_counters()->mib2.udpindatagrams++;
        mib_counters()->datagrams_without_room += copy == NULL;
    }
    if (copy == NULL)
        return;
    for (const struct pbuf *piece = copy; piece != NULL; piece = piece->next)
        offset += pbuf_copy_partial(packet, piece->payload, piece->len, offset);
    dgram_enqueue(dgram, copy, packet->payload, link);
}

/* --- Broadcast and multicast ------------------------------------------------------------------ */

static bool is_intact(struct pbuf *packet, const struct heads *heads)
{
    u16_t head_bytes = head_bytes_of(packet, heads);
    u16_t bytes = (u16_t)heads_read16(heads->content + offsetof(struct udp_hdr, len));
    if (bytes < UDP_HLEN || bytes > heads->declared_bytes ||
        head_bytes + heads->declared_bytes > packet->tot_len ||
        (!heads->six && inet_chksum(packet->payload, head_bytes) != 0))
        return false;
    if (heads_read16(heads->content + offsetof(struct udp_hdr, chksum)) == 0)
        return !heads->six;
    return has_its_checksum(packet, heads, bytes);
}

static bool is_from_outside(const struct pbuf *packet)
{
    return !pbuf_match_allocsrc(packet, PBUF_TYPE_ALLOC_SRC_MASK_STD_HEAP);
}

bool fanout_datagram(struct pbuf *packet, unsigned link)
{
    const struct heads heads = heads_of_packet(packet->payload, packet->len);
    if (heads.protocol != IP_PROTO_UDP || heads.bytes < UDP_HLEN ||
        (!heads.six &&
         (heads_read16((const uint8_t *)packet->payload + 6) & (IP_MF | IP_OFFMASK)) != 0))
        return false;
    const struct endpoint to =
        endpoint_at(heads.six, heads.target, heads_read16(heads.content + 2));
    if (!routes_is_for_many(&to))
        return false;
    const struct endpoint from = endpoint_at(heads.six, heads.source, heads_read16(heads.content));
    if (routes_is_for_many(&from) || !is_intact(packet, &heads) ||
        (is_from_outside(packet) &&
         (routes_is_own(NETNS_FIRST, &from) || routes_is_own(NETNS_FIRST, &to))))
        return true;
    if (link == LINK_WIRE && routes_link_of(&from) == LINK_VLAN)
        link = LINK_VLAN;
    unsigned only_own = heads.six ? DGRAM_OWN_GROUPS6 : DGRAM_OWN_GROUPS4;
    u16_t bytes = (u16_t)heads_read16(heads.content + offsetof(struct udp_hdr, len));
    const bool is_wanted = groups_want(&to, &from, link);
    for (const struct udp_pcb *port = udp_pcbs; port != NULL && to.port != 0; port = port->next) {
        struct dgram_socket *dgram = dgram_of(port);
        if (dgram != NULL && dgram_is_between(port, NETNS_FIRST, &to, &from, link) &&
            (routes_is_broadcast(&to) ||
             groups_admit(dgram, is_wanted && (dgram->flags & only_own) == 0, &to, &from, link)))
            give_copy(dgram, packet, head_bytes_of(packet, &heads), bytes, link);
    }
    return true;
}

/* --- ICMP ------------------------------------------------------------------------------------- */

/* True: lwIP must not get it. Of what raw sockets send to the world itself it gets only echo
 * requests, as the rest has not passed ipv6_admit. */
static bool fanout_message(struct pbuf *packet)
{
    const struct heads heads = heads_of_packet(packet->payload, packet->len);
    if (heads.bytes < MESSAGE_HEAD_BYTES)
        return true;
    u16_t head_bytes = head_bytes_of(packet, &heads);
    const struct endpoint from = endpoint_at(heads.six, heads.source, 0);
    const struct endpoint to =
        endpoint_at(heads.six, heads.target, heads_read16(heads.content + ECHO_ID_OFFSET));
    bool is_reply = heads.content[0] == (heads.six ? ICMP6_TYPE_EREP : ICMP_ER);
    bool is_sound = has_its_checksum(packet, &heads, (u16_t)(packet->tot_len - head_bytes));
    unsigned link = routes_link_of(&to);
    for (const struct udp_pcb *port = dgram_icmp_ports(); port != NULL; port = port->next) {
        struct dgram_socket *dgram = dgram_of(port);
        bool is_raw = dgram->type == DGRAM_RAW_ICMP, gets_all = is_raw && !heads.six;
        u16_t offset = gets_all ? 0 : head_bytes;
        if ((is_raw || is_reply) && (gets_all || is_sound) &&
            dgram_is_between(port, netns_of_index(packet->if_idx), &to, &from, link))
            give_copy(dgram, packet, offset, (u16_t)(packet->tot_len - offset), link);
    }
    return heads.six && !is_from_outside(packet) && heads.content[0] != ICMP6_TYPE_EREQ;
}

static u8_t on_packet(void *argument, struct raw_pcb *pcb, struct pbuf *packet,
                      const ip_addr_t *source)
{
    (void)argument, (void)source;
    bool is_done =
        pcb->protocol == IP_PROTO_UDP ? fanout_datagram(packet, LINK_WIRE) : fanout_message(packet);
    if (is_done)
        (void)pbuf_free(packet);
    return is_done;
}
