#include "objects/linux/sockets/ip.h"

#include <asm-generic/errno.h>
#include <linux/poll.h>
#include <lwip/memp.h>
#include <stdlib.h>
#include <string.h>

#include "objects/core/limits.h"
#include "objects/linux/files/file.h"
#include "objects/linux/lib/table_use.h"
#include "objects/linux/memory/frames.h"
#include "objects/linux/process/shortage.h"
#include "objects/linux/sockets/defaults.h"
#include "objects/network/datagram/datagram.h"
#include "objects/network/network.h"
#include "objects/network/pools.h"
#include "objects/network/stream.h"
#include "objects/network/tunables.h"

int64_t error_of(enum network_status status)
{
    static const int errors[] = {[NETWORK_OK] = 0,
                                 [NETWORK_WAIT] = -EAGAIN,
                                 [NETWORK_FULL] = -ENOBUFS,
                                 [NETWORK_IN_USE] = -EADDRINUSE,
                                 [NETWORK_UNREACHABLE] = -ENETUNREACH,
                                 [NETWORK_REFUSED] = -ECONNREFUSED,
                                 [NETWORK_RESET] = -ECONNRESET,
                                 [NETWORK_ABORTED] = -ECONNABORTED,
                                 [NETWORK_TIMED_OUT] = -ETIMEDOUT,
                                 [NETWORK_BROKEN] = -EPIPE,
                                 [NETWORK_NOT_CONNECTED] = -ENOTCONN,
                                 [NETWORK_CONNECTED] = -EISCONN,
                                 [NETWORK_CONNECTING] = -EALREADY,
                                 [NETWORK_TOO_LONG] = -EMSGSIZE,
                                 [NETWORK_INVALID] = -EINVAL,
                                 [NETWORK_NO_HOST] = -EHOSTUNREACH};
    return errors[status];
}

unsigned events_of(unsigned ready)
{
    return ((ready & NETWORK_READABLE) != 0 ? POLLIN | POLLRDNORM : 0) |
           ((ready & NETWORK_WRITABLE) != 0 ? POLLOUT | POLLWRNORM : 0) |
           ((ready & NETWORK_HUNG_UP) != 0 ? POLLHUP : 0) |
           ((ready & NETWORK_ENDED) != 0 ? POLLRDHUP : 0) |
           ((ready & NETWORK_FAILED) != 0 ? POLLERR : 0);
}

struct ip_socket *ip_of(const struct socket *socket)
{
    return (struct ip_socket *)(uintptr_t)socket;
}

void ip_opened(struct socket *socket, struct file *file)
{
    const struct ip_socket *ip = ip_of(socket);
    file_await(file, ip->stream != NULL ? (const void *)ip->stream : ip->dgram_socket, NULL);
}

/* --- Addresses -------------------------------------------------------------------------------- */

unsigned ip_device(const struct socket *socket)
{
    return (unsigned)option_value(socket, SOL_SOCKET, SO_BINDTOIFINDEX);
}

static bool is_icmp(const struct socket *socket)
{
    return socket->protocol == IPPROTO_ICMP || socket->protocol == IPPROTO_ICMPV6;
}

static bool is_only6(const struct socket *socket)
{
    return socket->family == AF_INET6 &&
           (is_icmp(socket) || option_value(socket, IPPROTO_IPV6, IPV6_V6ONLY) != 0);
}

static struct endpoint local_of(const struct socket *socket)
{
    const struct ip_socket *ip = ip_of(socket);
    struct endpoint local;
    if (ip->stream != NULL)
        stream_local(ip->stream, &local);
    else
        dgram_local(ip->dgram_socket, &local);
    return local;
}

bool ip_has_port(const struct socket *socket)
{
    return local_of(socket).port != 0;
}

bool ip_remote(const struct socket *socket, struct endpoint *remote)
{
    const struct ip_socket *ip = ip_of(socket);
    return ip->stream != NULL ? stream_remote(ip->stream, remote)
                              : dgram_remote(ip->dgram_socket, remote);
}

