/* Options of sockets. What is in the table is kept and told again; a few change something. */
#include <asm-generic/errno.h>
#include <linux/fcntl.h>
#include <linux/netlink.h>
#include <string.h>

#include "objects/linux/files/file.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/sockets/calls.h"
#include "objects/linux/sockets/ip.h"

enum { ANY, SWITCH, BUFFER }; /* a switch is 0 or 1 */

/* A socket stores each value at the index of its row: add rows only at the end. */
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
    {SOL_SOCKET, SO_PRIORITY, ANY, 0, 0, 1 << 30},
    {SOL_SOCKET, SO_PASSCRED, SWITCH, 0, 0, 0},
    {SOL_SOCKET, SO_RCVLOWAT, ANY, 1, 0, INT32_MAX},
    {SOL_SOCKET, SO_TIMESTAMP, SWITCH, 0, 0, 0},
    {SOL_SOCKET, SO_PASSSEC, SWITCH, 0, 0, 0},
    {SOL_SOCKET, SO_MARK, ANY, 0, 0, INT32_MAX},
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
    {IPPROTO_IPV6, IPV6_MULTICAST_LOOP, SWITCH, 1, 0, 0},
    {IPPROTO_IPV6, IPV6_MTU_DISCOVER, ANY, 1, 0, 5},
    {IPPROTO_IPV6, IPV6_RECVERR, SWITCH, 0, 0, 0},
    {IPPROTO_IPV6, IPV6_V6ONLY, SWITCH, 0, 0, 0},
    {IPPROTO_IPV6, IPV6_RECVPKTINFO, SWITCH, 0, 0, 0},
    {IPPROTO_IPV6, IPV6_RECVHOPLIMIT, SWITCH, 0, 0, 0},
    {IPPROTO_IPV6, IPV6_RECVTCLASS, SWITCH, 0, 0, 0},
    {IPPROTO_IPV6, IPV6_TCLASS, ANY, 0, 0, 255},
    {IPPROTO_IPV6, IPV6_RECVORIGDSTADDR, SWITCH, 0, 0, 0},
    {IPPROTO_TCP, TCP_NODELAY, SWITCH, 0, 0, 0},
    {IPPROTO_TCP, TCP_MAXSEG, ANY, 536, 88, 32767},
    {IPPROTO_TCP, TCP_CORK, SWITCH, 0, 0, 0},
    {IPPROTO_TCP, TCP_KEEPIDLE, ANY, 7200, 1, 32767},
    {IPPROTO_TCP, TCP_KEEPINTVL, ANY, 75, 1, 32767},
    {IPPROTO_TCP, TCP_KEEPCNT, ANY, 9, 1, 127},
    {IPPROTO_TCP, TCP_SYNCNT, ANY, 6, 1, 127},
    {IPPROTO_TCP, TCP_LINGER2, ANY, 60, INT32_MIN, INT32_MAX},
    {IPPROTO_TCP, TCP_DEFER_ACCEPT, ANY, 0, INT32_MIN, INT32_MAX},
    {IPPROTO_TCP, TCP_WINDOW_CLAMP, ANY, 0, 0, INT32_MAX},
    {IPPROTO_TCP, TCP_QUICKACK, SWITCH, 1, 0, 0},
    {IPPROTO_TCP, TCP_USER_TIMEOUT, ANY, 0, 0, INT32_MAX},
    {IPPROTO_TCP, TCP_INQ, SWITCH, 0, 0, 0},
    {SOL_SOCKET, SO_TIMESTAMPNS, SWITCH, 0, 0, 0},
    {IPPROTO_IP, IP_FREEBIND, SWITCH, 0, 0, 0},
    {IPPROTO_IPV6, IPV6_FREEBIND, SWITCH, 0, 0, 0},
    {IPPROTO_IPV6, IPV6_DONTFRAG, SWITCH, 0, 0, 0},
    /* Hints, which Linux need not follow either. */
    {SOL_SOCKET, SO_BUSY_POLL, ANY, 0, 0, INT32_MAX},
    {SOL_SOCKET, SO_MAX_PACING_RATE, ANY, -1, INT32_MIN, INT32_MAX},
    {SOL_SOCKET, SO_INCOMING_CPU, ANY, -1, INT32_MIN, INT32_MAX},
    {IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, SWITCH, 0, 0, 0},
    {IPPROTO_IPV6, IPV6_AUTOFLOWLABEL, SWITCH, 1, 0, 0},
    {IPPROTO_TCP, TCP_THIN_LINEAR_TIMEOUTS, SWITCH, 0, 0, 0},
    {IPPROTO_TCP, TCP_FASTOPEN, ANY, 0, 0, INT32_MAX},
    {IPPROTO_TCP, TCP_FASTOPEN_CONNECT, SWITCH, 0, 0, 0},
    {IPPROTO_TCP, TCP_NOTSENT_LOWAT, ANY, 0, INT32_MIN, INT32_MAX},
    /* Of groups: they have one interface, and nothing comes from them. */
    {IPPROTO_IP, IP_MULTICAST_IF, ANY, 0, INT32_MIN, INT32_MAX},
    {IPPROTO_IP, IP_MULTICAST_ALL, SWITCH, 1, 0, 0},
    {IPPROTO_IPV6, IPV6_MULTICAST_IF, ANY, 0, 0, LINK_WIRE},
    {IPPROTO_IPV6, IPV6_MULTICAST_ALL, SWITCH, 1, 0, 0},
    {SOL_NETLINK, NETLINK_ADD_MEMBERSHIP, ANY, 0, 1, 64},
    {SOL_NETLINK, NETLINK_DROP_MEMBERSHIP, ANY, 0, 1, 64},
    {SOL_NETLINK, NETLINK_PKTINFO, SWITCH, 0, 0, 0},
    {SOL_NETLINK, NETLINK_EXT_ACK, SWITCH, 0, 0, 0},
};

