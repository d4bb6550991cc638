#include "objects/linux/sockets/udp.h"

#include <asm-generic/errno.h>
#include <linux/fcntl.h>
#include <linux/poll.h>
#include <stdlib.h>
#include <string.h>

#include "objects/core/limits.h"
#include "objects/linux/files/file.h"
#include "objects/linux/sockets/cursor.h"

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
        mailbox_disconnect(ip->mailbox,
                           socket->type != SOCK_RAW && (!ip->is_bound || ip->bound.port == 0));
        const struct endpoint local = ip_as_bound(socket, ip->bound);
        mailbox_set_address(ip->mailbox, &local);
        return 0;
    }
    int64_t error = remote_of(socket, address, &remote);
    if (error == 0)
        error = udp_route_to(socket, &remote, &ip->bound, 0, &route);
    if (error == 0)
        error = ip_take_port(socket);
    if (error == 0 && !routes_is_for_many(&ip->bound))
        mailbox_set_address(ip->mailbox, &route.source);
    return error != 0 ? error : error_of(mailbox_connect(ip->mailbox, &remote));
}

static int udp_take_failure(struct socket *socket)
{
    return (int)-error_of(mailbox_take_failure(ip_of(socket)->mailbox));
}

/* --- Receiving -------------------------------------------------------------------------------- */

static void note_if(const struct socket *socket, int level, int option, struct letter *letter,
                    int type, const void *data, uint32_t bytes)
{
    if (option_value(socket, level, option) != 0)
        letter_add_note(letter, level, type, data, bytes);
}

