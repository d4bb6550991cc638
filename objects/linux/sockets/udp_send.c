/* What datagram sockets of the network send: the route, corking and segmentation. */
#include <asm-generic/errno.h>
#include <stdlib.h>
#include <string.h>

#include "objects/core/limits.h"
#include "objects/linux/process/outage.h"
#include "objects/linux/sockets/address_filter.h"
#include "objects/linux/sockets/interfaces.h"
#include "objects/linux/sockets/udp.h"
#include "objects/network/network.h"

/* Of an option that has one name for each version. */
static int option_for(const struct socket *socket, const struct endpoint *to, int four, int six)
{
    return to->version == ENDPOINT_IP6 ? option_value(socket, IPPROTO_IPV6, six)
                                       : option_value(socket, IPPROTO_IP, four);
}

/* --- Routes ----------------------------------------------------------------------------------- */

/* Of a broadcast or multicast that names none itself. */
static unsigned link_to_many(const struct socket *socket, const struct endpoint *remote,
                             const struct endpoint *source)
{
    const struct udp_annex *annex = ip_of(socket)->annex;
    unsigned link = ip_device(socket);
    if (link == 0 && remote->version == ENDPOINT_IP6)
        link = (unsigned)option_value(socket, IPPROTO_IPV6, IPV6_MULTICAST_IF);
    else if (link == 0 && endpoint_is_group(remote) && annex != NULL)
        link = annex->multicast_link;
    return link != 0 ? link : routes_link_of(source);
}

/* The VLAN carries no multicast, and no broadcast of another subnet. */
static int64_t route_to_all_on_vlan(const struct socket *socket, const struct endpoint *remote,
                                    const struct endpoint *source, struct route *route)
{
    static const uint8_t limited[] = {255, 255, 255, 255};
    if (!interface_exists(NETNS_FIRST, LINK_VLAN) || !routes_is_broadcast(remote) ||
        (routes_link_of(remote) != LINK_VLAN &&
         memcmp(remote->address, limited, sizeof limited) != 0))
        return -ENETUNREACH;
    const struct endpoint subnet = routes_vlan_broadcast();
    return ip_route_to(socket, &subnet, source, route);
}

int64_t udp_route_to(const struct socket *socket, const struct endpoint *remote,
                     const struct endpoint *source, unsigned link, struct route *route)
{
    if (!routes_is_for_many(remote))
        return ip_route_to(socket, remote, source, route);
    if (socket->netns != NETNS_FIRST)
        return -ENETUNREACH;
    if (link != 0 && !interface_exists(NETNS_FIRST, link))
        return -ENODEV;
    if (routes_is_broadcast(remote) && option_value(socket, SOL_SOCKET, SO_BROADCAST) == 0)
        return -EACCES;
    if (link == 0)
        link = link_to_many(socket, remote, source);
    if (link == LINK_VLAN)
        return route_to_all_on_vlan(socket, remote, source, route);
    const struct endpoint loopback = routes_loopback(remote->version);
    return ip_route_to(socket, link == LINK_LOOP ? &loopback : remote, source, route);
}

static int64_t target_of(const struct socket *socket, const struct ancillary *ancillary,
                         struct endpoint *remote)
{
    struct address address = ancillary->address;
    if (address.family == AF_UNSPEC && socket->family == AF_INET)
        address.family = AF_INET;
    if (address.bytes == 0 || address.family == AF_UNSPEC)
        return ip_remote(socket, remote) ? 0 : -EDESTADDRREQ;
    int64_t error = remote_of(socket, &address, remote);
    return error == 0 && remote->port == 0 && socket->protocol == IPPROTO_UDP ? -EINVAL : error;
}