_Static_assert(sizeof options / sizeof *options <= OPTIONS_MAX, "each has a place");

static bool has_level(const struct socket *socket, int level)
{
    return level == SOL_SOCKET || (level == IPPROTO_IP && socket_is_ip(socket)) ||
           (level == IPPROTO_IPV6 && socket->family == AF_INET6) ||
           (level == IPPROTO_TCP && socket->kind == KIND_TCP) ||
           (level == SOL_NETLINK && socket->kind == KIND_NETLINK);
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
}

int option_value(const struct socket *socket, int level, int option)
{
    int place = place_of(socket, level, option);
    return place < 0 ? 0 : socket->values[place];
}

static int64_t unknown(const struct socket *socket, int level)
{
    return level == SOL_SOCKET || socket->family != AF_UNIX ? -ENOPROTOOPT : -EOPNOTSUPP;
}

/* --- Setting ---------------------------------------------------------------------------------- */

static int64_t note_change(struct socket *socket, int level, int option, int value)
{
    const struct socket_kind *kind = kind_of(socket);
    return kind->set == NULL ? 0 : kind->set(socket, level, option, value);
}

/* Seconds and microseconds. One that is negative has passed already. */
static int64_t set_patience(uint64_t *patience_ns, const int64_t time[2], uint32_t bytes)
{
    if (bytes < 16)
        return -EINVAL;
    if (time[1] < 0 || time[1] >= 1000000)
        return -EDOM;
    uint64_t ns = (uint64_t)time[0] * 1000000000u + (uint64_t)time[1] * 1000;
    *patience_ns = time[0] < 0 ? 1 : time[0] > INT64_MAX / 1000000000 ? 0 : ns;
    return 0;
}

static int64_t set_linger(struct socket *socket, const int32_t *told, uint32_t bytes)
{
    if (bytes < 8)
        return -EINVAL;
    socket->linger[0] = told[0] != 0;
    socket->linger[1] = told[0] != 0 ? told[1] : socket->linger[1];
    return note_change(socket, SOL_SOCKET, SO_LINGER, told[0] != 0 && told[1] == 0);
}

