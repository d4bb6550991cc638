/* TCP sockets (tcp(7)). */
#include <asm-generic/errno.h>
#include <linux/poll.h>
#include <stdlib.h>

#include "objects/linux/entry/hooks.h"
#include "objects/linux/events/fasync.h"
#include "objects/linux/files/file.h"
#include "objects/linux/process/outage.h"
#include "objects/linux/process/shortage.h"
#include "objects/linux/process/task.h"
#include "objects/linux/sockets/address_filter.h"
#include "objects/linux/sockets/defaults.h"
#include "objects/linux/sockets/filter.h"
#include "objects/linux/sockets/ip.h"
#include "objects/linux/sockets/net_namespace.h"
#include "objects/network/network.h"
#include "objects/network/stream.h"

/* Those that change what a stream does. */
static const struct {
    int level, option;
    enum stream_option known;
    bool inherited; /* by what is accepted, beyond what its stream has from the listener's */
} known[] = {{SOL_SOCKET, SO_REUSEADDR, STREAM_REUSE_ADDRESS, false},
             {SOL_SOCKET, SO_KEEPALIVE, STREAM_KEEP_ALIVE, true},
             {SOL_SOCKET, SO_LINGER, STREAM_RESET_AT_CLOSE, false},
             {SOL_SOCKET, SO_REUSEPORT, STREAM_SHARE_PORT, false},
             {SOL_SOCKET, SO_BINDTOIFINDEX, STREAM_LINK, false},
             {IPPROTO_TCP, TCP_MAXSEG, STREAM_SEGMENT_BYTES, false},
             {IPPROTO_TCP, TCP_USER_TIMEOUT, STREAM_USER_TIMEOUT_MS, true},
             {IPPROTO_TCP, TCP_NODELAY, STREAM_NO_DELAY, true},
             {IPPROTO_TCP, TCP_CORK, STREAM_CORK, true},
             {IPPROTO_TCP, TCP_KEEPIDLE, STREAM_KEEP_IDLE_S, true},
             {IPPROTO_TCP, TCP_KEEPINTVL, STREAM_KEEP_INTERVAL_S, true},
             {IPPROTO_TCP, TCP_KEEPCNT, STREAM_KEEP_COUNT, true},
             {IPPROTO_TCP, TCP_NOTSENT_LOWAT, STREAM_UNSENT_BYTES, true},
             {IPPROTO_TCP, TCP_WINDOW_CLAMP, STREAM_WINDOW_BYTES, true},
             {IPPROTO_TCP, TCP_LINGER2, STREAM_END_WAIT_S, true},
             {IPPROTO_TCP, TCP_CONGESTION, STREAM_CUBIC, false},
             {IPPROTO_TCP, TCP_DEFER_ACCEPT, STREAM_DEFER_S, false},
             {IPPROTO_TCP, TCP_QUICKACK, STREAM_QUICK_ACK, false}};

static enum network_status set_known(struct stream *stream, enum stream_option option, int value)
{
    bool is_default = option == STREAM_END_WAIT_S && value == (int)tunable_get(TUNABLE_FIN_TIMEOUT);
    return stream_set_option(stream, option, is_default ? 0 : (unsigned)value);
}

/* The option is twice what was asked for. */
static void set_room(struct stream *stream, int buffer_bytes)
{
    unsigned asked = buffer_bytes > SEND_BUFFER_BYTES ? (unsigned)buffer_bytes / 2 : 0;
    unsigned whole = asked < SEND_MORE_BYTES_SURE ? asked : SEND_MORE_BYTES_SURE;
    (void)stream_set_option(stream, STREAM_MORE_ROOM, whole + asked / SEND_MORE_PARTS);
}

/* Which options count depends on the connection's version of IP. */
static void set_head(const struct socket *socket, struct stream *stream, const struct endpoint *end)
{
    bool six = end->version != ENDPOINT_IP4;
    int level = six ? IPPROTO_IPV6 : IPPROTO_IP;
    (void)stream_set_option(stream, STREAM_SERVICE,
                            (unsigned)option_value(socket, level, six ? IPV6_TCLASS : IP_TOS));
    (void)stream_set_option(
        stream, STREAM_HOPS,
        (unsigned)option_value(socket, level, six ? IPV6_UNICAST_HOPS : IP_TTL));
}

