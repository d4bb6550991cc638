#include "objects/linux/sockets/udp.h"

#include <asm-generic/errno.h>
#include <linux/fcntl.h>
#include <linux/poll.h>
#include <stdlib.h>
#include <string.h>

#include "objects/core/limits.h"
#include "objects/linux/files/file.h"
#include "objects/linux/sockets/cursor.h"
#include "objects/linux/sockets/interfaces.h"

enum { SO_EE_ORIGIN_LOCAL = 1, SO_EE_ORIGIN_ICMP = 2, SO_EE_ORIGIN_ICMP6 = 3 };

struct udp_annex *udp_annex(struct socket *socket)
{
    struct ip_socket *ip = ip_of(socket);
    if (ip->annex == NULL)
        ip->annex = calloc(1, sizeof *ip->annex);
    return ip->annex;
}

static int64_t udp_connect(struct socket *socket, const struct address *address)
{
    struct ip_socket *ip = ip_of(socket);
    struct endpoint remote;
    struct route route;
    if (address->bytes >= sizeof address->family && address->family == AF_UNSPEC) {
        dgram_disconnect(ip->dgram_socket,
                         socket->type != SOCK_RAW && (!ip->is_bound || ip->bound.port == 0));
        const struct endpoint local = ip_as_bound(socket, ip->bound);
        dgram_set_address(ip->dgram_socket, &local);
        return 0;
    }
    int64_t error = remote_of(socket, address, &remote);
    if (error == 0)
        error = udp_route_to(socket, &remote, &ip->bound, 0, &route);
    if (error == 0)
        error = ip_take_port(socket);
    if (error == 0 && !routes_is_for_many(&ip->bound))
        dgram_set_address(ip->dgram_socket, &route.source);
    return error != 0 ? error : error_of(dgram_connect(ip->dgram_socket, &remote));
}

static int udp_take_failure(struct socket *socket)
{
    return (int)-error_of(dgram_take_failure(ip_of(socket)->dgram_socket));
}

/* --- Receiving -------------------------------------------------------------------------------- */

static void note_if(const struct socket *socket, int level, int option, struct ancillary *ancillary,
                    int type, const void *data, uint32_t bytes)
{
    if (option_value(socket, level, option) != 0)
        ancillary_add_cmsg(ancillary, level, type, data, bytes);
}

/* Add the control messages that the socket's options request. */
static void add_notes(const struct socket *socket, const struct datagram_info *facts,
                      struct ancillary *ancillary)
{
    const int32_t service = facts->service, hops = facts->hops;
    bool is_for_many = routes_is_for_many(&facts->to);
    const uint32_t link = is_for_many && interface_exists(NETNS_FIRST, facts->link)
                              ? facts->link
                              : routes_link_of(&facts->to);
    uint32_t place[3] = {link}, place6[5] = {0, 0, 0, 0, link};
    struct address to;
    ancillary_add_timestamp(socket, facts->wall_ns, ancillary);
    address_of_endpoint(&facts->to, AF_INET6, &to);
    memcpy(place6, to.data + 8, sizeof facts->to.address6);
    note_if(socket, IPPROTO_IPV6, IPV6_RECVPKTINFO, ancillary, IPV6_PKTINFO, place6, sizeof place6);
    if (facts->to.version == ENDPOINT_IP6) {
        note_if(socket, IPPROTO_IPV6, IPV6_RECVHOPLIMIT, ancillary, IPV6_HOPLIMIT, &hops,
                sizeof hops);
        note_if(socket, IPPROTO_IPV6, IPV6_2292HOPLIMIT, ancillary, IPV6_2292HOPLIMIT, &hops,
                sizeof hops);
        note_if(socket, IPPROTO_IPV6, IPV6_2292PKTINFO, ancillary, IPV6_2292PKTINFO, place6,
                sizeof place6);
        note_if(socket, IPPROTO_IPV6, IPV6_RECVTCLASS, ancillary, IPV6_TCLASS, &service,
                sizeof service);
        note_if(socket, IPPROTO_IPV6, IPV6_ORIGDSTADDR, ancillary, IPV6_ORIGDSTADDR, to.data,
                to.bytes);
        return;
    }
    place[1] = place[2] = place6[3];
    if (is_for_many) { /* the address to answer from */
        struct own_address own[ROUTES_ADDRESSES_MAX];
        (void)routes_addresses(NETNS_FIRST, own);
        memcpy(&place[1], own[link - LINK_LOOP].address.address, sizeof place[1]);
    }
    address_of_endpoint(&facts->to, AF_INET, &to);
    note_if(socket, IPPROTO_IP, IP_PKTINFO, ancillary, IP_PKTINFO, place, sizeof place);
    note_if(socket, IPPROTO_IP, IP_RECVTTL, ancillary, IP_TTL, &hops, sizeof hops);
    note_if(socket, IPPROTO_IP, IP_RECVTOS, ancillary, IP_TOS, &facts->service, 1);
    note_if(socket, IPPROTO_IP, IP_ORIGDSTADDR, ancillary, IP_ORIGDSTADDR, to.data, to.bytes);
}