/* *mtu is the longest packet that needs no fragments. */
static int64_t prepare(struct socket *socket, const struct ancillary *ancillary,
                       struct dispatch *how, unsigned *mtu)
{
    struct endpoint to, source = ancillary->source;
    struct route route;
    int64_t error = ip_take_port(socket);
    if (endpoint_is_any(&source))
        dgram_local(ip_of(socket)->dgram_socket, &source);
    if (error == 0)
        error = target_of(socket, ancillary, &to);
    if (error == 0)
        error = udp_route_to(socket, &to, &source, ancillary->link, &route);
    if (error != 0)
        return error;
    if ((ancillary->flags & MSG_DONTROUTE) != 0 && !endpoint_is_any(&route.gateway))
        return -ENETUNREACH;
    bool six = to.version == ENDPOINT_IP6, is_group = endpoint_is_group(&to);
    int hops = is_group ? option_for(socket, &to, IP_MULTICAST_TTL, IPV6_MULTICAST_HOPS)
                        : option_for(socket, &to, IP_TTL, IPV6_UNICAST_HOPS);
    int service = option_for(socket, &to, IP_TOS, IPV6_TCLASS);
    *how = (struct dispatch){
        .to = to,
        .source = route.source,
        .service = (uint8_t)(ancillary->has_tos ? ancillary->service : service),
        .hops = (uint8_t)(ancillary->has_hops ? ancillary->hops : hops),
        .link = route.link,
        .loops = !is_group || option_for(socket, &to, IP_MULTICAST_LOOP, IPV6_MULTICAST_LOOP) != 0,
        .omits_checksum = !six && option_value(socket, SOL_SOCKET, SO_NO_CHECK) != 0};
    unsigned own_mtu = six ? (unsigned)option_value(socket, IPPROTO_IPV6, IPV6_MTU) : 0;
    *mtu = own_mtu != 0 && own_mtu < route.packet_bytes_max ? own_mtu : route.packet_bytes_max;
    if (*mtu == own_mtu && route.link == LINK_WIRE)
        how->fragment_bytes_max = own_mtu;
    return 0;
}

/* --- Lengths ---------------------------------------------------------------------------------- */

static void drop_corked(struct udp_annex *annex)
{
    if (annex == NULL)
        return;
    free(annex->corked);
    annex->corked = NULL;
    annex->corked_bytes = 0;
}

int64_t udp_refuse_length(struct socket *socket, const struct ancillary *ancillary)
{
    struct icmp_error icmp_error = {.why = NETWORK_TOO_LONG};
    drop_corked(ip_of(socket)->annex);
    if (target_of(socket, ancillary, &icmp_error.to) == 0 && icmp_error.to.version == ENDPOINT_IP6)
        dgram_keep_icmp_error(ip_of(socket)->dgram_socket, &icmp_error, "", 0);
    return -EMSGSIZE;
}

static size_t packet_bytes(const struct socket *socket, const struct endpoint *to, size_t bytes)
{
    return bytes + (to->version == ENDPOINT_IP6 ? IP6_HEAD_BYTES : IP_HEAD_BYTES) +
           (socket->protocol == IPPROTO_UDP ? sizeof(struct udphdr) : 0);
}

static bool may_fragment(const struct socket *socket, const struct endpoint *to)
{
    int discovery = option_for(socket, to, IP_MTU_DISCOVER, IPV6_MTU_DISCOVER);
    return discovery != IP_PMTUDISC_DO && discovery != IP_PMTUDISC_PROBE &&
           (to->version != ENDPOINT_IP6 || option_value(socket, IPPROTO_IPV6, IPV6_DONTFRAG) == 0);
}

/* --- Sending ---------------------------------------------------------------------------------- */

/* This machine says at once that nobody takes it, in ICMP's numbers. */
static void report_port_unreachable(const struct socket *socket, struct endpoint from,
                                    const struct endpoint *to, const void *data, size_t bytes)
{
    struct endpoint local;
    dgram_local(ip_of(socket)->dgram_socket, &local);
    from.port = local.port;
    if (socket->protocol != IPPROTO_UDP || routes_is_for_many(to) ||
        !dgram_has_no_receiver(ip_of(socket)->dgram_socket, &from, to))
        return;
    bool six = to->version == ENDPOINT_IP6;
    struct icmp_error icmp_error = {*to, *to, NETWORK_REFUSED, six ? 1 : 3, six ? 4 : 3};
    icmp_error.by.port = 0;
    dgram_note_icmp_error(socket->netns, &from, &icmp_error, data,
                          bytes < QUOTED_BYTES_MAX ? bytes : QUOTED_BYTES_MAX);
}

static int64_t send_one(const struct socket *socket, const void *data, size_t bytes,
                        const struct dispatch *how)
{
    if (!address_filter_admits(socket, &how->to))
        return -EPERM;
    int64_t error = error_of(dgram_send(ip_of(socket)->dgram_socket, data, bytes, how));
    network_deliver();
    if (error == 0 &&
        (how->link == LINK_LOOP || socket->netns != NETNS_FIRST || routes_is_on_bridge(&how->to)))
        report_port_unreachable(socket, how->source, &how->to, data, bytes);
    return error;
}