/* Give a new stream the socket's options: `all`, or those that an accepted one inherits. */
static void apply_options(const struct socket *socket, struct stream *stream, bool all)
{
    for (unsigned i = 0; i < sizeof known / sizeof *known; i++) {
        int value =
            all || known[i].inherited ? option_value(socket, known[i].level, known[i].option) : 0;
        if (value != 0)
            (void)set_known(stream, known[i].known, value);
    }
    (void)stream_set_option(stream, STREAM_CUBIC, socket->congestion == CONGESTION_CUBIC);
    set_room(stream, option_value(socket, SOL_SOCKET, SO_SNDBUF));
    (void)stream_set_option(stream, STREAM_RESET_AT_CLOSE,
                            socket->linger[0] != 0 && socket->linger[1] == 0);
}

static bool is_ordinary(const struct socket *socket)
{
    return ip_is_ordinary(socket_is_exempt(socket), socket->netns);
}

static void limit_connect(struct socket *socket)
{
    stream_limit_connect(ip_of(socket)->stream,
                         (unsigned)option_value(socket, IPPROTO_TCP, TCP_SYNCNT),
                         (unsigned)option_value(socket, IPPROTO_TCP, TCP_USER_TIMEOUT));
}

/* The connection is reset, and the socket begins again with its options and its bound address. */
static int64_t disconnect(struct socket *socket)
{
    struct ip_socket *ip = ip_of(socket);
    enum stream_phase phase = stream_phase(ip->stream);
    struct stream *stream = ip_admits_connection(is_ordinary(socket), true) ? stream_new() : NULL;
    if (stream == NULL)
        return -ENOBUFS;
    (void)stream_set_option(ip->stream, STREAM_RESET_AT_CLOSE, 1);
    stream_close(ip->stream);
    network_deliver();
    ip->stream = stream;
    stream_set_netns(stream, socket->netns);
    stream_set_owner(stream, socket);
    ip->connecting = ip->was_refused = socket->listens = false;
    socket->shut = 0;
    ip_opened(socket, socket->file);
    (void)stream_set_option(stream, STREAM_AS_LINUX, 1);
    (void)stream_set_option(stream, STREAM_ORDINARY, is_ordinary(socket));
    if (socket->filter != NULL || address_filter_applies(socket))
        (void)filter_begin(socket);
    apply_options(socket, stream, true);
    if (phase != STREAM_CLOSED && phase != STREAM_LISTENS)
        stream_set_failure(stream, NETWORK_RESET);
    const struct endpoint local = ip_as_bound(socket, ip->bound);
    ip->is_bound = local.port != 0 && !ip_is_another_users(socket, &local) &&
                   stream_bind(stream, &local) == NETWORK_OK;
    if (!ip->is_bound)
        ip->bound.port = 0;
    return 0;
}

/* A failed connect has taken the stream's port and options with it. */
static int64_t reopen_if_failed(struct socket *socket)
{
    const struct ip_socket *ip = ip_of(socket);
    return stream_has_failed(ip->stream) && !ip->connecting ? disconnect(socket) : 0;
}

static int64_t tcp_bind_socket(struct socket *socket, const struct address *address)
{
    int64_t error = reopen_if_failed(socket);
    return error != 0 ? error : ip_bind(socket, address);
}

static int64_t tcp_listen(struct socket *socket, int backlog)
{
    unsigned waiting = defaults_limit_backlog(backlog);
    int64_t error = reopen_if_failed(socket);
    if (error == 0)
        error = ip_take_port(socket);
    if (error != 0)
        return error;
    struct stream *stream = ip_of(socket)->stream;
    struct endpoint local;
    stream_local(stream, &local);
    local = ip_as_bound(socket, local);
    if (!socket->listens && ip_is_another_users(socket, &local))
        return -EADDRINUSE;
    if (!socket->listens && !ip_admits_listener(shortage_user()))
        return -ENOBUFS;
    (void)stream_set_option(stream, STREAM_LINK, ip_device(socket)); /* for its address */
    enum network_status status = stream_listen(stream, waiting);
    if (status == NETWORK_OK)
        stream_limit_backlog(stream, waiting + 1);
    return error_of(status);
}