int64_t udp_receive_error(struct socket *socket, struct cursor *cursor, struct ancillary *ancillary)
{
    struct icmp_error icmp_error;
    size_t bytes = cursor->bytes < UINT16_MAX ? cursor->bytes : UINT16_MAX, whole;
    void *room;
    int64_t error = cursor_room(cursor, bytes, &room);
    if (error == 0)
        error = error_of(
            dgram_take_icmp_error(ip_of(socket)->dgram_socket, &icmp_error, room, bytes, &whole));
    if (error != 0)
        return error;
    ancillary->flags |= MSG_ERRQUEUE | (whole > bytes ? MSG_TRUNC : 0);
    bytes = whole < bytes ? whole : bytes;
    cursor_give(cursor, room, bytes);
    address_of_endpoint(&icmp_error.to, socket->family, &ancillary->address);

    bool is_own = icmp_error.why == NETWORK_TOO_LONG, six = socket->family == AF_INET6;
    struct route route;
    struct address by;
    struct { /* struct sock_extended_err, and the offender */
        uint32_t error;
        uint8_t origin, type, code, padding;
        uint32_t packet_bytes_max, data;
        uint8_t by[28];
    } reported = {.error = (uint32_t)-error_of(icmp_error.why),
                  .origin = is_own                                  ? SO_EE_ORIGIN_LOCAL
                            : icmp_error.by.version == ENDPOINT_IP6 ? SO_EE_ORIGIN_ICMP6
                                                                    : SO_EE_ORIGIN_ICMP,
                  .type = icmp_error.type,
                  .code = icmp_error.code};
    address_of_endpoint(&icmp_error.by, socket->family, &by);
    if (!is_own)
        memcpy(reported.by, by.data, by.bytes);
    else if (routes_find(socket->netns, &icmp_error.to, &route))
        reported.packet_bytes_max = route.packet_bytes_max;
    ancillary_add_cmsg(ancillary, six ? IPPROTO_IPV6 : IPPROTO_IP, six ? IPV6_RECVERR : IP_RECVERR,
                       &reported, (uint32_t)(sizeof reported - sizeof reported.by) + by.bytes);
    return (int64_t)bytes;
}

static int64_t udp_receive(struct socket *socket, void *buffer, size_t bytes, int flags,
                           struct ancillary *ancillary)
{
    struct dgram_socket *dgram = ip_of(socket)->dgram_socket;
    struct endpoint from;
    struct datagram_info facts;
    size_t whole;
    int failure = udp_take_failure(socket);
    if (failure != 0)
        return -failure;
    enum network_status status = dgram_peek(dgram, buffer, bytes, &whole, &from, &facts);
    if (status == NETWORK_WAIT) {
        bool waits = (flags & MSG_DONTWAIT) == 0 && (socket->file->flags & O_NONBLOCK) == 0;
        return (socket->shut & RCV_SHUTDOWN) != 0 && waits ? 0 : -EAGAIN;
    }
    if ((flags & MSG_PEEK) == 0)
        dgram_drop(dgram);
    if (option_value(socket, SOL_SOCKET, SO_TIMESTAMP) == 0) /* else a control message has it */
        ip_of(socket)->last_ns = facts.wall_ns;
    if (ancillary != NULL) {
        address_of_endpoint(&from, socket->family, &ancillary->address);
        ancillary->flags |= whole > bytes ? MSG_TRUNC : 0;
        add_notes(socket, &facts, ancillary);
    }
    return (int64_t)whole;
}