struct endpoint ip_as_bound(const struct socket *socket, struct endpoint local)
{
    if (local.version == ENDPOINT_IP6 && endpoint_is_any(&local) && !is_only6(socket))
        local.version = ENDPOINT_BOTH;
    return local;
}

static int64_t bind_to(struct socket *socket, struct endpoint given)
{
    struct ip_socket *ip = ip_of(socket);
    struct endpoint local = ip_as_bound(socket, given);
    if (socket->type == SOCK_RAW)
        local.port = (uint16_t)socket->protocol; /* as Linux shows it */
    return error_of(ip->stream != NULL ? stream_bind(ip->stream, &local)
                                       : dgram_bind(ip->dgram_socket, &local));
}

int64_t ip_take_port(struct socket *socket)
{
    struct endpoint local = ip_of(socket)->bound;
    local.port = 0;
    return ip_has_port(socket) ? 0 : bind_to(socket, local);
}

static bool overlap(const struct endpoint *one, const struct endpoint *other)
{
    if (one->port != other->port || one->version == ENDPOINT_BOTH ||
        other->version == ENDPOINT_BOTH)
        return one->port == other->port;
    return one->version == other->version &&
           (endpoint_is_any(one) || endpoint_is_any(other) ||
            memcmp(one->address6, other->address6, endpoint_bytes(one)) == 0);
}

/* Only programs of one user share a port. SO_REUSEADDR has no such rule, but never reaches a port
 * where somebody listens. */
bool ip_is_another_users(const struct socket *socket, const struct endpoint *local)
{
    if (local->port == 0 || option_value(socket, SOL_SOCKET, SO_REUSEPORT) == 0)
        return false;
    bool reuses = option_value(socket, SOL_SOCKET, SO_REUSEADDR) != 0;
    for (const struct socket *other = sockets_next(NULL); other != NULL;
         other = sockets_next(other)) {
        if (other->kind != socket->kind || other->protocol != socket->protocol ||
            other->user == socket->user || other->netns != socket->netns ||
            (other->kind == KIND_TCP && !other->listens && !ip_of(other)->is_bound))
            continue;
        const struct endpoint its = ip_as_bound(other, local_of(other));
        if (overlap(&its, local) && !netns_is_resolver(other->netns, &its) &&
            (other->listens || !reuses || option_value(other, SOL_SOCKET, SO_REUSEADDR) == 0))
            return true;
    }
    return false;
}

static int64_t may_bind(const struct socket *socket, const struct endpoint *local)
{
    bool is_free = option_value(socket, IPPROTO_IP, IP_FREEBIND) != 0 ||
                   option_value(socket, IPPROTO_IPV6, IPV6_FREEBIND) != 0 ||
                   (local->version == ENDPOINT_IP4 && tunable_get(TUNABLE_NONLOCAL_BIND) != 0);
    if (socket->kind == KIND_TCP && local->version == ENDPOINT_IP6 && endpoint_is_group(local))
        return -EINVAL;
    if (!is_icmp(socket) && routes_is_for_many(local) && socket->netns == NETNS_FIRST)
        is_free = true;
    if ((ip_has_port(socket) && socket->type != SOCK_RAW) ||
        (local->version == ENDPOINT_IP4 && is_only6(socket)))
        return -EINVAL;
    if (!endpoint_is_any(local) && !routes_is_own(socket->netns, local) && !is_free)
        return -EADDRNOTAVAIL;
    if (is_icmp(socket))
        return 0;
    if (local->port != 0 && local->port < tunable_get(TUNABLE_UNPRIVILEGED_PORT_START) &&
        netns_host(socket->netns) == 0 &&
        !credentials_capable(credentials_current(), CAP_NET_BIND_SERVICE))
        return -EACCES;
    if (socket->kind == KIND_TCP && local->port == SSH_PORT && socket->netns == NETNS_FIRST)
        return -EADDRINUSE; /* also of IPv6: clients would meet two servers, with two host keys */
    const struct endpoint wanted = ip_as_bound(socket, *local);
    return ip_is_another_users(socket, &wanted) ? -EADDRINUSE : 0;
}

