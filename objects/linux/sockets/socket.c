/* Socket system calls common to all address families. */
#include "objects/linux/sockets/socket.h"

#include <asm-generic/errno.h>
#include <asm/ioctls.h>
#include <linux/fcntl.h>
#include <linux/sockios.h>
#include <linux/stat.h>
#include <stdlib.h>
#include <string.h>

#include "include/world/address_filter.h"
#include "include/world/container_network.h"
#include "objects/core/abi_calls.h"
#include "objects/core/gates.h"
#include "objects/linux/files/calls.h"
#include "objects/linux/files/fdtable.h"
#include "objects/linux/files/file.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/namespaces/pid_namespace.h"
#include "objects/linux/process/shortage.h"
#include "objects/linux/sockets/address_filter.h"
#include "objects/linux/sockets/calls.h"
#include "objects/linux/sockets/cursor.h"
#include "objects/linux/sockets/filter.h"
#include "objects/linux/sockets/ip.h"
#include "objects/linux/sockets/net_namespace.h"
#include "objects/linux/sockets/netlink.h"
#include "objects/linux/sockets/unix.h"

const struct socket_operations *kind_of(const struct socket *socket)
{
    static const struct socket_operations *const kinds[KINDS] = {[KIND_TCP] = &tcp_kind,
                                                                 [KIND_UDP] = &udp_kind,
                                                                 [KIND_UNIX] = &unix_kind,
                                                                 [KIND_NETLINK] = &netlink_kind};
    return kinds[socket->kind];
}

bool socket_is_ip(const struct socket *socket)
{
    return socket->kind == KIND_TCP || socket->kind == KIND_UDP;
}

/* --- As files --------------------------------------------------------------------------------- */

static int64_t socket_read(struct file *file, void *buffer, size_t bytes)
{
    struct socket *socket = file->state;
    int64_t got = kind_of(socket)->receive(socket, buffer, bytes, 0, NULL);
    return got > 0 && (size_t)got > bytes ? (int64_t)bytes : got;
}

static int64_t socket_write(struct file *file, const void *data, size_t bytes)
{
    struct socket *socket = file->state;
    return kind_of(socket)->send(socket, data, bytes, NULL);
}

static int64_t receive_data(struct file *file, struct cursor *cursor)
{
    struct ancillary ancillary = {.file_count = 0};
    int64_t got = socket_receive(file->state, cursor, 0, &ancillary);
    ancillary_drop_files(&ancillary);
    return got;
}

/* Not inlined, so that other reads need no stack frame. */
static __attribute__((noinline)) int64_t read_to_low_water(struct file *file, uint64_t to,
                                                           size_t bytes)
{
    struct cursor cursor;
    cursor_of_buffer(&cursor, to, bytes);
    return program_could_have(to, bytes) ? receive_data(file, &cursor) : -EFAULT;
}

static int64_t socket_read_call(struct file *file, uint64_t to, size_t bytes)
{
    const struct socket *socket = file->state;
    return socket->has_low_water && bytes > 0 ? read_to_low_water(file, to, bytes)
                                              : file_read(file, to, bytes);
}

/* All buffers belong to one message. */
static int64_t socket_readv(struct file *file, uint64_t iov, int count)
{
    struct cursor cursor;
    int64_t error = cursor_of_iovecs(&cursor, iov, count);
    return error != 0 || cursor.bytes == 0 ? error : receive_data(file, &cursor);
}

static int64_t socket_writev(struct file *file, uint64_t iov, int count)
{
    struct cursor cursor;
    struct ancillary ancillary = {.file_count = 0};
    int64_t error = cursor_of_iovecs(&cursor, iov, count);
    return error != 0 || cursor.bytes == 0 ? error
                                           : socket_send(file->state, &cursor, 0, &ancillary);
}

static unsigned socket_ready(struct file *file)
{
    const struct socket *socket = file->state;
    return kind_of(socket)->ready(socket);
}

static uint64_t socket_due_ns(const struct file *file)
{
    const struct socket *socket = file->state;
    const struct socket_operations *kind = kind_of(socket);
    return kind->due_ns == NULL ? ABI_NEVER : kind->due_ns(socket);
}

