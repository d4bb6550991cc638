/* Options of sockets. Those of the table are stored here, and read where they apply. */
#include <asm-generic/errno.h>
#include <linux/fcntl.h>
#include <linux/ipv6.h>
#include <linux/netlink.h>
#include <string.h>

#include "objects/linux/files/file.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/namespaces/pid_namespace.h"
#include "objects/linux/sockets/calls.h"
#include "objects/linux/sockets/defaults.h"
#include "objects/linux/sockets/filter.h"
#include "objects/linux/sockets/interfaces.h"
#include "objects/linux/sockets/udp.h"

#define TCP_MIN_MSS 88
#define INET_ECN_MASK 3

enum { ANY, SWITCH, BUFFER }; /* a switch is 0 or 1 */

/* A socket stores each value at the index of its row: add rows only at the end. In sockets of
 * earlier releases a new row is 0. */
static const struct option {
    int level, number, kind, initial, least, most;
} options[] = {
    {SOL_SOCKET, SO_DEBUG, SWITCH, 0, 0, 0},
    {SOL_SOCKET, SO_REUSEADDR, SWITCH, 0, 0, 0},
    {SOL_SOCKET, SO_REUSEPORT, SWITCH, 0, 0, 0},
    {SOL_SOCKET, SO_DONTROUTE, SWITCH, 0, 0, 0},
    {SOL_SOCKET, SO_BROADCAST, SWITCH, 0, 0, 0},
    {SOL_SOCKET, SO_KEEPALIVE, SWITCH, 0, 0, 0},
    {SOL_SOCKET, SO_OOBINLINE, SWITCH, 0, 0, 0},
    {SOL_SOCKET, SO_NO_CHECK, SWITCH, 0, 0, 0},
    {SOL_SOCKET, SO_PRIORITY, ANY, 0, INT32_MIN, INT32_MAX},
    {SOL_SOCKET, SO_PASSCRED, SWITCH, 0, 0, 0},
    {SOL_SOCKET, SO_RCVLOWAT, ANY, 1, INT32_MIN, INT32_MAX},
    {SOL_SOCKET, SO_TIMESTAMP, SWITCH, 0, 0, 0},
    {SOL_SOCKET, SO_PASSSEC, SWITCH, 0, 0, 0},
    {SOL_SOCKET, SO_MARK, ANY, 0, INT32_MIN, INT32_MAX},
    {SOL_SOCKET, SO_SNDBUF, BUFFER, SEND_BUFFER_BYTES, 4608, 0},
    {SOL_SOCKET, SO_RCVBUF, BUFFER, SEND_BUFFER_BYTES, 2304, 0},
    {IPPROTO_IP, IP_TOS, ANY, 0, INT32_MIN, INT32_MAX},
    {IPPROTO_IP, IP_TTL, ANY, 64, 1, 255},
    {IPPROTO_IP, IP_PKTINFO, SWITCH, 0, 0, 0},
    {IPPROTO_IP, IP_MTU_DISCOVER, ANY, 1, 0, 5},
    {IPPROTO_IP, IP_RECVERR, SWITCH, 0, 0, 0},
    {IPPROTO_IP, IP_RECVTTL, SWITCH, 0, 0, 0},
    {IPPROTO_IP, IP_RECVTOS, SWITCH, 0, 0, 0},
    {IPPROTO_IP, IP_RECVORIGDSTADDR, SWITCH, 0, 0, 0},
    {IPPROTO_IP, IP_MULTICAST_TTL, ANY, 1, 0, 255},
    {IPPROTO_IP, IP_MULTICAST_LOOP, SWITCH, 1, 0, 0},
    {IPPROTO_IPV6, IPV6_UNICAST_HOPS, ANY, 64, 0, 255},
    {IPPROTO_IPV6, IPV6_MULTICAST_HOPS, ANY, 1, 0, 255},
    {IPPROTO_IPV6, IPV6_MULTICAST_LOOP, ANY, 1, 0, 1},
    {IPPROTO_IPV6, IPV6_MTU_DISCOVER, ANY, 1, 0, 5},
    {IPPROTO_IPV6, IPV6_RECVERR, SWITCH, 0, 0, 0},
    {IPPROTO_IPV6, IPV6_V6ONLY, SWITCH, 0, 0, 0},
    {IPPROTO_IPV6, IPV6_RECVPKTINFO, SWITCH, 0, 0, 0},
    {IPPROTO_IPV6, IPV6_RECVHOPLIMIT, SWITCH, 0, 0, 0},
    {IPPROTO_IPV6, IPV6_RECVTCLASS, SWITCH, 0, 0, 0},
    {IPPROTO_IPV6, IPV6_TCLASS, ANY, 0, 0, 255},
    {IPPROTO_IPV6, IPV6_RECVORIGDSTADDR, SWITCH, 0, 0, 0},
    {IPPROTO_TCP, TCP_NODELAY, SWITCH, 0, 0, 0},
    {IPPROTO_TCP, TCP_MAXSEG, ANY, 0, 0, 32767},
    {IPPROTO_TCP, TCP_CORK, SWITCH, 0, 0, 0},
    {IPPROTO_TCP, TCP_KEEPIDLE, ANY, 7200, 1, 32767},
    {IPPROTO_TCP, TCP_KEEPINTVL, ANY, 75, 1, 32767},
    {IPPROTO_TCP, TCP_KEEPCNT, ANY, 9, 1, 127},
    {IPPROTO_TCP, TCP_SYNCNT, ANY, 6, 1, 127},
    {IPPROTO_TCP, TCP_LINGER2, ANY, FIN_TIMEOUT_S, INT32_MIN, INT32_MAX},
    {IPPROTO_TCP, TCP_DEFER_ACCEPT, ANY, 0, INT32_MIN, INT32_MAX},
    {IPPROTO_TCP, TCP_WINDOW_CLAMP, ANY, 0, 0, INT32_MAX},
    {IPPROTO_TCP, TCP_QUICKACK, SWITCH, 1, 0, 0},
    {IPPROTO_TCP, TCP_USER_TIMEOUT, ANY, 0, 0, INT32_MAX},
    {IPPROTO_TCP, TCP_INQ, SWITCH, 0, 0, 0},
    {SOL_SOCKET, SO_TIMESTAMPNS, SWITCH, 0, 0, 0},
    {IPPROTO_IP, IP_FREEBIND, SWITCH, 0, 0, 0},
    {IPPROTO_IPV6, IPV6_FREEBIND, SWITCH, 0, 0, 0},
    {IPPROTO_IPV6, IPV6_DONTFRAG, SWITCH, 0, 0, 0},
    {SOL_SOCKET, SO_BUSY_POLL, ANY, 0, 0, INT32_MAX},
    {SOL_SOCKET, SO_MAX_PACING_RATE, ANY, -1, INT32_MIN, INT32_MAX},
    {SOL_SOCKET, SO_INCOMING_CPU, ANY, -1, INT32_MIN, INT32_MAX},
    {IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, SWITCH, 0, 0, 0},
    {IPPROTO_IPV6, IPV6_AUTOFLOWLABEL, SWITCH, 0, 0, 0},
    {IPPROTO_TCP, TCP_THIN_LINEAR_TIMEOUTS, ANY, 0, 0, 1},
    {IPPROTO_TCP, TCP_FASTOPEN, ANY, 0, 0, INT32_MAX},
    {IPPROTO_TCP, TCP_FASTOPEN_CONNECT, ANY, 0, 0, 1},
    {IPPROTO_TCP, TCP_NOTSENT_LOWAT, ANY, 0, INT32_MIN, INT32_MAX},
    {IPPROTO_IP, IP_MULTICAST_IF, ANY, 0, INT32_MIN, INT32_MAX},
    {IPPROTO_IP, IP_MULTICAST_ALL, SWITCH, 1, 0, 0},
    {IPPROTO_IPV6, IPV6_MULTICAST_IF, ANY, 0, INT32_MIN, INT32_MAX},
    {IPPROTO_IPV6, IPV6_MULTICAST_ALL, SWITCH, 1, 0, 0},
    {SOL_NETLINK, NETLINK_ADD_MEMBERSHIP, ANY, 0, 1, 64},
    {SOL_NETLINK, NETLINK_DROP_MEMBERSHIP, ANY, 0, 1, 64},
    {SOL_NETLINK, NETLINK_PKTINFO, SWITCH, 0, 0, 0},
    {SOL_NETLINK, NETLINK_EXT_ACK, SWITCH, 0, 0, 0},
    {SOL_SOCKET, SO_BINDTOIFINDEX, ANY, 0, 0, INT32_MAX},
    {SOL_SOCKET, SO_LOCK_FILTER, SWITCH, 0, 0, 0},
    {IPPROTO_UDP, UDP_CORK, SWITCH, 0, 0, 0},
    {IPPROTO_UDP, UDP_SEGMENT, ANY, 0, 0, UINT16_MAX},
    {IPPROTO_UDP, UDP_GRO, SWITCH, 0, 0, 0},   /* a permission, which is not used */
    {IPPROTO_IP, IP_RETOPTS, SWITCH, 0, 0, 0}, /* for ping; IP options are never reported */
    {IPPROTO_IPV6, IPV6_MTU, ANY, 0, 0, INT32_MAX},
    {IPPROTO_IPV6, IPV6_2292HOPLIMIT, SWITCH, 0, 0, 0},
    {IPPROTO_IPV6, IPV6_2292PKTINFO, SWITCH, 0, 0, 0},
};

