/* The send path of UDP and ICMP sockets: unicast, broadcast and multicast. */
#include <lwip/inet_chksum.h>

#include "objects/core/abi_calls.h"
#include "objects/core/limits.h"
#include "objects/network/datagram/private.h"
#include "objects/network/endpoint_lwip.h"
#include "objects/network/fanout.h"
#include "objects/network/fragments.h"
#include "objects/network/mib.h"
#include "objects/network/netns/bridge.h"
#include "objects/network/netns/udp_nat.h"
#include "objects/network/network.h"
#include "objects/network/vlan_link.h"

#define ICMP_CHECKSUM_OFFSET 2

static u8_t protocol_of(const struct dgram_socket *dgram, const struct dispatch *how)
{
    if (dgram->type == DGRAM_UDP)
        return IP_PROTO_UDP;
    return how->to.version == ENDPOINT_IP6 ? IP6_NEXTH_ICMP6 : IP_PROTO_ICMP;
}

static u16_t checksum_of(struct pbuf *message, u8_t protocol, const struct dispatch *how)
{
    const ip_addr_t source = endpoint_address(&how->source), target = endpoint_address(&how->to);
    return protocol == IP_PROTO_ICMP
               ? inet_chksum_pbuf(message)
               : ip_chksum_pseudo(message, protocol, message->tot_len, &source, &target);
}

static void write_udp_head(struct pbuf *message, const struct dispatch *how)
{
    struct udp_hdr *head = message->payload;
    *head = (struct udp_hdr){lwip_htons(how->source.port), lwip_htons(how->to.port),
                             lwip_htons(message->tot_len), 0};
    if (how->omits_checksum)
        return;
    u16_t sum = checksum_of(message, IP_PROTO_UDP, how);
    head->chksum = sum == 0 ? 0xffff : sum;
}

static void write_icmp_head(const struct dgram_socket *dgram, struct pbuf *message,
                            const struct dispatch *how)
{
    uint8_t *head = message->payload;
    const u16_t id = lwip_htons(dgram->port->local_port);
    if (dgram->type == DGRAM_ECHO)
        memcpy(head + ECHO_ID_OFFSET, &id, sizeof id);
    else if (how->to.version == ENDPOINT_IP4)
        return;
    memset(head + ICMP_CHECKSUM_OFFSET, 0, sizeof(u16_t));
    const u16_t sum = checksum_of(message, protocol_of(dgram, how), how);
    memcpy(head + ICMP_CHECKSUM_OFFSET, &sum, sizeof sum);
}

static err_t output(struct pbuf *message, u8_t protocol, const struct dispatch *how,
                    struct netif *netif)
{
    const ip_addr_t source = endpoint_address(&how->source), target = endpoint_address(&how->to);
    return ip_output_if_src(message, &source, &target, how->hops, how->service, protocol, netif);
}

/* Of IPv6. lwIP fragments only at the path's MTU. */
static err_t output_fragments(const struct pbuf *message, u8_t protocol, const struct dispatch *how)
{
    const unsigned most = (how->fragment_bytes_max - IP6_HLEN - IP6_FRAG_HLEN) / 8u * 8u;
    struct ip6_frag_hdr head = {._nexth = protocol, ._identification = lwip_random()};
    err_t error = ERR_OK;
    for (unsigned done = 0; done < message->len && error == ERR_OK; done += most) {
        unsigned bytes = LWIP_MIN(most, message->len - done);
        struct pbuf *piece = pbuf_alloc(PBUF_IP, (u16_t)(sizeof head + bytes), PBUF_RAM);
        if (piece == NULL)
            return ERR_MEM;
        head._fragment_offset = lwip_htons((u16_t)(done | (done + bytes < message->len)));
        memcpy(piece->payload, &head, sizeof head);
        memcpy((uint8_t *)piece->payload + sizeof head, (uint8_t *)message->payload + done, bytes);
        error = output(piece, IP6_NEXTH_FRAGMENT, how, netif_default);
        (void)pbuf_free(piece);
    }
    return error;
}