static const char congestion[2][16] = {"cubic", "reno"};

/* Both names are known, and mean the same here. */
static int64_t set_congestion(struct socket *socket, const char *name, uint32_t bytes)
{
    for (unsigned i = 0; i < 2; i++) {
        size_t length = strlen(congestion[i]);
        if (bytes >= length && memcmp(name, congestion[i], length) == 0 &&
            (bytes == length || name[length] == 0)) {
            socket->congestion = i;
            return 0;
        }
    }
    return -ENOENT;
}

/* Which packets pass is not looked at: all do. */
static int64_t set_filter(struct socket *socket, bool attach, uint32_t bytes)
{
    if (attach ? bytes != 16 : !socket->has_filter)
        return attach ? -EINVAL : -ENOENT;
    socket->has_filter = attach;
    return 0;
}

/* Some have bounds that depend on more than the number. */
static int64_t bound_of_tcp(const struct socket *socket, int option, int *wanted)
{
    if (option == TCP_LINGER2)
        *wanted = *wanted < 0 ? -1 : *wanted == 0 ? 60 : *wanted > 120 ? 120 : *wanted;
    if (option == TCP_DEFER_ACCEPT && *wanted < 0)
        *wanted = 0;
    if (option == TCP_WINDOW_CLAMP && *wanted == 0 && kind_of(socket)->phase(socket) != TCP_CLOSE)
        return -EINVAL;
    if (option == TCP_WINDOW_CLAMP && *wanted != 0 && *wanted < 1152)
        *wanted = 1152;
    return 0;
}

static int buffer_bytes(const struct option *option, int wanted, bool forced)
{
    if (!forced && (unsigned)wanted > BUFFER_BYTES_MAX)
        wanted = BUFFER_BYTES_MAX;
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
    int wanted = 0;
    if (bytes >= sizeof wanted)
        wanted = *value;
    else if (known->level == IPPROTO_IP && bytes > 0)
        wanted = *(const uint8_t *)value;
    else
        return -EINVAL;
    if (known->kind == SWITCH)
        wanted = wanted != 0;
    else if (known->kind == BUFFER)
        wanted = buffer_bytes(known, wanted, forced);
    else if (wanted == -1 && (known->level == IPPROTO_IP || known->level == IPPROTO_IPV6))
        wanted = known->initial;
    else if (wanted < known->least || wanted > known->most)
        return -EINVAL;
    int64_t error = known->level == IPPROTO_TCP ? bound_of_tcp(socket, known->number, &wanted) : 0;
    if (known->level == IPPROTO_IPV6 && known->number == IPV6_V6ONLY && ip_has_port(socket))
        error = -EINVAL;
    if (error != 0)
        return error;
    socket->values[place] = wanted;
    return note_change(socket, known->level, known->number, wanted);
}

/* Of SOL_SOCKET (socket(7)). */
static int64_t may_set(int option, int value)
{
    const struct identity *identity = identity_current();
    if (identity_can(identity, CAP_NET_ADMIN))
        return 0;
    if (option == SO_DEBUG && value != 0)
        return -EACCES;
    bool is_privileged =
        option == SO_MARK || (option == SO_PRIORITY && (unsigned)value > PRIORITY_OF_ALL_MAX);
    return is_privileged && !identity_can(identity, CAP_NET_RAW) ? -EPERM : 0;
}