_Static_assert(sizeof options / sizeof *options <= OPTIONS_MAX, "each has a place");

static bool has_level(const struct socket *socket, int level)
{
    return level == SOL_SOCKET || (level == IPPROTO_IP && socket_is_ip(socket)) ||
           (level == IPPROTO_IPV6 && socket->family == AF_INET6) ||
           (level == IPPROTO_TCP && socket->kind == KIND_TCP) ||
           (level == IPPROTO_UDP && socket->kind == KIND_UDP && socket->protocol == level) ||
           (level == SOL_NETLINK && socket->kind == KIND_NETLINK);
}

static bool is_raw(const struct socket *socket)
{
    return socket->kind == KIND_UDP && socket->type == SOCK_RAW;
}

static int place_of(const struct socket *socket, int level, int number)
{
    bool known = has_level(socket, level);
    for (unsigned i = 0; known && i < sizeof options / sizeof *options; i++) {
        if (options[i].level == level && options[i].number == number)
            return (int)i;
    }
    return -1;
}

void options_init(struct socket *socket)
{
    for (unsigned i = 0; i < sizeof options / sizeof *options; i++)
        socket->values[i] = options[i].initial;
    if (socket->kind == KIND_TCP)
        return;
    option_store(socket, SOL_SOCKET, SO_SNDBUF, (int)tunable_get(TUNABLE_WMEM_DEFAULT));
    option_store(socket, SOL_SOCKET, SO_RCVBUF, (int)tunable_get(TUNABLE_RMEM_DEFAULT));
}