int64_t ip_bind(struct socket *socket, const struct address *given)
{
    struct ip_socket *ip = ip_of(socket);
    struct endpoint local;
    struct address address = *given;
    if (socket->family == AF_INET && address.family == AF_UNSPEC) /* as old programs say it */
        address.family = AF_INET;
    int64_t error = address_endpoint(&address, socket->family, &local);
    if (error == 0 && given->family == AF_UNSPEC && !endpoint_is_any(&local))
        return -EAFNOSUPPORT;
    if (error != 0)
        return error == -ENETUNREACH ? -EADDRNOTAVAIL : error;
    error = may_bind(socket, &local);
    bool defers = local.port == 0 && !is_icmp(socket) &&
                  option_value(socket, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT) != 0;
    if (error == 0 && !defers)
        error = bind_to(socket, local);
    if (error == 0) {
        ip->bound = local;
        ip->is_bound = true;
    }
    return error;
}

/* A socket of IPv6 that has an address of one kind reaches only that kind. */
int64_t remote_of(const struct socket *socket, const struct address *address,
                  struct endpoint *remote)
{
    const struct endpoint *bound = &ip_of(socket)->bound;
    bool datagrams = socket->type == SOCK_DGRAM;
    int family =
        datagrams && address->bytes >= 16 && address->family == AF_INET ? AF_INET : socket->family;
    int64_t error = address_endpoint(address, family, remote);
    if (error != 0)
        return error;
    bool is_any = endpoint_is_any(remote);
    if (is_any && bound->version == ENDPOINT_IP4 && remote->version == ENDPOINT_IP4 &&
        !endpoint_is_any(bound) && !routes_is_for_many(bound))
        memcpy(remote->address, bound->address, sizeof remote->address);
    else if (is_any && (remote->version == ENDPOINT_IP4 || bound->version == ENDPOINT_IP4))
        *remote = (struct endpoint){.address = {127, 0, 0, 1}, .port = remote->port};
    else if (is_any)
        remote->address6[sizeof remote->address6 - 1] = 1;
    if (remote->version == ENDPOINT_IP6)
        return bound->version == ENDPOINT_IP4 ? -EAFNOSUPPORT : 0;
    bool has_six = bound->version == ENDPOINT_IP6 && (!endpoint_is_any(bound) || is_only6(socket));
    return has_six ? -ENETUNREACH : 0;
}

int64_t ip_route_to(const struct socket *socket, const struct endpoint *remote,
                    const struct endpoint *source, struct route *route)
{
    if (!routes_find(socket->netns, remote, route))
        return -ENETUNREACH;
    unsigned device = ip_device(socket);
    const unsigned owner = netns_of_target(socket->netns, remote);
    if (owner == NETNS_ABSENT || !netns_reaches(socket->netns, owner))
        return -EHOSTUNREACH;
    if (device != 0 && routes_is_on_bridge(remote))
        return -ENETUNREACH;
    if ((device != 0 && device != routes_link_of(remote)) ||
        (!endpoint_is_any(&route->gateway) && option_value(socket, SOL_SOCKET, SO_DONTROUTE) != 0))
        return -ENETUNREACH;
    if (source == NULL || endpoint_is_any(source))
        source = &ip_of(socket)->bound;
    if (endpoint_is_any(source) || routes_is_for_many(source))
        return 0;
    bool loops = endpoint_is_loopback(source);
    if (source->version != remote->version || !routes_is_own(socket->netns, source) ||
        (loops && route->link != LINK_LOOP) ||
        (socket->netns == NETNS_FIRST && owner == NETNS_OUTSIDE && routes_is_on_bridge(source)))
        return source->version == ENDPOINT_IP4 ? -EINVAL : -ENETUNREACH;
    if (source->version == ENDPOINT_IP6 && loops != endpoint_is_loopback(remote))
        return -ENETUNREACH; /* lwIP keeps ::1 apart from all other addresses */
    if (owner == NETNS_OUTSIDE &&
        (routes_link_of(source) == LINK_VLAN) != (route->link == LINK_VLAN))
        return -ENETUNREACH; /* the node would drop it */
    route->source = *source;
    route->source.port = 0;
    return 0;
}