static void socket_close(struct file *file)
{
    struct socket *socket = file->state;
    kind_of(socket)->close(socket);
}

static int64_t give(uint64_t to, const void *what, size_t bytes)
{
    return program_give(to, what, bytes) ? 0 : -EFAULT;
}

static int64_t socket_control(struct file *file, uint64_t request, uint64_t argument)
{
    const struct socket *socket = file->state;
    int32_t reported = 0;
    switch ((uint32_t)request) {
    case FIONREAD:
        if (socket->listens)
            return -EINVAL;
        reported = (int32_t)(socket->type == SOCK_SEQPACKET ? end_of(socket)->unread
                             : socket->kind == KIND_TCP     ? tcp_readable_bytes(socket)
                                                            : kind_of(socket)->unread(socket));
        return give(argument, &reported, sizeof reported);
    case TIOCOUTQ:
        if (socket->kind == KIND_TCP && socket->listens)
            return -EINVAL;
        reported =
            (int32_t)(socket->kind == KIND_UNIX ? unix_in_flight(socket) : ip_in_flight(socket));
        return give(argument, &reported, sizeof reported);
    case SIOCOUTQNSD: {
        struct tcp_info info;
        if (socket->kind != KIND_TCP || socket->listens)
            return socket->kind == KIND_TCP ? -EINVAL : -ENOTTY;
        tcp_describe(socket, &info);
        return give(argument, &info.tcpi_notsent_bytes, sizeof info.tcpi_notsent_bytes);
    }
    case SIOCATMARK:
        if (kind_of(socket)->is_at_mark == NULL)
            return -ENOTTY;
        reported = kind_of(socket)->is_at_mark(socket);
        return give(argument, &reported, sizeof reported);
    case SIOCGSTAMPNS_OLD:
    case SIOCGSTAMP_OLD: {
        uint64_t unit_ns = (uint32_t)request == SIOCGSTAMP_OLD ? 1000 : 1;
        uint64_t ns = socket->kind == KIND_UDP ? udp_last_ns(socket) : 0;
        const int64_t time[2] = {(int64_t)(ns / 1000000000u),
                                 (int64_t)(ns % 1000000000u / unit_ns)};
        return ns == 0 ? -ENOENT : give(argument, time, sizeof time);
    }
    case BRIDGE_JOIN:
    case BRIDGE_PUBLISH:
    case BRIDGE_ISOLATE:
    case BRIDGE_BAR:
    case BRIDGE_NARROW:
        return net_namespace_control(socket, (uint32_t)request, argument);
    case ADDRESS_FILTER_SET:
        return address_filter_set(argument);
    default:
        return interfaces_control(socket->netns, request, argument);
    }
}

KEPT(112)
static const struct file_operations socket_operations = {.mode = S_IFSOCK | 0777,
                                                         .read = socket_read,
                                                         .tolerates_races = true,
                                                         .write = socket_write,
                                                         .poll = socket_ready,
                                                         .due_ns = socket_due_ns,
                                                         .ioctl = socket_control,
                                                         .close = socket_close,
                                                         .read_call = socket_read_call,
                                                         .readv_call = socket_readv,
                                                         .writev_call = socket_writev,
                                                         .must_linger = socket_must_linger,
                                                         .linger = socket_linger};

struct socket *socket_of_file(const struct file *file)
{
    return file->kind == &socket_operations ? file->state : NULL;
}

static struct socket *sockets;
static uint32_t socket_count; /* without those that an earlier release made */

uint64_t sockets_sum(uint32_t user, uint64_t (*weigh)(const struct socket *socket))
{
    uint64_t sum = 0;
    for (const struct socket *socket = sockets; socket != NULL; socket = socket->next)
        sum += socket->user == user && !socket_is_exempt(socket) ? weigh(socket) : 0;
    return sum;
}

static uint64_t weigh_socket(const struct socket *socket)
{
    (void)socket;
    return 1;
}