static int64_t tcp_connect(struct socket *socket, const struct address *address)
{
    struct ip_socket *ip = ip_of(socket);
    struct endpoint remote;
    if (address->bytes >= sizeof address->family && address->family == AF_UNSPEC)
        return disconnect(socket);
    int64_t error = remote_of(socket, address, &remote);
    if (error != 0)
        return error;
    if (socket->listens)
        return -EISCONN;
    if (syscall_hooks.is_admin_port(remote.port) &&
        netns_of_target(socket->netns, &remote) == NETNS_FIRST &&
        (socket->netns != NETNS_FIRST ||
         !credentials_capable(credentials_current(), CAP_SYS_ADMIN)))
        return -EACCES;
    if (!address_filter_admits(socket, &remote))
        return -EPERM;
    enum network_status status;
    if (ip->connecting) {
        status = stream_connected(ip->stream);
        ip->connecting = status == NETWORK_WAIT;
        return status == NETWORK_WAIT            ? -EALREADY
               : status == NETWORK_NOT_CONNECTED ? -ECONNABORTED
                                                 : error_of(status);
    }
    struct route route;
    error = ip_route_to(socket, &remote, NULL, &route);
    if (error != 0 || endpoint_is_group(&remote) || routes_is_broadcast(&remote))
        return stream_phase(ip->stream) != STREAM_CLOSED ? -EISCONN
               : error != 0                              ? error
                                                         : -ENETUNREACH;
    error = reopen_if_failed(socket);
    if (error != 0)
        return error;
    if (stream_phase(ip->stream) == STREAM_CLOSED &&
        !ip_admits_connection(is_ordinary(socket), false))
        return -ENOBUFS;
    set_head(socket, ip->stream, &remote);
    status = stream_connect_from(ip->stream, &remote, &route.source);
    if (status == NETWORK_IN_USE) /* there is one between these two ends */
        return -EADDRNOTAVAIL;
    limit_connect(socket);
    network_deliver();
    ip->connecting = status == NETWORK_OK;
    ip->was_refused = ip->connecting;
    return status == NETWORK_OK ? -EINPROGRESS : error_of(status);
}

static int64_t tcp_connected(struct socket *socket)
{
    struct ip_socket *ip = ip_of(socket);
    enum network_status status = stream_connected(ip->stream);
    if (status != NETWORK_WAIT)
        ip->connecting = false;
    return error_of(status);
}

static int64_t tcp_accept(struct socket *socket, struct socket **accepted)
{
    struct stream *stream;
    if (!sockets_admit())
        return -ENFILE;
    enum network_status status = stream_accept(ip_of(socket)->stream, &stream);
    if (status != NETWORK_OK)
        return error_of(status);
    struct endpoint local;
    stream_local(stream, &local);
    set_head(socket, stream, &local);
    apply_options(socket, stream, false);
    (void)stream_set_option(stream, STREAM_ORDINARY,
                            !shortage_is_exempt() || socket->netns != NETNS_FIRST);
    *accepted = ip_socket_of_stream(stream, socket->family);
    if (*accepted == NULL)
        return -ENOMEM;
    socket_set_netns(*accepted, socket->netns);
    filter_inherit(*accepted, socket);
    address_filter_join(*accepted, socket);
    ip_of(*accepted)->reports_inq = ip_of(socket)->reports_inq;
    return 0;
}

static uint64_t tcp_due_ns(const struct socket *socket)
{
    return stream_due_ns(ip_of(socket)->stream);
}

static int64_t tcp_send(struct socket *socket, const void *data, size_t bytes,
                        struct ancillary *ancillary)
{
    struct stream *stream = ip_of(socket)->stream;
    size_t taken;
    int flags = ancillary != NULL ? ancillary->flags : 0;
    struct endpoint remote;
    if (address_filter_applies(socket) && ip_remote(socket, &remote) &&
        !address_filter_admits(socket, &remote))
        return -EPERM;
    const struct process *process = process_current();
    if (process != NULL && process->outage_limit_ms != 0) {
        if (outage_forbids_sending())
            return -EINTR;
        stream_limit_outage(stream, process->outage_limit_ms);
    }
    enum network_status status =
        (flags & MSG_OOB) != 0 && bytes > 0 ? stream_write_urgent(stream, data, &taken)
        : (flags & MSG_MORE) != 0           ? stream_write_part(stream, data, bytes, &taken)
                                            : stream_write(stream, data, bytes, &taken);
    network_deliver();
    return status == NETWORK_OK              ? (int64_t)taken
           : status == NETWORK_NOT_CONNECTED ? -EPIPE
                                             : error_of(status);
}

/* What is taken is of no interest. */
static int64_t throw_away(struct stream *stream, size_t bytes)
{
    char lost[512];
    size_t done = 0, got;
    while (done < bytes && stream_unread(stream) > 0 &&
           stream_read(stream, lost, bytes - done < sizeof lost ? bytes - done : sizeof lost,
                       &got) == NETWORK_OK)
        done += got;
    return (int64_t)done;
}

bool stream_report_urgent(const void *owner)
{
    const struct socket *socket = owner;
    if (socket->file != NULL)
        listener_report_urgent(socket->file);
    return !socket_reads_urgent_inline(socket);
}

/* SIZE_MAX: there is no urgent mark. */
static size_t bytes_to_mark(const struct socket *socket)
{
    size_t distance;
    return stream_urgency(ip_of(socket)->stream, &distance) == URGENT_NONE ? SIZE_MAX : distance;
}