int option_value(const struct socket *socket, int level, int option)
{
    int place = place_of(socket, level, option);
    return place < 0 ? 0 : socket->values[place];
}

bool socket_reads_urgent_inline(const struct socket *socket)
{
    return option_value(socket, SOL_SOCKET, SO_OOBINLINE) != 0;
}

void option_store(struct socket *socket, int level, int option, int value)
{
    socket->values[place_of(socket, level, option)] = value;
}

static int64_t unknown(const struct socket *socket, int level)
{
    return level == SOL_SOCKET || socket->family != AF_UNIX ? -ENOPROTOOPT : -EOPNOTSUPP;
}

/* --- Setting ---------------------------------------------------------------------------------- */

static int64_t note_change(struct socket *socket, int level, int option, int value)
{
    const struct socket_operations *kind = kind_of(socket);
    return kind->set == NULL ? 0 : kind->set(socket, level, option, value);
}

/* Seconds and microseconds. One that is negative has passed already. */
static int64_t set_timeout(uint64_t *timeout_ns, const int64_t time[2], uint32_t bytes)
{
    if (bytes < 16)
        return -EINVAL;
    if (time[1] < 0 || time[1] >= 1000000)
        return -EDOM;
    uint64_t ns = (uint64_t)time[0] * 1000000000u + (uint64_t)time[1] * 1000;
    *timeout_ns = time[0] < 0 ? 1 : time[0] > INT64_MAX / 1000000000 ? 0 : ns;
    return 0;
}