/* As datagrams of `segment` bytes; 0: as one. Once the first has left, others may be lost. */
static int64_t send_segments(const struct socket *socket, const uint8_t *data, size_t bytes,
                             size_t segment, const struct dispatch *how)
{
    if (segment == 0 || bytes <= segment)
        return send_one(socket, data, bytes, how);
    size_t count = (bytes + segment - 1) / segment;
    if (count > (routes_is_for_many(&how->to) ? UDP_GROUP_SEGMENTS_MAX : UDP_SEGMENTS_MAX))
        return -EINVAL;
    if (!network_has_room(&how->to, (unsigned)count))
        return -EAGAIN;
    int64_t error = send_one(socket, data, segment, how);
    for (size_t done = segment; error == 0 && done < bytes; done += segment)
        (void)send_one(socket, data + done, bytes - done < segment ? bytes - done : segment, how);
    return error;
}

/* Adds to the corked datagram, and sends it unless `more` follows. */
static int64_t send_corked(struct socket *socket, const void *data, size_t bytes, size_t segment,
                           bool more)
{
    struct udp_annex *annex = ip_of(socket)->annex;
    size_t all = annex->corked_bytes + bytes;
    if (all > MAILBOX_DATAGRAM_BYTES_MAX)
        return -EMSGSIZE;
    uint8_t *corked = realloc(annex->corked, all + 1);
    if (corked == NULL)
        return -ENOBUFS;
    annex->corked = corked;
    memcpy(corked + annex->corked_bytes, data, bytes);
    if (more) {
        annex->corked_bytes = (uint32_t)all;
        return 0;
    }
    int64_t error = send_segments(socket, corked, all, segment, &annex->corked_how);
    if (error != -EAGAIN)
        drop_corked(annex);
    return error;
}

void udp_uncork(struct socket *socket)
{
    struct udp_annex *annex = ip_of(socket)->annex;
    size_t segment = (size_t)option_value(socket, IPPROTO_UDP, UDP_SEGMENT);
    if (annex != NULL && annex->corked != NULL)
        (void)send_segments(socket, annex->corked, annex->corked_bytes, segment,
                            &annex->corked_how);
    drop_corked(annex);
}

static int64_t send_with_ancillary(struct socket *socket, const void *data, size_t bytes,
                                   const struct ancillary *ancillary)
{
    struct udp_annex *annex = ip_of(socket)->annex;
    bool more =
        (ancillary->flags & MSG_MORE) != 0 || option_value(socket, IPPROTO_UDP, UDP_CORK) != 0;
    size_t segment = ancillary->has_segment
                         ? ancillary->segment_bytes
                         : (size_t)option_value(socket, IPPROTO_UDP, UDP_SEGMENT);
    if (annex != NULL && annex->corked != NULL)
        return send_corked(socket, data, bytes, segment, more);
    if (socket->protocol != IPPROTO_UDP && !icmp_may_send(socket, data, bytes))
        return -EINVAL;
    struct dispatch how;
    unsigned mtu;
    int64_t error = prepare(socket, ancillary, &how, &mtu);
    if (error != 0)
        return error;
    size_t longest = segment != 0 && segment < bytes ? segment : bytes;
    if (packet_bytes(socket, &how.to, longest) > mtu &&
        (segment != 0 || !may_fragment(socket, &how.to)))
        return -EMSGSIZE;
    if (!more)
        return send_segments(socket, data, bytes, segment, &how);
    annex = udp_annex(socket);
    if (annex == NULL)
        return -ENOBUFS;
    annex->corked_how = how;
    return send_corked(socket, data, bytes, segment, true);
}

int64_t udp_socket_send(struct socket *socket, const void *data, size_t bytes,
                        struct ancillary *ancillary)
{
    if (outage_forbids_sending())
        return -EINTR;
    static const struct ancillary plain;
    const struct ancillary *reported = ancillary != NULL ? ancillary : &plain;
    if ((socket->shut & SEND_SHUTDOWN) != 0)
        return -EPIPE;
    int64_t error = error_of(dgram_take_failure(ip_of(socket)->dgram_socket));
    if (error == 0)
        error = bytes > MAILBOX_DATAGRAM_BYTES_MAX
                    ? -EMSGSIZE
                    : send_with_ancillary(socket, data, bytes, reported);
    if (error == -EMSGSIZE)
        return udp_refuse_length(socket, reported);
    return error != 0 ? error : (int64_t)bytes;
}