/* What the program has asked to be told of each datagram. */
static void add_notes(const struct socket *socket, const struct datagram_facts *facts,
                      struct letter *letter)
{
    const int32_t service = facts->service, hops = facts->hops;
    bool is_for_many = routes_is_for_many(&facts->to);
    const uint32_t link =
        is_for_many && facts->link == LINK_LOOP ? LINK_LOOP : routes_link_of(&facts->to);
    uint32_t place[3] = {link}, place6[5] = {0, 0, 0, 0, link};
    struct address to;
    letter_add_stamp(socket, facts->wall_ns, letter);
    address_of_endpoint(&facts->to, AF_INET6, &to);
    memcpy(place6, to.data + 8, sizeof facts->to.address6);
    note_if(socket, IPPROTO_IPV6, IPV6_RECVPKTINFO, letter, IPV6_PKTINFO, place6, sizeof place6);
    if (facts->to.version == ENDPOINT_IP6) {
        note_if(socket, IPPROTO_IPV6, IPV6_RECVHOPLIMIT, letter, IPV6_HOPLIMIT, &hops, sizeof hops);
        note_if(socket, IPPROTO_IPV6, IPV6_2292HOPLIMIT, letter, IPV6_2292HOPLIMIT, &hops,
                sizeof hops);
        note_if(socket, IPPROTO_IPV6, IPV6_2292PKTINFO, letter, IPV6_2292PKTINFO, place6,
                sizeof place6);
        note_if(socket, IPPROTO_IPV6, IPV6_RECVTCLASS, letter, IPV6_TCLASS, &service,
                sizeof service);
        note_if(socket, IPPROTO_IPV6, IPV6_ORIGDSTADDR, letter, IPV6_ORIGDSTADDR, to.data,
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
    note_if(socket, IPPROTO_IP, IP_PKTINFO, letter, IP_PKTINFO, place, sizeof place);
    note_if(socket, IPPROTO_IP, IP_RECVTTL, letter, IP_TTL, &hops, sizeof hops);
    note_if(socket, IPPROTO_IP, IP_RECVTOS, letter, IP_TOS, &facts->service, 1);
    note_if(socket, IPPROTO_IP, IP_ORIGDSTADDR, letter, IP_ORIGDSTADDR, to.data, to.bytes);
}

int64_t udp_receive_error(struct socket *socket, struct cursor *cursor, struct letter *letter)
{
    struct complaint complaint;
    size_t bytes = cursor->bytes < UINT16_MAX ? cursor->bytes : UINT16_MAX, whole;
    void *room;
    int64_t error = cursor_room(cursor, bytes, &room);
    if (error == 0)
        error = error_of(
            mailbox_take_complaint(ip_of(socket)->mailbox, &complaint, room, bytes, &whole));
    if (error != 0)
        return error;
    letter->flags |= MSG_ERRQUEUE | (whole > bytes ? MSG_TRUNC : 0);
    bytes = whole < bytes ? whole : bytes;
    cursor_give(cursor, room, bytes);
    address_of_endpoint(&complaint.to, socket->family, &letter->address);

    bool is_own = complaint.why == NETWORK_TOO_LONG, six = socket->family == AF_INET6;
    struct route route;
    struct address by;
    struct { /* struct sock_extended_err, and who told */
        uint32_t error;
        uint8_t origin, type, code, padding;
        uint32_t packet_bytes_max, data;
        uint8_t by[28];
    } told = {.error = (uint32_t)-error_of(complaint.why),
              .origin = is_own                                 ? SO_EE_ORIGIN_LOCAL
                        : complaint.by.version == ENDPOINT_IP6 ? SO_EE_ORIGIN_ICMP6
                                                               : SO_EE_ORIGIN_ICMP,
              .type = complaint.type,
              .code = complaint.code};
    address_of_endpoint(&complaint.by, socket->family, &by);
    if (!is_own)
        memcpy(told.by, by.data, by.bytes);
    else if (routes_find(socket->netns, &complaint.to, &route))
        told.packet_bytes_max = route.packet_bytes_max;
    letter_add_note(letter, six ? IPPROTO_IPV6 : IPPROTO_IP, six ? IPV6_RECVERR : IP_RECVERR, &told,
                    (uint32_t)(sizeof told - sizeof told.by) + by.bytes);
    return (int64_t)bytes;
}

static int64_t udp_receive(struct socket *socket, void *buffer, size_t bytes, int flags,
                           struct letter *letter)
{
    struct mailbox *mailbox = ip_of(socket)->mailbox;
    struct endpoint from;
    struct datagram_facts facts;
    size_t whole;
    int failure = udp_take_failure(socket);
    if (failure != 0)
        return -failure;
    enum network_status status = mailbox_peek(mailbox, buffer, bytes, &whole, &from, &facts);
    if (status == NETWORK_WAIT) {
        bool waits = (flags & MSG_DONTWAIT) == 0 && (socket->file->flags & O_NONBLOCK) == 0;
        return (socket->shut & RCV_SHUTDOWN) != 0 && waits ? 0 : -EAGAIN;
    }
    if ((flags & MSG_PEEK) == 0)
        mailbox_drop(mailbox);
    if (option_value(socket, SOL_SOCKET, SO_TIMESTAMP) == 0) /* else it is told with the datagram */
        ip_of(socket)->last_ns = facts.wall_ns;
    if (letter != NULL) {
        address_of_endpoint(&from, socket->family, &letter->address);
        letter->flags |= whole > bytes ? MSG_TRUNC : 0;
        add_notes(socket, &facts, letter);
    }
    return (int64_t)whole;
}

/* --- The rest --------------------------------------------------------------------------------- */

static int64_t udp_shutdown(struct socket *socket, int directions)
{
    struct endpoint remote;
    bool connected = mailbox_remote(ip_of(socket)->mailbox, &remote);
    socket->shut |= (unsigned)directions;
    task_event(ip_of(socket)->mailbox); /* who reads there ends, connected or not */
    return connected ? 0 : -ENOTCONN;
}

static unsigned udp_ready(const struct socket *socket)
{
    return events_of(mailbox_ready(ip_of(socket)->mailbox)) | POLLWRBAND |
           ((socket->shut & RCV_SHUTDOWN) != 0 ? POLLIN | POLLRDNORM | POLLRDHUP : 0) |
           (socket->shut == (RCV_SHUTDOWN | SEND_SHUTDOWN) ? POLLHUP : 0);
}

static size_t udp_unread(const struct socket *socket)
{
    size_t whole = 0;
    char none;
    struct endpoint from;
    struct datagram_facts facts;
    enum network_status status =
        mailbox_peek(ip_of(socket)->mailbox, &none, 0, &whole, &from, &facts);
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

static unsigned mailbox_flags_of(const struct socket *socket)
{
    return (option_value(socket, SOL_SOCKET, SO_BROADCAST) != 0 ? MAILBOX_BROADCASTS : 0) |
           (option_value(socket, IPPROTO_IP, IP_MULTICAST_ALL) == 0 ? MAILBOX_OWN_GROUPS4 : 0) |
           (option_value(socket, IPPROTO_IPV6, IPV6_MULTICAST_ALL) == 0 ? MAILBOX_OWN_GROUPS6 : 0);
}

static int64_t udp_set(struct socket *socket, int level, int option, int value)
{
    mailbox_set_flags(ip_of(socket)->mailbox, mailbox_flags_of(socket));
    if (level == SOL_SOCKET && option == SO_BINDTOIFINDEX)
        mailbox_set_link(ip_of(socket)->mailbox, (unsigned)value);
    if (level == IPPROTO_UDP && option == UDP_CORK && value == 0)
        udp_uncork(socket);
    if (level == SOL_SOCKET && (option == SO_REUSEPORT || option == SO_REUSEADDR))
        mailbox_share_port(ip_of(socket)->mailbox, option_value(socket, level, SO_REUSEADDR) != 0,
                           option_value(socket, level, SO_REUSEPORT) != 0);
    if (option == (level == IPPROTO_IP ? IP_RECVERR : IPV6_RECVERR))
        mailbox_listen(
            ip_of(socket)->mailbox,
            MAILBOX_HEARS_PEER |
                (option_value(socket, IPPROTO_IP, IP_RECVERR) != 0 ? MAILBOX_KEEPS_IP4 : 0) |
                (option_value(socket, IPPROTO_IPV6, IPV6_RECVERR) != 0 ? MAILBOX_KEEPS_IP6 : 0));
    if (level == SOL_SOCKET && option == SO_RCVBUF)
        mailbox_set_room(ip_of(socket)->mailbox, (size_t)value);
    return 0;
}

static void udp_close(struct socket *socket)
{
    struct udp_annex *annex = ip_of(socket)->annex;
    if (annex != NULL)
        free(annex->corked);
    free(annex);
    mailbox_close(ip_of(socket)->mailbox);
    socket_end(socket);
    free(socket);
}

const struct socket_kind udp_kind = {.bind = ip_bind,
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