static int64_t set_linger(struct socket *socket, const int32_t *given, uint32_t bytes)
{
    if (bytes < 8)
        return -EINVAL;
    socket->linger[0] = given[0] != 0;
    socket->linger[1] = given[0] != 0 ? given[1] : socket->linger[1];
    return note_change(socket, SOL_SOCKET, SO_LINGER, given[0] != 0 && given[1] == 0);
}

static const char congestion[2][16] = {"reno", "cubic"};

static int64_t set_congestion(struct socket *socket, const char *name, uint32_t bytes)
{
    for (unsigned i = 0; i < 2; i++) {
        size_t length = strlen(congestion[i]);
        if (bytes >= length && memcmp(name, congestion[i], length) == 0 &&
            (bytes == length || name[length] == 0)) {
            int64_t error = note_change(socket, IPPROTO_TCP, TCP_CONGESTION, (int)i);
            if (error == 0)
                socket->congestion = i == 0 ? CONGESTION_RENO : CONGESTION_CUBIC;
            return error;
        }
    }
    return bytes == 0 ? -EINVAL : -ENOENT;
}

/* Some have bounds that depend on more than the number. */
static int64_t bound_of_tcp(const struct socket *socket, int option, int *wanted)
{
    if (option == TCP_MAXSEG && *wanted != 0 && *wanted < TCP_MIN_MSS)
        return -EINVAL;
    if (option == TCP_FASTOPEN_CONNECT || (option == TCP_THIN_LINEAR_TIMEOUTS && *wanted != 0))
        return -EOPNOTSUPP;
    if (option == TCP_FASTOPEN && !socket->listens && kind_of(socket)->phase(socket) != TCP_CLOSE)
        return -EINVAL;
    if (option == TCP_FASTOPEN)
        *wanted = (int)defaults_limit_backlog(*wanted);
    if (option == TCP_LINGER2)
        *wanted = *wanted < 0     ? -1
                  : *wanted == 0  ? (int)tunable_get(TUNABLE_FIN_TIMEOUT)
                  : *wanted > 120 ? 120
                                  : *wanted;
    if (option == TCP_DEFER_ACCEPT && *wanted < 0)
        *wanted = 0;
    if (option == TCP_WINDOW_CLAMP && *wanted == 0 && kind_of(socket)->phase(socket) != TCP_CLOSE)
        return -EINVAL;
    if (option == TCP_WINDOW_CLAMP && *wanted != 0 && *wanted < 1152)
        *wanted = 1152;
    return 0;
}

static int64_t bound_of_ip(const struct socket *socket, bool six, int option, int *wanted)
{
    bool is_tcp = socket->kind == KIND_TCP;
    if (option == (six ? IPV6_TCLASS : IP_TOS))
        *wanted &= is_tcp ? UINT8_MAX & ~INET_ECN_MASK : UINT8_MAX;
    if (!six)
        return is_tcp && option == IP_MULTICAST_TTL ? -EINVAL : 0;
    if (is_tcp && (option == IPV6_MULTICAST_HOPS || option == IPV6_MULTICAST_IF))
        return -ENOPROTOOPT;
    if (option == IPV6_MULTICAST_IF && (unsigned)*wanted > LINK_WIRE)
        return -ENODEV;
    bool is_invalid = (option == IPV6_V6ONLY && ip_has_port(socket)) ||
                      (option == IPV6_MTU && *wanted != 0 && *wanted < IPV6_MIN_MTU);
    return is_invalid ? -EINVAL : 0;
}