static uint64_t count_sockets(uint32_t user)
{
    return sockets_sum(user, weigh_socket);
}

bool sockets_admit(void)
{
    return shortage_admits(SHORTAGE_SOCKETS, socket_count, 1, SOCKETS_MAX, count_sockets);
}

void sockets_tidy(void)
{
    end_lost_sockets_in_time();
    ip_note_shortages();
}

const struct socket *sockets_next(const struct socket *previous)
{
    return previous == NULL ? sockets : previous->next;
}

void socket_end(struct socket *socket)
{
    free(socket->peer_groups);
    filter_release(socket);
    address_filter_leave(socket);
    netns_release(socket->netns, socket_is_ip(socket));
    socket_count -= socket_count > 0;
    shortage_released(SHORTAGE_SOCKETS, socket_count, SOCKETS_MAX);
    *socket->link = socket->next;
    if (socket->next != NULL)
        socket->next->link = socket->link;
}

void socket_init(struct socket *socket, uint32_t kind, int family, int type, int protocol)
{
    socket->kind = kind;
    socket->family = family;
    socket->type = type;
    socket->protocol = protocol;
    socket->user = credentials_current()->uids[EFFECTIVE];
    socket->is_confined = pid_namespace_confines_caller();
    socket->next = sockets;
    socket->link = &sockets;
    if (sockets != NULL)
        sockets->link = &socket->next;
    sockets = socket;
    socket_count++;
    socket->peer = (struct ucred){0, UINT32_MAX, UINT32_MAX};
    options_init(socket);
}

bool socket_is_exempt(const struct socket *socket)
{
    return socket->user == 0 && !socket->is_confined;
}

struct file *socket_add_file(struct socket *socket, uint32_t flags)
{
    struct file *file = file_new(&socket_operations, (flags & O_NONBLOCK) | O_RDWR, socket);
    if (file == NULL)
        return NULL;
    socket->file = file;
    file->no_sigpipe = socket->type != SOCK_STREAM;
    kind_of(socket)->opened(socket, file);
    return file;
}

int64_t socket_install_fd(struct socket *socket, uint32_t flags)
{
    struct file *file = socket_add_file(socket, flags);
    if (file == NULL)
        kind_of(socket)->close(socket);
    return file_install_fd(file, 0, (flags & O_CLOEXEC) != 0);
}

struct ucred ucred_current(void)
{
    const struct credentials *cred = credentials_current();
    return (struct ucred){process_current()->id, cred->uids[EFFECTIVE], cred->gids[EFFECTIVE]};
}

struct socket *socket_of_fd(int fd, int64_t *error)
{
    const struct file *file = file_of(fd);
    struct socket *socket = file == NULL ? NULL : socket_of_file(file);
    *error = file == NULL ? -EBADF : socket == NULL ? -ENOTSOCK : 0;
    return socket;
}

/* --- Creation --------------------------------------------------------------------------------- */

static int64_t make_socket(int family, uint32_t type, int protocol, struct socket **socket)
{
    const unsigned netns = net_namespace_current();
    int kind = (int)(type & SOCK_TYPE_MASK);
    if ((type & ~(uint32_t)(SOCK_TYPE_MASK | O_NONBLOCK | O_CLOEXEC)) != 0 || kind > SOCK_PACKET)
        return -EINVAL;
    if (!sockets_admit())
        return -ENFILE;
    if (family == AF_UNIX) {
        if (protocol != 0 && protocol != AF_UNIX)
            return -EPROTONOSUPPORT;
        kind = kind == SOCK_RAW ? SOCK_DGRAM : kind;
        if (kind != SOCK_STREAM && kind != SOCK_DGRAM && kind != SOCK_SEQPACKET)
            return -ESOCKTNOSUPPORT;
        *socket = unix_socket_new(kind);
    } else if (family == AF_INET || family == AF_INET6) {
        if (protocol < 0 || protocol >= IPPROTO_MAX)
            return -EINVAL;
        if (kind != SOCK_STREAM && kind != SOCK_DGRAM && kind != SOCK_RAW)
            return -ESOCKTNOSUPPORT;
        int usual = kind == SOCK_STREAM ? IPPROTO_TCP : IPPROTO_UDP;
        bool is_icmp = protocol == (family == AF_INET ? IPPROTO_ICMP : IPPROTO_ICMPV6);
        if (kind == SOCK_RAW && protocol != 0 &&
            !credentials_capable(credentials_current(), CAP_NET_RAW))
            return -EPERM;
        if (is_icmp ? kind == SOCK_STREAM
                    : kind == SOCK_RAW || (protocol != 0 && protocol != usual))
            return -EPROTONOSUPPORT;
        *socket = ip_socket_new(family, kind, is_icmp ? protocol : usual, netns);
    } else {
        int64_t error =
            family == AF_NETLINK ? netlink_socket_new(kind, protocol, socket) : -EAFNOSUPPORT;
        if (error != 0)
            return error;
    }
    if (*socket == NULL)
        return -ENOBUFS;
    socket_set_netns(*socket, netns);
    if (socket_is_ip(*socket))
        address_filter_join(*socket, NULL);
    return 0;
}