static int64_t set_of_socket(struct socket *socket, int option, const int32_t *value,
                             uint32_t bytes)
{
    struct file *file = socket->file;
    bool forced = option == SO_SNDBUFFORCE || option == SO_RCVBUFFORCE;
    switch (option) {
    case SO_RCVTIMEO_OLD:
    case SO_RCVTIMEO_NEW:
        return set_patience(&file->read_patience_ns, (const int64_t *)(const void *)value, bytes);
    case SO_SNDTIMEO_OLD:
    case SO_SNDTIMEO_NEW:
        return set_patience(&file->write_patience_ns, (const int64_t *)(const void *)value, bytes);
    case SO_LINGER:
        return set_linger(socket, value, bytes);
    case SO_ATTACH_FILTER:
    case SO_DETACH_FILTER:
        return set_filter(socket, option == SO_ATTACH_FILTER, bytes);
    default:
        break;
    }
    if (forced && !identity_can(identity_current(), CAP_NET_ADMIN))
        return -EPERM;
    int64_t error = bytes < sizeof *value ? 0 : may_set(option, *value);
    if (error != 0)
        return error;
    if (forced)
        option = option == SO_SNDBUFFORCE ? SO_SNDBUF : SO_RCVBUF;
    int place = place_of(socket, SOL_SOCKET, option);
    return place < 0 ? -ENOPROTOOPT : set_known(socket, place, forced, value, bytes);
}

int64_t linux_setsockopt(int number, int level, int option, uint64_t told, uint32_t bytes)
{
    int64_t error;
    int32_t value[4] __attribute__((aligned(8))) = {0};
    struct socket *socket = socket_of_number(number, &error);
    if (error != 0)
        return error;
    if ((int32_t)bytes < 0)
        return -EINVAL;
    if (!program_take(value, told, bytes < sizeof value ? bytes : sizeof value))
        return -EFAULT;
    if (level == SOL_SOCKET)
        return set_of_socket(socket, option, value, bytes);
    if (level == IPPROTO_TCP && option == TCP_CONGESTION && socket->kind == KIND_TCP)
        return set_congestion(socket, (const char *)value,
                              bytes < sizeof value ? bytes : sizeof value);
    if (level == IPPROTO_IP && (option == IP_ADD_MEMBERSHIP || option == IP_DROP_MEMBERSHIP))
        return bytes < 8 || (*value & 0xf0) != 0xe0 ? -EINVAL : -ENODEV;
    if (level == IPPROTO_IPV6 &&
        (option == IPV6_ADD_MEMBERSHIP || option == IPV6_DROP_MEMBERSHIP) &&
        has_level(socket, level))
        return bytes < 20 || (*value & 0xff) != 0xff ? -EINVAL : -ENODEV;
    if (level == IPPROTO_IP && option == IP_OPTIONS && bytes == 0 && has_level(socket, level))
        return 0; /* none, as always */
    int place = place_of(socket, level, option);
    return place < 0 ? unknown(socket, level) : set_known(socket, place, false, value, bytes);
}

/* --- Telling ---------------------------------------------------------------------------------- */

static int64_t tell(const void *told, uint32_t told_bytes, void *value, uint32_t *bytes)
{
    *bytes = *bytes < told_bytes ? *bytes : told_bytes;
    memcpy(value, told, *bytes);
    return 0;
}

static int64_t tell_patience(uint64_t ns, void *value, uint32_t *bytes)
{
    int64_t time[2] = {(int64_t)(ns / 1000000000u), (int64_t)(ns % 1000000000u / 1000)};
    return tell(time, sizeof time, value, bytes);
}

static int64_t tell_of_socket(struct socket *socket, int option, void *value, uint32_t *bytes)
{
    const struct file *file = socket->file;
    const struct socket_kind *kind = kind_of(socket);
    int told;
    switch (option) {
    case SO_RCVTIMEO_OLD:
    case SO_RCVTIMEO_NEW:
        return tell_patience(file->read_patience_ns, value, bytes);
    case SO_SNDTIMEO_OLD:
    case SO_SNDTIMEO_NEW:
        return tell_patience(file->write_patience_ns, value, bytes);
    case SO_LINGER:
        return tell(socket->linger, sizeof socket->linger, value, bytes);
    case SO_PEERCRED:
        return tell(&socket->peer, sizeof socket->peer, value, bytes);
    case SO_SNDLOWAT:
        told = 1;
        break;
    case SO_TYPE:
        told = socket->type;
        break;
    case SO_DOMAIN:
        told = socket->family;
        break;
    case SO_PROTOCOL:
        told = socket->protocol;
        break;
    case SO_ACCEPTCONN:
        told = socket->listens;
        break;
    case SO_ERROR:
        told = kind->take_failure == NULL ? 0 : kind->take_failure(socket);
        break;
    default:
        return -ENOPROTOOPT;
    }
    return tell(&told, sizeof told, value, bytes);
}