/* With what else changes by it, if it is accepted. */
static int64_t bound_of_socket(struct socket *socket, int option, int *wanted)
{
    bool is_set = option_value(socket, SOL_SOCKET, option) != 0;
    switch (option) {
    case SO_MAX_PACING_RATE: /* without a queueing discipline Linux paces only TCP */
        return socket->kind == KIND_TCP && *wanted != -1 ? -EOPNOTSUPP : 0;
    case SO_LOCK_FILTER:
        return is_set && *wanted == 0 ? -EPERM : 0;
    case SO_BINDTOIFINDEX:
        if (is_set && !credentials_capable(credentials_current(), CAP_NET_RAW))
            return -EPERM;
        if (*wanted > 0 && socket->netns != NETNS_FIRST)
            return -EOPNOTSUPP;
        return *wanted > 0 && !interface_exists(NETNS_FIRST, (unsigned)*wanted) ? -ENODEV : 0;
    case SO_RCVLOWAT:
        *wanted = *wanted < 0 ? INT32_MAX : *wanted == 0 ? 1 : *wanted;
        socket->has_low_water = *wanted > 1 && socket->type == SOCK_STREAM;
        return 0;
    case SO_TIMESTAMP:
    case SO_TIMESTAMPNS:
        option_store(socket, SOL_SOCKET, option == SO_TIMESTAMP ? SO_TIMESTAMPNS : SO_TIMESTAMP, 0);
        return 0;
    default:
        return 0;
    }
}

static int buffer_bytes(const struct option *option, int wanted, bool forced)
{
    const unsigned most =
        tunable_get(option->number == SO_SNDBUF ? TUNABLE_WMEM_MAX : TUNABLE_RMEM_MAX);
    if (!forced && (unsigned)wanted > most)
        wanted = (int)most;
    if (wanted < 0)
        wanted = 0;
    wanted = wanted > INT32_MAX / 2 ? INT32_MAX / 2 : wanted;
    return 2 * wanted < option->least ? option->least : 2 * wanted;
}

/* One of the table. */
static int64_t set_known(struct socket *socket, int place, bool forced, const int32_t *value,
                         uint32_t bytes)
{
    const struct option *known = &options[place];
    bool is_ip = known->level == IPPROTO_IP || known->level == IPPROTO_IPV6;
    int wanted = 0;
    if (bytes >= sizeof wanted)
        wanted = *value;
    else if (known->level == IPPROTO_IP && (bytes > 0 || (known->number != IP_MULTICAST_TTL &&
                                                          known->number != IP_MULTICAST_LOOP)))
        wanted = *(const uint8_t *)value; /* 0 without any byte */
    else
        return -EINVAL;
    if (known->kind == SWITCH)
        wanted = wanted != 0;
    else if (known->kind == BUFFER)
        wanted = buffer_bytes(known, wanted, forced);
    else if (wanted == -1 && is_ip && known->most == UINT8_MAX)
        wanted = known->initial;
    else if (wanted < known->least || wanted > known->most)
        return -EINVAL;
    int64_t error = 0;
    if (is_ip)
        error = bound_of_ip(socket, known->level == IPPROTO_IPV6, known->number, &wanted);
    else if (known->level == IPPROTO_TCP)
        error = bound_of_tcp(socket, known->number, &wanted);
    else if (known->level == SOL_SOCKET)
        error = bound_of_socket(socket, known->number, &wanted);
    if (error != 0)
        return error;
    socket->values[place] = wanted;
    return note_change(socket, known->level, known->number, wanted);
}

/* Of SOL_SOCKET (socket(7)). */
static int64_t may_set(int option, int value)
{
    const struct credentials *cred = credentials_current();
    if (credentials_capable(cred, CAP_NET_ADMIN))
        return 0;
    if (option == SO_DEBUG && value != 0)
        return -EACCES;
    bool is_privileged =
        option == SO_MARK || (option == SO_PRIORITY && (unsigned)value > PRIORITY_OF_ALL_MAX);
    return is_privileged && !credentials_capable(cred, CAP_NET_RAW) ? -EPERM : 0;
}