static bool tcp_is_at_mark(const struct socket *socket)
{
    return bytes_to_mark(socket) == 0;
}

/* 1 if the next byte is an urgent one that reading passes over, else 0. */
static size_t hidden_bytes(const struct socket *socket)
{
    return tcp_is_at_mark(socket) && stream_unread(ip_of(socket)->stream) > 0 &&
           !socket_reads_urgent_inline(socket);
}

static bool has_ended(const struct socket *socket)
{
    return (socket->shut & RCV_SHUTDOWN) != 0 ||
           (stream_ready(ip_of(socket)->stream) & NETWORK_ENDED) != 0;
}

size_t tcp_readable_bytes(const struct socket *socket)
{
    size_t unread = stream_unread(ip_of(socket)->stream), distance = bytes_to_mark(socket);
    return distance < unread && !socket_reads_urgent_inline(socket) ? distance : unread;
}

bool tcp_peek_waits(const struct socket *socket, size_t bytes)
{
    const struct stream *stream = ip_of(socket)->stream;
    return stream_unread(stream) > 0 && stream_unread(stream) < bytes && !has_ended(socket) &&
           !stream_is_full(stream) && bytes_to_mark(socket) == SIZE_MAX;
}

static int64_t tcp_receive_urgent(struct socket *socket, uint8_t *byte, bool peeks)
{
    struct stream *stream = ip_of(socket)->stream;
    size_t distance;
    enum stream_urgency urgency = stream_urgency(stream, &distance);
    if (urgency == URGENT_ANNOUNCED)
        return has_ended(socket) ? 0 : -EAGAIN;
    if (urgency != URGENT_ARRIVED)
        return socket->listens ? -ENOTCONN : -EINVAL;
    if (!peeks)
        stream_take_urgent(stream);
    return (int64_t)stream_peek(stream, byte, 1, distance);
}

static int64_t tcp_receive(struct socket *socket, void *buffer, size_t bytes, int flags,
                           struct ancillary *ancillary)
{
    struct stream *stream = ip_of(socket)->stream;
    const size_t distance = bytes_to_mark(socket), hidden = hidden_bytes(socket);
    const bool leaves = (flags & MSG_PEEK) != 0 || bytes == 0;
    size_t got = stream_unread(stream) - hidden;
    if (distance > 0 && distance < bytes)
        bytes = distance;
    if (leaves && got > 0 && (bytes == 0 || (flags & MSG_TRUNC) != 0))
        return (int64_t)(got < bytes ? got : bytes);
    if (leaves && got > 0)
        return (int64_t)stream_peek(stream, buffer, bytes, hidden);
    if (leaves && hidden > 0)
        return has_ended(socket) ? 0 : -EAGAIN;
    if (hidden > 0)
        (void)throw_away(stream, hidden);
    if (got > 0 && (flags & MSG_TRUNC) != 0)
        return throw_away(stream, bytes);
    enum network_status status = stream_read(stream, buffer, bytes, &got);
    if ((status == NETWORK_WAIT && (socket->shut & RCV_SHUTDOWN) != 0) ||
        (status == NETWORK_NOT_CONNECTED && ip_of(socket)->was_refused))
        return 0;
    if (status == NETWORK_OK && ancillary != NULL && ip_of(socket)->reports_inq) {
        const bool has_fin = (stream_ready(stream) & NETWORK_ENDED) != 0; /* it counts as a byte */
        const int32_t left = (int32_t)stream_unread(stream) + has_fin;
        ancillary_add_cmsg(ancillary, IPPROTO_TCP, TCP_INQ, &left, sizeof left);
    }
    return status == NETWORK_OK ? (int64_t)got : error_of(status);
}

/* What has come may still be read when reading was ended. */
static int64_t tcp_shutdown(struct socket *socket, int directions)
{
    struct ip_socket *ip = ip_of(socket);
    if (socket->listens) {
        enum network_status status = NETWORK_OK;
        if ((directions & RCV_SHUTDOWN) != 0) {
            status = ip_admits_connection(is_ordinary(socket), true) ? stream_unlisten(ip->stream)
                                                                     : NETWORK_FULL;
            socket->listens = status != NETWORK_OK;
        }
        return error_of(status);
    }
    bool connects = stream_phase(ip->stream) == STREAM_SYN_SENT;
    enum network_status status =
        stream_shutdown(ip->stream, false, connects || (directions & SEND_SHUTDOWN) != 0);
    network_deliver();
    if (status == NETWORK_OK && !connects)
        socket->shut |= (unsigned)directions;
    ip->connecting = ip->connecting && !connects;
    task_event(ip->stream);
    return error_of(status);
}

