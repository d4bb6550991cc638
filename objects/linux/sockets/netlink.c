#include "objects/linux/sockets/netlink.h"

#include <asm-generic/errno.h>
#include <linux/poll.h>
#include <stdlib.h>
#include <string.h>

#include "objects/core/abi_calls.h"
#include "objects/core/console.h"
#include "objects/linux/files/file.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/namespaces/pid_namespace.h"
#include "objects/linux/sockets/filter.h"

struct queued_message {
    struct queued_message *next;
    size_t bytes;
    uint8_t data[];
};

struct netlink_socket {
    struct socket socket;
    uint32_t port, groups;               /* port 0: it has none yet */
    struct queued_message *first, *last; /* `last` counts if there is a first one */
    size_t queued_bytes;
    int failure; /* pending error */
    int reserved;
};

static struct netlink_socket *netlink_of(const struct socket *socket)
{
    return (struct netlink_socket *)(uintptr_t)socket;
}

static size_t aligned(size_t bytes)
{
    return (bytes + NLMSG_ALIGNTO - 1) / NLMSG_ALIGNTO * NLMSG_ALIGNTO;
}

/* --- Names ------------------------------------------------------------------------------------ */

static bool is_taken(const struct socket *own, uint32_t port)
{
    const struct socket *other = sockets_next(NULL);
    while (other != NULL && (other->kind != KIND_NETLINK || other->protocol != own->protocol ||
                             other->netns != own->netns || netlink_of(other)->port != port))
        other = sockets_next(other);
    return other != NULL;
}

/* The first socket of a process has its number; others have negative ones. */
static void take_port(struct socket *socket)
{
    if (netlink_of(socket)->port != 0)
        return;
    uint32_t port = (uint32_t)pid_of(process_current()->id);
    while (is_taken(socket, port)) {
        abi_entropy(&port, sizeof port); /* trying them in order would take one step for each */
        port = (uint32_t)-4096 - port % (1u << 30);
    }
    netlink_of(socket)->port = port;
}

static int64_t take_name(const struct address *address, struct sockaddr_nl *name)
{
    memcpy(name, address->data, sizeof *name);
    return address->bytes < sizeof *name || address->family != AF_NETLINK ? -EINVAL : 0;
}

static void make_name(uint32_t port, uint32_t groups, struct address *address)
{
    const struct sockaddr_nl name = {AF_NETLINK, 0, port, groups};
    address->bytes = sizeof name;
    memcpy(address->data, &name, sizeof name);
}

static int64_t netlink_bind(struct socket *socket, const struct address *address)
{
    struct netlink_socket *netlink = netlink_of(socket);
    struct sockaddr_nl name;
    if (take_name(address, &name) != 0 || (netlink->port != 0 && name.nl_pid != netlink->port))
        return -EINVAL;
    if (netlink->port == 0 && name.nl_pid != 0 && is_taken(socket, name.nl_pid))
        return -EADDRINUSE;
    netlink->port = name.nl_pid;
    netlink->groups = name.nl_groups;
    take_port(socket);
    return 0;
}

/* Only the kernel can be spoken to. */
static int64_t netlink_connect(struct socket *socket, const struct address *address)
{
    struct sockaddr_nl name;
    if (address->bytes >= sizeof address->family && address->family == AF_UNSPEC)
        return 0;
    if (take_name(address, &name) != 0)
        return -EINVAL;
    take_port(socket);
    return name.nl_pid != 0 || name.nl_groups != 0 ? -EPERM : 0;
}

static int64_t netlink_name(const struct socket *socket, bool peer, struct address *address)
{
    make_name(peer ? 0 : netlink_of(socket)->port, peer ? 0 : netlink_of(socket)->groups, address);
    return 0;
}

/* --- Answers ---------------------------------------------------------------------------------- */

void netlink_add(struct netlink_answer *answer, const void *data, size_t bytes)
{
    CHECK(answer->bytes + aligned(bytes) <= sizeof answer->data);
    memset(answer->data + answer->bytes, 0, aligned(bytes));
    memcpy(answer->data + answer->bytes, data, bytes);
    answer->bytes += aligned(bytes);
}

void netlink_add_attribute(struct netlink_answer *answer, unsigned type, const void *data,
                           size_t bytes)
{
    const struct nlattr head = {(uint16_t)(sizeof head + bytes), (uint16_t)type};
    netlink_add(answer, &head, sizeof head);
    netlink_add(answer, data, bytes);
}