static int64_t set_device(struct socket *socket, const char name[INTERFACE_NAME_BYTES])
{
    const int32_t link = (int32_t)interface_named(socket->netns, name, INTERFACE_NAME_BYTES - 1);
    if (link == 0 && name[0] != 0)
        return -ENODEV;
    return set_known(socket, place_of(socket, SOL_SOCKET, SO_BINDTOIFINDEX), false, &link,
                     sizeof link);
}

static int64_t set_peek_offset(struct socket *socket, int32_t offset)
{
    if (socket->kind != KIND_UNIX)
        return -EOPNOTSUPP;
    socket->has_peek_offset = offset >= 0;
    socket->peek_offset = offset >= 0 ? (uint32_t)offset : 0;
    return 0;
}

static int64_t set_of_socket(struct socket *socket, int option, const int32_t *value,
                             uint32_t bytes)
{
    struct file *file = socket->file;
    bool forced = option == SO_SNDBUFFORCE || option == SO_RCVBUFFORCE;
    if (option == SO_BINDTODEVICE)
        return set_device(socket, (const char *)value);
    if (bytes < sizeof *value)
        return -EINVAL;
    switch (option) {
    case SO_RCVTIMEO_OLD:
    case SO_RCVTIMEO_NEW:
        return set_timeout(&file->read_timeout_ns, (const int64_t *)(const void *)value, bytes);
    case SO_SNDTIMEO_OLD:
    case SO_SNDTIMEO_NEW:
        return set_timeout(&file->write_timeout_ns, (const int64_t *)(const void *)value, bytes);
    case SO_LINGER:
        return set_linger(socket, value, bytes);
    case SO_ATTACH_FILTER:
        return filter_attach(socket, value, bytes);
    case SO_DETACH_FILTER:
        return filter_detach(socket);
    case SO_PEEK_OFF:
        return set_peek_offset(socket, *value);
    default:
        break;
    }
    if (forced && !credentials_capable(credentials_current(), CAP_NET_ADMIN))
        return -EPERM;
    int64_t error = may_set(option, *value);
    if (error != 0)
        return error;
    if (forced)
        option = option == SO_SNDBUFFORCE ? SO_SNDBUF : SO_RCVBUF;
    int place = place_of(socket, SOL_SOCKET, option);
    return place < 0 ? -ENOPROTOOPT : set_known(socket, place, forced, value, bytes);
}

int64_t linux_setsockopt(int fd, int level, int option, uint64_t user_at, uint32_t bytes)
{
    int64_t error;
    int32_t value[4] __attribute__((aligned(8))) = {0};
    struct socket *socket = socket_of_fd(fd, &error);
    if (error != 0)
        return error;
    if ((int32_t)bytes < 0)
        return -EINVAL;
    bool is_zero = level == IPPROTO_IPV6 && user_at == 0; /* as Linux reads it */
    if (!is_zero && !program_take(value, user_at, bytes < sizeof value ? bytes : sizeof value))
        return -EFAULT;
    if (level == SOL_SOCKET)
        return set_of_socket(socket, option, value, bytes);
    if (level == IPPROTO_TCP && option == TCP_CONGESTION && socket->kind == KIND_TCP)
        return set_congestion(socket, (const char *)value,
                              bytes < sizeof value ? bytes : sizeof value);
    error = is_raw(socket) ? icmp_set(socket, level, option, user_at, bytes) : -ENOPROTOOPT;
    if (error == -ENOPROTOOPT && (level == IPPROTO_IP || level == IPPROTO_IPV6) &&
        has_level(socket, level))
        error = multicast_set(socket, level, option, user_at, bytes);
    if (error != -ENOPROTOOPT)
        return error;
    if (level == IPPROTO_IP && option == IP_OPTIONS && bytes == 0 && has_level(socket, level))
        return 0; /* none, as always */
    int place = place_of(socket, level, option);
    return place < 0 ? unknown(socket, level) : set_known(socket, place, false, value, bytes);
}