static unsigned tcp_ready(const struct socket *socket)
{
    const struct stream *stream = ip_of(socket)->stream;
    unsigned ready = stream_ready(stream);
    if (socket->has_low_water && !socket->listens && (ready & NETWORK_ENDED) == 0 &&
        stream_unread(stream) < (size_t)option_value(socket, SOL_SOCKET, SO_RCVLOWAT) &&
        !stream_is_full(stream))
        ready &= ~(unsigned)NETWORK_READABLE;
    if (hidden_bytes(socket) > 0 && stream_unread(stream) == 1 && (ready & NETWORK_ENDED) == 0)
        ready &= ~(unsigned)NETWORK_READABLE;
    size_t distance;
    return events_of(ready) | (stream_urgency(stream, &distance) == URGENT_ARRIVED ? POLLPRI : 0) |
           ((socket->shut & RCV_SHUTDOWN) != 0 ? POLLIN | POLLRDNORM | POLLRDHUP : 0) |
           (socket->shut == (RCV_SHUTDOWN | SEND_SHUTDOWN) ? POLLHUP : 0);
}

static uint8_t tcp_phase(const struct socket *socket)
{
    static const uint8_t phases[] = {
        [STREAM_CLOSED] = TCP_CLOSE,       [STREAM_LISTENS] = TCP_LISTEN,
        [STREAM_SYN_SENT] = TCP_SYN_SENT,  [STREAM_ESTABLISHED] = TCP_ESTABLISHED,
        [STREAM_FIN_WAIT] = TCP_FIN_WAIT2, [STREAM_CLOSE_WAIT] = TCP_CLOSE_WAIT,
        [STREAM_CLOSING] = TCP_LAST_ACK};
    return phases[stream_phase(ip_of(socket)->stream)];
}

static size_t tcp_unread(const struct socket *socket)
{
    return stream_unread(ip_of(socket)->stream);
}

static int64_t tcp_set(struct socket *socket, int level, int option, int value)
{
    struct endpoint remote;
    if ((level == IPPROTO_IP || level == IPPROTO_IPV6) && ip_remote(socket, &remote))
        set_head(socket, ip_of(socket)->stream, &remote);
    if (level == SOL_SOCKET && option == SO_RCVLOWAT)
        task_event(ip_of(socket)->stream);
    if (level == SOL_SOCKET && option == SO_SNDBUF)
        set_room(ip_of(socket)->stream, value);
    if (level == IPPROTO_TCP && option == TCP_INQ)
        ip_of(socket)->reports_inq = value != 0;
    if (level == IPPROTO_TCP && (option == TCP_SYNCNT || option == TCP_USER_TIMEOUT))
        limit_connect(socket);
    for (unsigned i = 0; i < sizeof known / sizeof *known; i++) {
        if (known[i].level == level && known[i].option == option &&
            set_known(ip_of(socket)->stream, known[i].known, value) == NETWORK_FULL)
            return -ENOBUFS;
    }
    if (level == IPPROTO_TCP &&
        (option == TCP_NODELAY || option == TCP_CORK || option == TCP_QUICKACK))
        network_deliver(); /* only these send */
    return 0;
}

static int tcp_take_failure(struct socket *socket)
{
    return (int)-error_of(stream_take_failure(ip_of(socket)->stream));
}

/* Who has not read all says so by a reset. */
static void tcp_close(struct socket *socket)
{
    struct ip_socket *ip = ip_of(socket);
    if (stream_unread(ip->stream) > 0)
        (void)stream_set_option(ip->stream, STREAM_RESET_AT_CLOSE, 1);
    stream_close(ip->stream);
    network_deliver();
    socket_end(socket);
    free(socket);
}

const struct socket_operations tcp_kind = {.bind = tcp_bind_socket,
                                           .listen = tcp_listen,
                                           .connect = tcp_connect,
                                           .connected = tcp_connected,
                                           .accept = tcp_accept,
                                           .send = tcp_send,
                                           .receive = tcp_receive,
                                           .receive_urgent = tcp_receive_urgent,
                                           .is_at_mark = tcp_is_at_mark,
                                           .shutdown = tcp_shutdown,
                                           .name = ip_name,
                                           .ready = tcp_ready,
                                           .unread = tcp_unread,
                                           .set = tcp_set,
                                           .take_failure = tcp_take_failure,
                                           .due_ns = tcp_due_ns,
                                           .phase = tcp_phase,
                                           .close = tcp_close,
                                           .opened = ip_opened};