int64_t linux_socket(int family, uint32_t type, int protocol)
{
    struct socket *socket;
    int64_t error = make_socket(family, type, protocol, &socket);
    return error != 0 ? error : socket_install_fd(socket, type);
}

int64_t linux_socketpair(int family, uint32_t type, int protocol, uint64_t numbers)
{
    struct socket *one, *other;
    int64_t error = make_socket(family, type, protocol, &one);
    if (error != 0)
        return error;
    if (family != AF_UNIX) {
        kind_of(one)->close(one);
        return -EOPNOTSUPP;
    }
    if (make_socket(family, type, protocol, &other) != 0) {
        kind_of(one)->close(one);
        return -ENOMEM;
    }
    if (!unix_sockets_pair(one, other)) {
        kind_of(one)->close(one);
        kind_of(other)->close(other);
        return -ENOMEM;
    }
    int64_t first = socket_install_fd(one, type), second = socket_install_fd(other, type);
    const int32_t reported[2] = {(int32_t)first, (int32_t)second};
    error = first < 0 ? first : second < 0 ? second : give(numbers, reported, sizeof reported);
    if (error != 0) {
        (void)linux_close((int)first);
        (void)linux_close((int)second);
    }
    return error;
}

/* --- Connections ------------------------------------------------------------------------------ */

int64_t linux_bind(int fd, uint64_t user_at, uint32_t bytes)
{
    int64_t error;
    struct address address;
    struct socket *socket = socket_of_fd(fd, &error);
    if (error == 0)
        error = address_take(&address, user_at, bytes);
    return error != 0 ? error : kind_of(socket)->bind(socket, &address);
}

int64_t linux_listen(int fd, int backlog)
{
    int64_t error;
    struct socket *socket = socket_of_fd(fd, &error);
    if (error != 0)
        return error;
    const struct socket_operations *kind = kind_of(socket);
    error = kind->listen == NULL ? -EOPNOTSUPP : kind->listen(socket, backlog);
    if (error == 0)
        socket->listens = true;
    return error;
}

int64_t socket_wait(struct file *file, const void *what, int flags, uint64_t deadline_ns)
{
    if ((file->flags & O_NONBLOCK) != 0 || (flags & MSG_DONTWAIT) != 0 ||
        abi_clock() >= deadline_ns)
        return -EAGAIN;
    uint64_t due_ns = file_due_ns(file);
    int64_t error = file_wait(file, what, due_ns < deadline_ns ? due_ns : deadline_ns);
    return error == -ERESTARTSYS && deadline_ns != ABI_NEVER ? -EINTR : error;
}

/* Without a free descriptor the connection stays in the queue. */
static int64_t accept_once(struct socket *socket, struct socket **accepted)
{
    int64_t number = number_give(process_current(), socket->file, 0, false);
    if (number < 0)
        return number;
    (void)number_take(process_current(), (int)number);
    return kind_of(socket)->accept(socket, accepted);
}