int64_t ip_name(const struct socket *socket, bool peer, struct address *address)
{
    struct endpoint local = local_of(socket), remote;
    bool connected = ip_remote(socket, &remote);
    if (peer && (!connected || remote.port == 0))
        return -ENOTCONN;
    if (local.port == 0) { /* also after a failed connect */
        local = ip_of(socket)->bound;
    } else if (endpoint_is_any(&local)) {
        uint16_t port = local.port;
        local = ip_of(socket)->bound;
        local.port = port;
    }
    address_of_endpoint(peer ? &remote : &local, socket->family, address);
    return 0;
}

int64_t ip_packet_bytes_max(const struct socket *socket)
{
    struct endpoint remote;
    struct route route;
    bool has_route = ip_remote(socket, &remote) && routes_find(socket->netns, &remote, &route);
    return has_route ? (int64_t)route.packet_bytes_max : -ENOTCONN;
}

size_t ip_in_flight(const struct socket *socket)
{
    return socket->kind == KIND_TCP ? stream_in_flight(ip_of(socket)->stream) : 0;
}

/* --- Creation --------------------------------------------------------------------------------- */

static void ip_init(struct ip_socket *ip, uint32_t kind, int family, int type, int protocol)
{
    socket_init(&ip->socket, kind, family, type, protocol);
    ip->bound.version = family == AF_INET6 ? ENDPOINT_IP6 : ENDPOINT_IP4;
}

struct socket *ip_socket_of_stream(struct stream *stream, int family)
{
    struct ip_socket *ip = calloc(1, sizeof *ip);
    if (ip == NULL) {
        stream_close(stream);
        return NULL;
    }
    ip_init(ip, KIND_TCP, family, SOCK_STREAM, IPPROTO_TCP);
    ip->stream = stream;
    stream_set_owner(stream, &ip->socket);
    (void)stream_set_option(stream, STREAM_AS_LINUX, 1);
    return &ip->socket;
}

bool ip_is_ordinary(bool is_exempt, unsigned netns)
{
    return !is_exempt || netns != NETNS_FIRST;
}

bool ip_admits_connection(bool is_ordinary, bool is_new)
{
    return !is_ordinary || (network_may_hold(true, 0) && (!is_new || network_admits_ordinary()));
}

bool pools_world_is_full(void)
{
    return frames_are_exhausted();
}

/* Root's reserve of connections is not an eighth, so this is a table of which the users' share is
 * the rest. Connections in TIME-WAIT give way, and count as free. */
static struct table_use connections_use(void)
{
    const uint64_t share =
        pools_limit(MEMP_TCP_PCB) - NETWORK_CONNECTIONS_KEPT - NETWORK_CONNECTIONS_OF_ROOT;
    const uint64_t left = network_ordinary_connections_left();
    return (struct table_use){left < share ? share - left : 0, shortage_limit_for_share(share)};
}

static uint64_t weigh_connection(const struct socket *socket)
{
    if (socket->kind != KIND_TCP)
        return 0;
    return socket->listens ? stream_count_peers(ip_of(socket)->stream) : 1;
}

static uint64_t count_connections(uint32_t user)
{
    return sockets_sum(user, weigh_connection);
}

/* Root's bound is the pool's. */
static bool user_may_connect(uint32_t user)
{
    const struct table_use use = connections_use();
    return user == SHORTAGE_ROOT || shortage_admits_for(user, SHORTAGE_CONNECTIONS, use.used, 1,
                                                        use.limit, count_connections);
}

bool stream_admit_peer(const void *owner)
{
    const struct socket *listener = owner;
    return socket_is_exempt(listener) || user_may_connect(listener->user);
}

static uint64_t weigh_listener(const struct socket *socket)
{
    return socket->kind == KIND_TCP && socket->listens;
}