/* --- Telling ---------------------------------------------------------------------------------- */

static int64_t report(const void *given, uint32_t reported_bytes, void *value, uint32_t *bytes)
{
    *bytes = *bytes < reported_bytes ? *bytes : reported_bytes;
    memcpy(value, given, *bytes);
    return 0;
}

static int64_t report_timeout(uint64_t ns, void *value, uint32_t *bytes)
{
    int64_t time[2] = {(int64_t)(ns / 1000000000u), (int64_t)(ns % 1000000000u / 1000)};
    return report(time, sizeof time, value, bytes);
}

static int64_t report_device(unsigned link, void *value, uint32_t *bytes)
{
    if (link == 0)
        return report("", 0, value, bytes);
    const struct interface interface = interface_of(NETNS_FIRST, link);
    return *bytes < sizeof interface.name
               ? -EINVAL
               : report(interface.name, (uint32_t)strlen(interface.name) + 1, value, bytes);
}

static int64_t report_peer(struct ucred peer, void *value, uint32_t *bytes)
{
    peer.pid = pid_of(peer.pid);
    return report(&peer, sizeof peer, value, bytes);
}

static int64_t report_of_socket(struct socket *socket, int option, void *value, uint32_t *bytes)
{
    const struct file *file = socket->file;
    const struct socket_operations *kind = kind_of(socket);
    int reported;
    switch (option) {
    case SO_RCVTIMEO_OLD:
    case SO_RCVTIMEO_NEW:
        return report_timeout(file->read_timeout_ns, value, bytes);
    case SO_SNDTIMEO_OLD:
    case SO_SNDTIMEO_NEW:
        return report_timeout(file->write_timeout_ns, value, bytes);
    case SO_LINGER:
        return report(socket->linger, sizeof socket->linger, value, bytes);
    case SO_PEERCRED:
        return report_peer(socket->peer, value, bytes);
    case SO_BINDTODEVICE:
        return report_device(ip_device(socket), value, bytes);
    case SO_PEEK_OFF:
        if (socket->kind != KIND_UNIX)
            return -EOPNOTSUPP;
        reported = socket->has_peek_offset ? (int)socket->peek_offset : -1;
        break;
    case SO_SNDLOWAT:
        reported = 1;
        break;
    case SO_TYPE:
        reported = socket->type;
        break;
    case SO_DOMAIN:
        reported = socket->family;
        break;
    case SO_PROTOCOL:
        reported = socket->protocol;
        break;
    case SO_ACCEPTCONN:
        reported = socket->listens;
        break;
    case SO_ERROR:
        reported = kind->take_failure == NULL ? 0 : kind->take_failure(socket);
        break;
    default:
        return -ENOPROTOOPT;
    }
    return report(&reported, sizeof reported, value, bytes);
}

/* TCP_INFO or TCP_MAXSEG. */
static int64_t report_of_connection(const struct socket *socket, int option, void *value,
                                    uint32_t *bytes)
{
    struct tcp_info info;
    _Static_assert(sizeof info >= OPTION_WORDS_MAX * sizeof(uint32_t), "newer headers have more");
    tcp_describe(socket, &info);
    if (option == TCP_INFO)
        return report(&info, OPTION_WORDS_MAX * sizeof(uint32_t), value, bytes);
    uint32_t segment = info.tcpi_snd_mss;
    if (info.tcpi_state == TCP_CLOSE || info.tcpi_state == TCP_LISTEN)
        segment = (uint32_t)option_value(socket, IPPROTO_TCP, TCP_MAXSEG);
    segment = segment == 0 ? TCP_MSS_DEFAULT : segment;
    return report(&segment, sizeof segment, value, bytes);
}