static void queue(const struct netlink_request *request, unsigned type, unsigned flags,
                  const struct netlink_answer *answer)
{
    struct netlink_socket *netlink = netlink_of(request->socket);
    const struct nlmsghdr head = {(uint32_t)(sizeof head + answer->bytes), (uint16_t)type,
                                  (uint16_t)flags, request->head.nlmsg_seq, netlink->port};
    bool has_room = netlink->queued_bytes + head.nlmsg_len <= NETLINK_QUEUED_BYTES_MAX;
    struct queued_message *reported = has_room ? malloc(sizeof *reported + head.nlmsg_len) : NULL;
    if (reported == NULL) {
        netlink->failure = ENOBUFS;
        return;
    }
    *reported = (struct queued_message){.bytes = head.nlmsg_len};
    memcpy(reported->data, &head, sizeof head);
    memcpy(reported->data + sizeof head, answer->data, answer->bytes);
    if (!filter_passes(request->socket, reported->data, &reported->bytes)) {
        free(reported);
        return;
    }
    if (netlink->first == NULL)
        netlink->first = reported;
    else
        netlink->last->next = reported;
    netlink->last = reported;
    netlink->queued_bytes += reported->bytes;
}

void netlink_report(const struct netlink_request *request, unsigned type,
                    const struct netlink_answer *answer)
{
    queue(request, type, request->wants_all ? NLM_F_MULTI : 0, answer);
}

/* An error comes with the request, where that is short. */
static void tell_end(const struct netlink_request *request, int32_t error)
{
    struct netlink_answer answer = {.bytes = 0};
    netlink_add(&answer, &error, sizeof error);
    if (error == 0 && request->wants_all) {
        netlink_report(request, NLMSG_DONE, &answer);
    } else if (error != 0 || (request->head.nlmsg_flags & NLM_F_ACK) != 0) {
        netlink_add(&answer, &request->head, sizeof request->head);
        bool quotes = error != 0 && aligned(request->bytes) <= sizeof answer.data - answer.bytes;
        if (quotes)
            netlink_add(&answer, request->body, request->bytes);
        queue(request, NLMSG_ERROR, quotes ? 0 : NLM_F_CAPPED, &answer);
    }
}

/* --- Requests --------------------------------------------------------------------------------- */

const uint8_t *netlink_attribute(const struct netlink_request *request, size_t fixed_bytes,
                                 unsigned type, size_t *bytes)
{
    struct nlattr head;
    for (size_t at = aligned(fixed_bytes); at + sizeof head <= request->bytes;
         at += aligned(head.nla_len)) {
        memcpy(&head, request->body + at, sizeof head);
        if (head.nla_len < sizeof head || head.nla_len > request->bytes - at)
            return NULL;
        if (head.nla_type == type) {
            *bytes = head.nla_len - sizeof head;
            return request->body + at + sizeof head;
        }
    }
    return NULL;
}

static void answer_request(struct netlink_request *request)
{
    unsigned flags = request->head.nlmsg_flags;
    int error = 0;
    if ((flags & NLM_F_REQUEST) != 0 && request->head.nlmsg_type >= NLMSG_MIN_TYPE) {
        request->wants_all = (flags & NLM_F_DUMP) != 0 && netlink_is_query(request);
        error =
            request->socket->protocol == NETLINK_ROUTE ? netlink_answer_routes(request) : -ENOENT;
    }
    tell_end(request, error);
}

/* What is no whole message is passed over, as on Linux, and so is all behind a lost answer. */
static int64_t netlink_send(struct socket *socket, const void *data, size_t bytes,
                            struct ancillary *ancillary)
{
    int64_t error = ancillary != NULL && ancillary->address.bytes > 0
                        ? netlink_connect(socket, &ancillary->address)
                        : 0;
    if (error != 0 || bytes == 0)
        return error != 0 ? error : -ENODATA;
    programs_stop_writing(data, bytes);
    take_port(socket);
    struct netlink_socket *netlink = netlink_of(socket);
    int earlier_failure = netlink->failure;
    netlink->failure = 0;
    struct nlmsghdr head;
    for (size_t at = 0; at + sizeof head <= bytes && netlink->failure == 0;
         at += aligned(head.nlmsg_len)) {
        memcpy(&head, (const uint8_t *)data + at, sizeof head);
        if (head.nlmsg_len < sizeof head || head.nlmsg_len > bytes - at)
            break;
        struct netlink_request request = {socket, head, (const uint8_t *)data + at + sizeof head,
                                          head.nlmsg_len - sizeof head, false};
        answer_request(&request);
    }
    if (netlink->failure == 0)
        netlink->failure = earlier_failure;
    task_event(socket);
    return (int64_t)bytes;
}

