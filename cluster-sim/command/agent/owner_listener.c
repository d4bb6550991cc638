#include "cluster-sim/command/agent/owner_listener.h"

#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

enum { MS_NS = 1000000, BACKLOG = 16, SERVER_ALIGNMENT = 64 };

union socket_address {
    struct sockaddr any;
    struct sockaddr_in four;
    struct sockaddr_in6 six;
};

/* --- The server's transport --- */

static ptrdiff_t read_client(void *context, int client, void *buffer, size_t bytes)
{
    (void)context;
    const ssize_t got = read(client, buffer, bytes);
    if (got < 0 && (errno == EAGAIN || errno == EINTR)) {
        return 0;
    }
    return got > 0 ? got : -1;
}

static ptrdiff_t write_client(void *context, int client, const void *data, size_t bytes)
{
    (void)context;
    const ssize_t put = send(client, data, bytes, MSG_NOSIGNAL);
    return put < 0 && (errno == EAGAIN || errno == EINTR) ? 0 : put;
}

static void close_client(void *context, int client)
{
    struct owner_listener *listener = context;
    for (unsigned at = 0; at < listener->client_count; at++) {
        if (listener->clients[at] == client) {
            listener->clients[at] = listener->clients[--listener->client_count];
        }
    }
    close(client);
}

/* --- Listening --- */

static int listen_at(const struct addrinfo *where)
{
    const int on = 1, off = 0;
    int listener =
        socket(where->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, IPPROTO_TCP);
    if (listener < 0) {
        return -errno;
    }
    if (where->ai_family == AF_INET6) {
        (void)setsockopt(listener, IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof off);
    }
    (void)setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    if (bind(listener, where->ai_addr, where->ai_addrlen) != 0 || listen(listener, BACKLOG) != 0) {
        int error = errno;
        close(listener);
        return -error;
    }
    return listener;
}

/* All addresses: those of IPv6, which take IPv4 along, or of IPv4 where the machine has no
 * other. */
static int listen_anywhere(const char *address, uint16_t port)
{
    char service[8];
    struct addrinfo *found = NULL;
    const char *const all[] = {"::", "0.0.0.0"};
    int listener = -EADDRNOTAVAIL;
    (void)snprintf(service, sizeof service, "%u", port);
    for (unsigned at = 0; at < (address == NULL ? 2 : 1) && listener < 0; at++) {
        const struct addrinfo hints = {.ai_socktype = SOCK_STREAM,
                                       .ai_flags = AI_NUMERICHOST | AI_NUMERICSERV};
        if (getaddrinfo(address == NULL ? all[at] : address, service, &hints, &found) != 0) {
            return -EINVAL;
        }
        listener = listen_at(found);
        freeaddrinfo(found);
    }
    return listener;
}

static uint16_t port_of(int listener)
{
    union socket_address address = {.six = {0}};
    socklen_t bytes = sizeof address;
    if (getsockname(listener, &address.any, &bytes) != 0) {
        return 0;
    }
    return ntohs(address.any.sa_family == AF_INET6 ? address.six.sin6_port : address.four.sin_port);
}

int owner_listener_open(struct owner_listener *listener, const struct owner_server_config *config,
                        const char *address, uint16_t port, uint16_t *opened)
{
    struct owner_server_config own = *config;
    own.strangers_max = OWNER_LISTENER_STRANGERS_MAX;
    own.owners_max = OWNER_LISTENER_OWNERS_MAX;
    own.monitors_max = OWNER_LISTENER_MONITORS_MAX;
    own.transport = (struct owner_transport){listener, read_client, write_client, close_client};
    void *memory;
    if (posix_memalign(&memory, SERVER_ALIGNMENT, owner_server_memory_bytes(&own)) != 0) {
        return ENOMEM;
    }
    const int descriptor = listen_anywhere(address, port);
    if (descriptor < 0) {
        free(memory);
        return -descriptor;
    }
    *listener = (struct owner_listener){
        .server = owner_server_init(memory, &own), .descriptor = descriptor, .poll_index = -1};
    if (opened != NULL) {
        *opened = port_of(descriptor);
    }
    return 0;
}

void owner_listener_close(struct owner_listener *listener)
{
    owner_server_close(listener->server);
    free(listener->server);
    close(listener->descriptor);
    *listener = (struct owner_listener){.descriptor = -1};
}

/* --- The event loop --- */

static uint64_t source_of(const union socket_address *address)
{
    uint64_t hash[2];
    if (address->any.sa_family != AF_INET6) {
        return address->four.sin_addr.s_addr;
    }
    (void)crypto_generichash((uint8_t *)hash, sizeof hash, address->six.sin6_addr.s6_addr,
                             sizeof address->six.sin6_addr, NULL, 0);
    return hash[0];
}

static void accept_client(struct owner_listener *listener, uint64_t now_ms)
{
    const int on = 1;
    union socket_address address = {.six = {0}};
    socklen_t bytes = sizeof address;
    const int client =
        accept4(listener->descriptor, &address.any, &bytes, SOCK_CLOEXEC | SOCK_NONBLOCK);
    if (client >= 0) {
        (void)setsockopt(client, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
        owner_server_accept(listener->server, client, source_of(&address), now_ms * MS_NS);
        listener->clients[listener->client_count++] = client;
    } else if (errno != EAGAIN && errno != EINTR && errno != ECONNABORTED) {
        listener->accept_ms = now_ms + COMMAND_RECONNECT_MS; /* no descriptor, or no memory */
    }
}

void owner_listener_fill(struct owner_listener *listener, struct poll_set *set, uint64_t now_ms)
{
    const bool accepts = now_ms >= listener->accept_ms;
    listener->poll_index = poll_set_add(set, accepts ? listener->descriptor : -1, POLLIN);
    if (!accepts) {
        poll_set_wake_at(set, now_ms, listener->accept_ms);
    }
    for (unsigned at = 0; at < listener->client_count; at++) {
        const int client = listener->clients[at];
        const int events = (owner_server_wants_read(listener->server, client) ? POLLIN : 0) |
                           (owner_server_wants_write(listener->server, client) ? POLLOUT : 0);
        if (events != 0) {
            (void)poll_set_add(set, client, (short)events);
        }
    }
    poll_set_wake_at(set, now_ms, owner_server_deadline_ns(listener->server) / MS_NS);
}

void owner_listener_serve(struct owner_listener *listener, const struct poll_set *set,
                          uint64_t now_ms)
{
    if (poll_set_result(set, listener->poll_index) != 0) {
        accept_client(listener, now_ms);
    }
    owner_server_poll(listener->server, now_ms * MS_NS);
}