static int64_t report_any(struct socket *socket, int level, int option, void *value,
                          uint32_t *bytes)
{
    int place = place_of(socket, level, option);
    int64_t got = is_raw(socket) ? icmp_get(socket, level, option, value) : -ENOPROTOOPT;
    if (got >= 0) {
        *bytes = *bytes < got ? *bytes : (uint32_t)got;
        return 0;
    }
    if (place >= 0 && level == SOL_NETLINK &&
        (option == NETLINK_ADD_MEMBERSHIP || option == NETLINK_DROP_MEMBERSHIP))
        return -ENOPROTOOPT;
    struct endpoint remote;
    if (level == SOL_SOCKET && option == SO_INCOMING_CPU && socket->kind == KIND_TCP &&
        ip_remote(socket, &remote))
        return report(&(int32_t){0}, sizeof(int32_t), value, bytes);
    if (socket->family == AF_INET && !has_level(socket, level))
        return -EOPNOTSUPP;
    if (level == IPPROTO_TCP && (option == TCP_INFO || option == TCP_MAXSEG) &&
        socket->kind == KIND_TCP)
        return report_of_connection(socket, option, value, bytes);
    if (option == (level == IPPROTO_IP ? IP_MTU : IPV6_MTU) &&
        (level == IPPROTO_IP || level == IPPROTO_IPV6) && has_level(socket, level)) {
        const int32_t reported = (int32_t)ip_packet_bytes_max(socket);
        return reported < 0 ? reported : report(&reported, sizeof reported, value, bytes);
    }
    if (place >= 0 && level == IPPROTO_IP && *bytes > 0 && *bytes < 4 &&
        option != IP_MULTICAST_IF && socket->values[place] < 256) {
        *(uint8_t *)value = (uint8_t)socket->values[place];
        *bytes = 1;
        return 0;
    }
    if (place >= 0)
        return report(&socket->values[place], sizeof socket->values[place], value, bytes);
    if (level == IPPROTO_TCP && option == TCP_CONGESTION && socket->kind == KIND_TCP)
        return report(congestion[socket->congestion == CONGESTION_CUBIC], sizeof congestion[0],
                      value, bytes);
    if (level == IPPROTO_IP && option == IP_OPTIONS && has_level(socket, level))
        return report("", 0, value, bytes);
    return level == SOL_SOCKET ? report_of_socket(socket, option, value, bytes)
                               : unknown(socket, level);
}

/* With too little room the program learns how much it needs. */
static int64_t give_peer_groups(const struct socket *socket, uint64_t to, uint32_t room,
                                uint64_t room_at)
{
    const struct peer_groups *groups = socket->peer_groups;
    const uint32_t bytes = groups == NULL ? 0 : groups->count * (uint32_t)sizeof *groups->ids;
    if (socket->peer.uid == UINT32_MAX)
        return -ENODATA;
    if (!program_give(room_at, &bytes, sizeof bytes))
        return -EFAULT;
    if (room < bytes)
        return -ERANGE;
    return bytes == 0 || program_give(to, groups->ids, bytes) ? 0 : -EFAULT;
}

int64_t linux_getsockopt(int fd, int level, int option, uint64_t user_at, uint64_t room_at)
{
    int64_t error;
    uint32_t bytes, value[OPTION_WORDS_MAX];
    struct socket *socket = socket_of_fd(fd, &error);
    if (error != 0)
        return error;
    if (!program_take(&bytes, room_at, sizeof bytes))
        return -EFAULT;
    if ((int32_t)bytes < 0)
        return -EINVAL;
    if (level == SOL_SOCKET && option == SO_GET_FILTER)
        return filter_give(socket, user_at, bytes, room_at);
    if (level == SOL_SOCKET && option == SO_PEERGROUPS)
        return give_peer_groups(socket, user_at, bytes, room_at);
    error = report_any(socket, level, option, value, &bytes);
    if (error != 0)
        return error;
    bool given = program_give(user_at, value, bytes) && program_give(room_at, &bytes, sizeof bytes);
    return given ? 0 : -EFAULT;
}