static uint64_t count_listeners(uint32_t user)
{
    return sockets_sum(user, weigh_listener);
}

bool ip_admits_listener(uint32_t user)
{
    return shortage_admits_for(user, SHORTAGE_LISTENERS, pools_used(MEMP_TCP_PCB_LISTEN), 1,
                               pools_limit(MEMP_TCP_PCB_LISTEN), count_listeners);
}

static uint64_t weigh_udp(const struct socket *socket)
{
    return socket->kind == KIND_UDP;
}

static uint64_t count_udp(uint32_t user)
{
    return sockets_sum(user, weigh_udp);
}

/* Those of the world's own ports and of root count, too. */
void ip_note_shortages(void)
{
    const struct table_use use = connections_use();
    if (use.used == shortage_share(use.limit))
        shortage_set(SHORTAGE_CONNECTIONS, true);
    shortage_released(SHORTAGE_CONNECTIONS, use.used, use.limit);
    size_t bytes = network_ordinary_memory_left();
    if (bytes == 0 || bytes >= NETWORK_MEMORY_OF_ROOT_BYTES / 4)
        shortage_set(SHORTAGE_NETWORK_BUFFERS, bytes == 0);
    shortage_released(SHORTAGE_LISTENERS, pools_used(MEMP_TCP_PCB_LISTEN),
                      pools_limit(MEMP_TCP_PCB_LISTEN));
    shortage_released(SHORTAGE_UDP_SOCKETS, pools_used(MEMP_UDP_PCB), pools_limit(MEMP_UDP_PCB));
}

/* When connections run short, a process that has many leaves the others to the rest. */
static bool may_connect(void)
{
    const struct process *process = process_current();
    unsigned left = network_connections_left(), own = 0;
    if (network_connections_used() <= left * NETWORK_CONNECTIONS_SHARE)
        return true;
    for (int i = number_next(process, 0); i >= 0; i = number_next(process, i + 1)) {
        const struct socket *socket = socket_of_file(number_file(process, i));
        own += socket != NULL && socket->kind == KIND_TCP;
    }
    return own <= left * NETWORK_CONNECTIONS_SHARE;
}

struct socket *ip_socket_new(int family, int type, int protocol, unsigned netns)
{
    const bool is_ordinary = ip_is_ordinary(shortage_is_exempt(), netns);
    if (!ip_admits_connection(is_ordinary, type == SOCK_STREAM))
        return NULL;
    if (type == SOCK_STREAM) {
        struct stream *stream =
            user_may_connect(shortage_user()) && may_connect() ? stream_new() : NULL;
        if (stream == NULL)
            return NULL;
        stream_set_netns(stream, netns);
        (void)stream_set_option(stream, STREAM_ORDINARY, is_ordinary);
        struct socket *socket = ip_socket_of_stream(stream, family);
        if (socket != NULL)
            defaults_apply(socket);
        return socket;
    }
    if (!shortage_admits(SHORTAGE_UDP_SOCKETS, pools_used(MEMP_UDP_PCB), 1,
                         pools_limit(MEMP_UDP_PCB), count_udp))
        return NULL;
    struct ip_socket *ip = calloc(1, sizeof *ip);
    enum dgram_type its = protocol == IPPROTO_UDP ? DGRAM_UDP
                          : type == SOCK_RAW      ? DGRAM_RAW_ICMP
                                                  : DGRAM_ECHO;
    struct dgram_socket *dgram = ip == NULL ? NULL : dgram_new(its, netns);
    if (dgram == NULL) {
        free(ip);
        return NULL;
    }
    ip_init(ip, KIND_UDP, family, type, protocol);
    ip->dgram_socket = dgram;
    if (is_ordinary)
        dgram_set_ordinary(dgram);
    dgram_set_error_flags(dgram, DGRAM_REPORTS_REFUSAL);
    defaults_apply(&ip->socket);
    if (type == SOCK_RAW)
        (void)ip_take_port(&ip->socket); /* it receives from now on */
    return &ip->socket;
}