static enum network_status send_on(struct netif *netif, const struct dgram_socket *dgram,
                                   const void *data, size_t bytes, const struct dispatch *how)
{
    u8_t protocol = protocol_of(dgram, how);
    size_t head_bytes = protocol == IP_PROTO_UDP ? UDP_HLEN : 0;
    struct pbuf *message = pbuf_alloc(PBUF_IP, (u16_t)(head_bytes + bytes), PBUF_RAM);
    if (message == NULL)
        return NETWORK_WAIT;
    if (bytes > 0)
        memcpy((uint8_t *)message->payload + head_bytes, data, bytes);
    if (protocol == IP_PROTO_UDP)
        write_udp_head(message, how);
    else
        write_icmp_head(dgram, message, how);
    bool is_cut = netif == netif_default && how->fragment_bytes_max != 0 &&
                  message->len > how->fragment_bytes_max - IP6_HLEN;
    err_t error;
    if (is_cut)
        error = output_fragments(message, protocol, how);
    else
        error = output(message, protocol, how, netif);
    (void)pbuf_free(message);
    return error == ERR_MEM && abi_transmit_room() == 0 ? NETWORK_WAIT : network_status_of(error);
}

/* The outputs of a pseudo interface, whose `num` is a link: the world's own copy of a datagram. */
static err_t loop_back(struct netif *netif, struct pbuf *packet, const ip4_addr_t *address)
{
    (void)address;
    (void)fanout_datagram(packet, netif->num);
    return ERR_OK;
}

static err_t loop_back6(struct netif *netif, struct pbuf *packet, const ip6_addr_t *address)
{
    (void)address;
    return loop_back(netif, packet, NULL);
}

static enum network_status send_to_many(const struct dgram_socket *dgram, const void *data,
                                        size_t bytes, const struct dispatch *how)
{
    bool is_of_interface = how->to.version == ENDPOINT_IP6 && (how->to.address6[1] & 15) <= 1;
    bool leaves = how->link != LINK_LOOP && how->hops > 0 && !is_of_interface;
    struct netif *netif = how->link == LINK_VLAN ? vlan_link_netif() : netif_default;
    enum network_status status = leaves ? send_on(netif, dgram, data, bytes, how) : NETWORK_OK;
    struct netif own = {.output = loop_back, .output_ip6 = loop_back6, .num = how->link};
    if (status == NETWORK_OK && (how->loops || how->link == LINK_LOOP))
        (void)send_on(&own, dgram, data, bytes, how);
    return status;
}

static enum network_status send_to_one(const struct dgram_socket *dgram, const void *data,
                                       size_t bytes, const struct dispatch *how)
{
    const ip_addr_t source = endpoint_address(&how->source), target = endpoint_address(&how->to);
    struct netif *netif = ip_route(&source, &target);
    return netif == NULL ? NETWORK_UNREACHABLE : send_on(netif, dgram, data, bytes, how);
}

static enum network_status route_and_send(const struct dgram_socket *dgram, const void *data,
                                          size_t bytes, struct dispatch how)
{
    const unsigned netns = dgram_netns(dgram);
    how.source.port = dgram->port->local_port;
    if (netns == NETNS_FIRST)
        return (routes_is_for_many(&how.to) ? send_to_many : send_to_one)(dgram, data, bytes, &how);
    if (!udp_nat_applies(dgram, &how.to))
        return send_on(bridge_netif(netns), dgram, data, bytes, &how);
    const enum network_status status = udp_nat_translate(dgram, &how);
    return status != NETWORK_OK ? status : send_to_one(dgram, data, bytes, &how);
}

enum network_status dgram_send(struct dgram_socket *dgram, const void *data, size_t bytes,
                               const struct dispatch *how)
{
    bool six = how->to.version == ENDPOINT_IP6;
    if (bytes > (six ? MAILBOX_DATAGRAM6_BYTES_MAX : MAILBOX_DATAGRAM_BYTES_MAX))
        return NETWORK_TOO_LONG;
    if ((dgram->type == DGRAM_ECHO && bytes < MESSAGE_HEAD_BYTES) ||
        (dgram->type == DGRAM_RAW_ICMP && six && bytes < ICMP_CHECKSUM_OFFSET + sizeof(u16_t)))
        return NETWORK_INVALID;
    unsigned frames = fragments_count(bytes, six);
    if ((frames > 1 && !network_has_room(&how->to, frames)) || !dgram_may_send(dgram))
        return NETWORK_WAIT;
    enum network_status status = route_and_send(dgram, data, bytes, *how);
    if (status == NETWORK_OK && dgram->type == DGRAM_UDP)
        mib_counters()->mib2.udpoutdatagrams++;
    return status;
}