int64_t linux_accept4(int fd, uint64_t user_at, uint64_t room_at, uint32_t flags)
{
    int64_t error;
    struct socket *socket = socket_of_fd(fd, &error), *accepted;
    if (error != 0)
        return error;
    const struct socket_operations *kind = kind_of(socket);
    if ((flags & ~(uint32_t)(O_NONBLOCK | O_CLOEXEC)) != 0)
        return -EINVAL;
    if (kind->accept == NULL)
        return -EOPNOTSUPP;
    struct file *file = socket->file;
    uint64_t deadline_ns = file_deadline(file->read_timeout_ns);
    while ((error = accept_once(socket, &accepted)) == -EAGAIN) {
        error = socket_wait(file, file->awaited, 0, deadline_ns);
        if (error != 0)
            return error;
    }
    if (error != 0)
        return error;
    memcpy(accepted->values, socket->values, sizeof accepted->values);
    memcpy(accepted->linger, socket->linger, sizeof accepted->linger);
    accepted->has_low_water = socket->has_low_water;
    accepted->congestion = socket->congestion;
    int64_t given = socket_install_fd(accepted, flags);
    if (given >= 0 && socket->kind == KIND_TCP) {
        accepted->file->read_timeout_ns = file->read_timeout_ns;
        accepted->file->write_timeout_ns = file->write_timeout_ns;
    }
    if (given < 0 || user_at == 0)
        return given;
    struct address address;
    error = kind_of(accepted)->name(accepted, true, &address);
    error = error != 0 ? -ECONNABORTED : address_copy_out(&address, user_at, room_at);
    if (error != 0)
        (void)linux_close((int)given); /* as Linux does: the connection is lost */
    return error != 0 ? error : given;
}

int64_t linux_accept(int number, uint64_t address, uint64_t room_at)
{
    return linux_accept4(number, address, room_at, 0);
}

int64_t linux_connect(int fd, uint64_t user_at, uint32_t bytes)
{
    int64_t error;
    struct address address;
    struct socket *socket = socket_of_fd(fd, &error);
    if (error == 0)
        error = address_take(&address, user_at, bytes);
    if (error != 0)
        return error;
    const struct socket_operations *kind = kind_of(socket);
    struct file *file = socket->file;
    uint64_t deadline_ns = file_deadline(file->write_timeout_ns);
    while ((error = kind->connect(socket, &address)) == -EAGAIN) { /* others are first */
        error = socket_wait(file, file->awaited_too, 0, deadline_ns);
        if (error != 0)
            return error;
    }
    if (error == -EALREADY && (file->flags & O_NONBLOCK) == 0)
        error = -EINPROGRESS;
    if (error != -EINPROGRESS || (file->flags & O_NONBLOCK) != 0)
        return error;
    while ((error = kind->connected(socket)) == -EAGAIN) {
        error = socket_wait(file, file->awaited, 0, deadline_ns);
        if (error != 0)
            return error == -EAGAIN ? -EINPROGRESS : error;
    }
    return error;
}

static int64_t report_name(int fd, bool peer, uint64_t user_at, uint64_t room_at)
{
    int64_t error;
    struct address address;
    const struct socket *socket = socket_of_fd(fd, &error);
    if (error != 0)
        return error;
    const struct socket_operations *kind = kind_of(socket);
    if (peer && kind->phase != NULL && kind->phase(socket) == TCP_CLOSE)
        return -ENOTCONN;
    error = kind->name(socket, peer, &address);
    return error != 0 ? error : address_copy_out(&address, user_at, room_at);
}

int64_t linux_getsockname(int number, uint64_t address, uint64_t room_at)
{
    return report_name(number, false, address, room_at);
}

int64_t linux_getpeername(int number, uint64_t address, uint64_t room_at)
{
    return report_name(number, true, address, room_at);
}

int64_t linux_shutdown(int fd, int how)
{
    int64_t error;
    struct socket *socket = socket_of_fd(fd, &error);
    if (error != 0)
        return error;
    if (how < SHUT_RD || how > SHUT_RDWR)
        return -EINVAL;
    return kind_of(socket)->shutdown(socket, how + 1);
}