/* --- The socket ------------------------------------------------------------------------------- */

static void drop_first(struct netlink_socket *netlink)
{
    struct queued_message *reported = netlink->first;
    netlink->first = reported->next;
    netlink->queued_bytes -= reported->bytes;
    free(reported);
}

static int netlink_take_failure(struct socket *socket)
{
    int failure = netlink_of(socket)->failure;
    netlink_of(socket)->failure = 0;
    return failure;
}

static int64_t netlink_receive(struct socket *socket, void *buffer, size_t bytes, int flags,
                               struct ancillary *ancillary)
{
    struct netlink_socket *netlink = netlink_of(socket);
    if (netlink->failure != 0)
        return -netlink_take_failure(socket);
    if (netlink->first == NULL)
        return -EAGAIN;
    size_t whole = netlink->first->bytes;
    memcpy(buffer, netlink->first->data, whole < bytes ? whole : bytes);
    if ((flags & MSG_PEEK) == 0)
        drop_first(netlink);
    if (ancillary != NULL) {
        make_name(0, 0, &ancillary->address);
        ancillary->flags |= whole > bytes ? MSG_TRUNC : 0;
        ancillary->has_sender = option_value(socket, SOL_SOCKET, SO_PASSCRED) != 0;
        const struct nl_pktinfo info = {.group = 0};
        if (option_value(socket, SOL_NETLINK, NETLINK_PKTINFO) != 0)
            ancillary_add_cmsg(ancillary, SOL_NETLINK, NETLINK_PKTINFO, &info, sizeof info);
    }
    return (int64_t)whole;
}

static int64_t netlink_shutdown(struct socket *socket, int directions)
{
    (void)socket, (void)directions;
    return -EOPNOTSUPP;
}

static unsigned netlink_ready(const struct socket *socket)
{
    const struct netlink_socket *netlink = netlink_of(socket);
    return POLLOUT | POLLWRNORM | (netlink->first != NULL ? POLLIN | POLLRDNORM : 0) |
           (netlink->failure != 0 ? POLLERR : 0);
}

static size_t netlink_unread(const struct socket *socket)
{
    const struct queued_message *first = netlink_of(socket)->first;
    return first == NULL ? 0 : first->bytes;
}

static size_t netlink_message_max(const struct socket *socket)
{
    (void)socket;
    return SEND_BUFFER_BYTES;
}

/* An address has room for the first 32 groups. */
static int64_t netlink_set(struct socket *socket, int level, int option, int value)
{
    if (level == SOL_NETLINK && option == NETLINK_ADD_MEMBERSHIP)
        netlink_of(socket)->groups |= (uint32_t)(1ull << (value - 1));
    if (level == SOL_NETLINK && option == NETLINK_DROP_MEMBERSHIP)
        netlink_of(socket)->groups &= ~(uint32_t)(1ull << (value - 1));
    return 0;
}

static void netlink_close(struct socket *socket)
{
    while (netlink_of(socket)->first != NULL)
        drop_first(netlink_of(socket));
    task_event(socket);
    socket_end(socket);
    free(socket);
}

static void netlink_opened(struct socket *socket, struct file *file)
{
    file_await(file, socket, NULL);
}

const struct socket_operations netlink_kind = {.bind = netlink_bind,
                                               .connect = netlink_connect,
                                               .send = netlink_send,
                                               .receive = netlink_receive,
                                               .shutdown = netlink_shutdown,
                                               .name = netlink_name,
                                               .ready = netlink_ready,
                                               .unread = netlink_unread,
                                               .message_max = netlink_message_max,
                                               .set = netlink_set,
                                               .take_failure = netlink_take_failure,
                                               .close = netlink_close,
                                               .opened = netlink_opened};

int64_t netlink_socket_new(int type, int protocol, struct socket **socket)
{
    if (type != SOCK_RAW && type != SOCK_DGRAM)
        return -ESOCKTNOSUPPORT;
    if (protocol != NETLINK_ROUTE && protocol != NETLINK_SOCK_DIAG &&
        protocol != NETLINK_KOBJECT_UEVENT)
        return -EPROTONOSUPPORT;
    struct netlink_socket *netlink = calloc(1, sizeof *netlink);
    if (netlink == NULL)
        return -ENOBUFS;
    socket_init(&netlink->socket, KIND_NETLINK, AF_NETLINK, type, protocol);
    *socket = &netlink->socket;
    return 0;
}