/* --- The rest --------------------------------------------------------------------------------- */

static int64_t udp_shutdown(struct socket *socket, int directions)
{
    struct endpoint remote;
    bool connected = dgram_remote(ip_of(socket)->dgram_socket, &remote);
    socket->shut |= (unsigned)directions;
    task_event(ip_of(socket)->dgram_socket); /* who reads there ends, connected or not */
    return connected ? 0 : -ENOTCONN;
}

static unsigned udp_ready(const struct socket *socket)
{
    return events_of(dgram_ready(ip_of(socket)->dgram_socket)) | POLLWRBAND |
           ((socket->shut & RCV_SHUTDOWN) != 0 ? POLLIN | POLLRDNORM | POLLRDHUP : 0) |
           (socket->shut == (RCV_SHUTDOWN | SEND_SHUTDOWN) ? POLLHUP : 0);
}

static size_t udp_unread(const struct socket *socket)
{
    size_t whole = 0;
    char none;
    struct endpoint from;
    struct datagram_info facts;
    enum network_status status =
        dgram_peek(ip_of(socket)->dgram_socket, &none, 0, &whole, &from, &facts);
    return status == NETWORK_OK ? whole : 0;
}

uint64_t udp_last_ns(const struct socket *socket)
{
    return ip_of(socket)->last_ns;
}

static size_t udp_message_max(const struct socket *socket)
{
    (void)socket;
    return MAILBOX_DATAGRAM_BYTES_MAX;
}

static unsigned dgram_flags_of(const struct socket *socket)
{
    return (option_value(socket, SOL_SOCKET, SO_BROADCAST) != 0 ? DGRAM_BROADCASTS : 0) |
           (option_value(socket, IPPROTO_IP, IP_MULTICAST_ALL) == 0 ? DGRAM_OWN_GROUPS4 : 0) |
           (option_value(socket, IPPROTO_IPV6, IPV6_MULTICAST_ALL) == 0 ? DGRAM_OWN_GROUPS6 : 0);
}

static int64_t udp_set(struct socket *socket, int level, int option, int value)
{
    dgram_set_flags(ip_of(socket)->dgram_socket, dgram_flags_of(socket));
    if (level == SOL_SOCKET && option == SO_BINDTOIFINDEX)
        dgram_set_link(ip_of(socket)->dgram_socket, (unsigned)value);
    if (level == IPPROTO_UDP && option == UDP_CORK && value == 0)
        udp_uncork(socket);
    if (level == SOL_SOCKET && (option == SO_REUSEPORT || option == SO_REUSEADDR))
        dgram_share_port(ip_of(socket)->dgram_socket,
                         option_value(socket, level, SO_REUSEADDR) != 0,
                         option_value(socket, level, SO_REUSEPORT) != 0);
    if (option == (level == IPPROTO_IP ? IP_RECVERR : IPV6_RECVERR))
        dgram_set_error_flags(
            ip_of(socket)->dgram_socket,
            DGRAM_REPORTS_REFUSAL |
                (option_value(socket, IPPROTO_IP, IP_RECVERR) != 0 ? DGRAM_KEEPS_IP4 : 0) |
                (option_value(socket, IPPROTO_IPV6, IPV6_RECVERR) != 0 ? DGRAM_KEEPS_IP6 : 0));
    if (level == SOL_SOCKET && option == SO_RCVBUF)
        dgram_set_rcvbuf(ip_of(socket)->dgram_socket, (size_t)value);
    return 0;
}

static void udp_close(struct socket *socket)
{
    struct udp_annex *annex = ip_of(socket)->annex;
    if (annex != NULL)
        free(annex->corked);
    free(annex);
    dgram_close(ip_of(socket)->dgram_socket);
    socket_end(socket);
    free(socket);
}

const struct socket_operations udp_kind = {.bind = ip_bind,
                                           .connect = udp_connect,
                                           .send = udp_socket_send,
                                           .receive = udp_receive,
                                           .shutdown = udp_shutdown,
                                           .name = ip_name,
                                           .ready = udp_ready,
                                           .unread = udp_unread,
                                           .message_max = udp_message_max,
                                           .set = udp_set,
                                           .take_failure = udp_take_failure,
                                           .close = udp_close,
                                           .opened = ip_opened};