/* What TCP knows of the connection; most is a guess that is good enough for programs that look. */
static int64_t tell_facts(const struct socket *socket, void *value, uint32_t *bytes)
{
    uint32_t facts[OPTION_WORDS_MAX] = {0};
    facts[0] = kind_of(socket)->phase(socket);
    facts[2] = facts[3] = 200000; /* microseconds until something is sent again */
    facts[4] = facts[5] = facts[21] = 1460;
    facts[15] = 1500;
    facts[17] = 100; /* there and back, and how much that varies */
    facts[18] = 50;
    facts[19] = INT32_MAX;
    facts[20] = 10; /* segments under way */
    return tell(facts, sizeof facts, value, bytes);
}

static int64_t tell_any(struct socket *socket, int level, int option, void *value, uint32_t *bytes)
{
    int place = place_of(socket, level, option);
    if (level == IPPROTO_IPV6 && socket->family == AF_INET)
        return -EOPNOTSUPP;
    if (place >= 0 && level == IPPROTO_IP && *bytes > 0 && *bytes < 4 &&
        socket->values[place] < 256) {
        *(uint8_t *)value = (uint8_t)socket->values[place];
        *bytes = 1;
        return 0;
    }
    if (place >= 0)
        return tell(&socket->values[place], sizeof socket->values[place], value, bytes);
    if (level == IPPROTO_TCP && option == TCP_CONGESTION && socket->kind == KIND_TCP)
        return tell(congestion[socket->congestion], sizeof congestion[0], value, bytes);
    if (level == IPPROTO_TCP && option == TCP_INFO && socket->kind == KIND_TCP)
        return tell_facts(socket, value, bytes);
    if (level == IPPROTO_IP && option == IP_OPTIONS && has_level(socket, level))
        return tell("", 0, value, bytes);
    if (option == (level == IPPROTO_IP ? IP_MTU : IPV6_MTU) &&
        (level == IPPROTO_IP || level == IPPROTO_IPV6) && has_level(socket, level)) {
        const int32_t told = (int32_t)ip_packet_bytes_max(socket);
        return told < 0 ? told : tell(&told, sizeof told, value, bytes);
    }
    return level == SOL_SOCKET ? tell_of_socket(socket, option, value, bytes)
                               : unknown(socket, level);
}

/* With too little room the program learns how much it needs. */
static int64_t give_peer_groups(const struct socket *socket, uint64_t to, uint32_t room,
                                uint64_t room_at)
{
    const struct peer_groups *groups = socket->peer_groups;
    const uint32_t bytes = groups == NULL ? 0 : groups->count * (uint32_t)sizeof *groups->ids;
    if (socket->peer.user == UINT32_MAX)
        return -ENODATA;
    if (!program_give(room_at, &bytes, sizeof bytes))
        return -EFAULT;
    if (room < bytes)
        return -ERANGE;
    return bytes == 0 || program_give(to, groups->ids, bytes) ? 0 : -EFAULT;
}

int64_t linux_getsockopt(int number, int level, int option, uint64_t told, uint64_t room_at)
{
    int64_t error;
    uint32_t bytes, value[OPTION_WORDS_MAX];
    struct socket *socket = socket_of_number(number, &error);
    if (error != 0)
        return error;
    if (!program_take(&bytes, room_at, sizeof bytes))
        return -EFAULT;
    if ((int32_t)bytes < 0)
        return -EINVAL;
    if (level == SOL_SOCKET && option == SO_PEERGROUPS)
        return give_peer_groups(socket, told, bytes, room_at);
    error = tell_any(socket, level, option, value, &bytes);
    if (error != 0)
        return error;
    bool given = program_give(told, value, bytes) && program_give(room_at, &bytes, sizeof bytes);
    return given ? 0 : -EFAULT;
}
