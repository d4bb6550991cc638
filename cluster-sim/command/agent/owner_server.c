#include "cluster-sim/command/agent/owner_server.h"

#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "include/check.h"

enum { MS_NS = 1000000, READ_BYTES = 16384, BACKLOG = 16, LINK_ALIGNMENT = 64 };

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

/* All addresses: those of IPv6, which take IPv4 along, or of IPv4 where the machine has no other. */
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
    union {
        struct sockaddr any;
        struct sockaddr_in four;
        struct sockaddr_in6 six;
    } address = {.six = {0}};
    socklen_t bytes = sizeof address;
    if (getsockname(listener, &address.any, &bytes) != 0) {
        return 0;
    }
    return ntohs(address.any.sa_family == AF_INET6 ? address.six.sin6_port : address.four.sin_port);
}

int owner_server_open(struct owner_server *server, const struct owner_link_config *config,
                      const char *address, uint16_t port, uint16_t *opened)
{
    int listener = listen_anywhere(address, port);
    if (listener < 0) {
        return -listener;
    }
    *server = (struct owner_server){.config = *config, .listener = listener, .poll_index = -1};
    for (unsigned at = 0; at < OWNER_SERVER_PLACES; at++) {
        server->places[at].descriptor = -1;
    }
    if (opened != NULL) {
        *opened = port_of(listener);
    }
    return 0;
}

/* --- Places --- */

static void leave(struct owner_server_place *place)
{
    close(place->descriptor);
    owner_link_close(place->link);
    place->descriptor = -1;
    place->poll_index = -1;
    place->proved = false;
}

void owner_server_close(struct owner_server *server)
{
    for (unsigned at = 0; at < OWNER_SERVER_PLACES; at++) {
        if (server->places[at].descriptor >= 0) {
            leave(&server->places[at]);
        }
        free(server->places[at].link);
        server->places[at].link = NULL;
    }
    close(server->listener);
    server->listener = -1;
}

void owner_server_set_monitor(struct owner_server *server, const uint8_t *public_key)
{
    server->has_monitor = public_key != NULL;
    server->monitor = server->config;
    server->monitor.monitor = true;
    if (public_key != NULL) {
        memcpy(server->monitor.peer_public_key, public_key, sizeof server->monitor.peer_public_key);
    }
    for (unsigned at = 0; at < OWNER_SERVER_PLACES; at++) {
        if (server->places[at].descriptor >= 0 && server->places[at].monitor) {
            leave(&server->places[at]); /* by the key of before */
        }
    }
}

/* If there are `most` of a kind, the one that was silent longest goes. Who has proved nothing is of
 * one kind, whatever it says. */
static void make_room(struct owner_server *server, bool proved, bool monitor, unsigned most)
{
    struct owner_server_place *oldest = NULL;
    unsigned count = 0;
    for (unsigned at = 0; at < OWNER_SERVER_PLACES; at++) {
        struct owner_server_place *place = &server->places[at];
        if (place->descriptor >= 0 && place->proved == proved &&
            (!proved || place->monitor == monitor)) {
            count++;
            oldest = oldest == NULL || place->since_ms < oldest->since_ms ? place : oldest;
        }
    }
    if (count >= most) {
        leave(oldest);
    }
}

static struct owner_server_place *find_free(struct owner_server *server)
{
    struct owner_server_place *place = server->places;
    while (place->descriptor >= 0) {
        place++;
    }
    return place;
}

/* False: nobody waits, or nobody can be taken now. */
static bool take_client(struct owner_server *server, uint64_t now_ms)
{
    const int on = 1;
    int client = accept4(server->listener, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
    if (client < 0) {
        if (errno != EAGAIN && errno != EINTR && errno != ECONNABORTED) {
            server->accept_ms = now_ms + COMMAND_RECONNECT_MS; /* no descriptor, or no memory */
        }
        return errno == ECONNABORTED;
    }
    make_room(server, false, false, OWNER_SERVER_STRANGERS_MAX);
    struct owner_server_place *place = find_free(server);
    if (place->link == NULL) {
        size_t bytes = (owner_link_memory_bytes() + LINK_ALIGNMENT - 1) / LINK_ALIGNMENT;
        void *memory = aligned_alloc(LINK_ALIGNMENT, bytes * LINK_ALIGNMENT);
        if (memory == NULL) {
            close(client);
            return false;
        }
        place->link = memory;
    }
    place->link = owner_link_init(place->link, &server->config);
    place->monitor = false;
    place->front_bytes = 0;
    (void)setsockopt(client, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    place->descriptor = client;
    place->poll_index = -1;
    place->proved = false;
    place->serial = ++server->last_serial;
    place->since_ms = now_ms;
    owner_link_open(place->link, (now_ms + COMMAND_OWNER_PROOF_MS) * MS_NS);
    return true;
}

/* --- Bytes --- */

static void take_event(struct owner_server *server, struct owner_server_place *place,
                       const struct owner_event *event)
{
    static const char refusal[] = "error REFUSED this key may only look: status, events and log\n";
    if (event->kind == OWNER_CAME_UP) {
        make_room(server, true, place->monitor,
                  place->monitor ? OWNER_SERVER_MONITORS_MAX : OWNER_SERVER_LINKS_MAX);
        place->proved = true;
    } else if (event->kind == OWNER_REQUEST && place->monitor &&
               (server->may_look == NULL || !server->may_look(event->text))) {
        enum status status = owner_link_answer(place->link, event->number, refusal);
        CHECK(status == STATUS_OK); /* it was asked just now */
    } else if (event->kind == OWNER_REQUEST) {
        server->asked(server->context, (uint64_t)place->serial << 32 | event->number, event->text,
                      event->within_ms);
    }
}

/* False: the connection has to end. */
static bool take_bytes(struct owner_server *server, struct owner_server_place *place,
                       const uint8_t *at, size_t left)
{
    struct owner_event event = {.kind = OWNER_CAME_UP};
    while (event.kind != OWNER_NOTHING) {
        if (owner_link_input(place->link, &at, &left, &event) != STATUS_OK) {
            return false;
        }
        take_event(server, place, &event);
    }
    return true;
}

/* The first bytes are there: is it for the owner's key, or for the monitor's? */
static bool take_front(struct owner_server *server, struct owner_server_place *place)
{
    if (owner_link_is_monitors(place->front)) {
        if (!server->has_monitor) {
            return false;
        }
        place->monitor = true;
        place->link = owner_link_init(place->link, &server->monitor);
        owner_link_open(place->link, (place->since_ms + COMMAND_OWNER_PROOF_MS) * MS_NS);
    }
    return take_bytes(server, place, place->front, sizeof place->front);
}

/* False: the connection has ended, or has to. */
static bool receive(struct owner_server *server, struct owner_server_place *place, uint64_t now_ms)
{
    static uint8_t bytes[READ_BYTES];
    ssize_t got = read(place->descriptor, bytes, sizeof bytes);
    if (got < 0 && (errno == EAGAIN || errno == EINTR)) {
        return true;
    }
    if (got <= 0) {
        return false;
    }
    if (place->proved) {
        place->since_ms = now_ms; /* whoever has proved nothing does not get older places by talk */
    }
    const uint8_t *at = bytes;
    size_t left = (size_t)got;
    if (place->front_bytes < sizeof place->front) {
        size_t more = sizeof place->front - place->front_bytes;
        more = more < left ? more : left;
        memcpy(place->front + place->front_bytes, at, more);
        place->front_bytes += more;
        at += more;
        left -= more;
        if (place->front_bytes < sizeof place->front) {
            return true;
        }
        if (!take_front(server, place)) {
            return false;
        }
    }
    return take_bytes(server, place, at, left);
}

static bool send_output(struct owner_server_place *place)
{
    size_t bytes;
    const uint8_t *output = owner_link_output(place->link, &bytes);
    if (bytes == 0) {
        return true;
    }
    ssize_t put = send(place->descriptor, output, bytes, MSG_NOSIGNAL);
    if (put < 0) {
        return errno == EAGAIN || errno == EINTR;
    }
    owner_link_sent(place->link, (size_t)put);
    return true;
}

/* --- Rounds --- */

/* When the connection ends unless something comes. A request that is open keeps it. */
static uint64_t end_ms(const struct owner_server_place *place)
{
    if (!place->proved) {
        return place->since_ms + COMMAND_OWNER_PROOF_MS;
    }
    return owner_link_requests(place->link) > 0 ? UINT64_MAX
                                                : place->since_ms + COMMAND_OWNER_SERVER_IDLE_MS;
}

void owner_server_fill(struct owner_server *server, struct poll_set *set, uint64_t now_ms)
{
    bool accepts = now_ms >= server->accept_ms;
    server->poll_index = poll_set_add(set, accepts ? server->listener : -1, POLLIN);
    if (!accepts) {
        poll_set_wake_at(set, now_ms, server->accept_ms);
    }
    for (unsigned at = 0; at < OWNER_SERVER_PLACES; at++) {
        struct owner_server_place *place = &server->places[at];
        if (place->descriptor >= 0) {
            size_t bytes;
            (void)owner_link_output(place->link, &bytes);
            place->poll_index =
                poll_set_add(set, place->descriptor, bytes > 0 ? POLLIN | POLLOUT : POLLIN);
            poll_set_wake_at(set, now_ms, end_ms(place));
        }
    }
}

void owner_server_serve(struct owner_server *server, const struct poll_set *set, uint64_t now_ms)
{
    for (unsigned at = 0; at < OWNER_SERVER_PLACES; at++) {
        struct owner_server_place *place = &server->places[at];
        if (place->descriptor < 0) {
            continue;
        }
        short came = poll_set_result(set, place->poll_index);
        bool alive = (came & (POLLIN | POLLHUP | POLLERR)) == 0 || receive(server, place, now_ms);
        if (!alive || !send_output(place) || now_ms >= end_ms(place)) {
            leave(place);
        }
    }
    if (poll_set_result(set, server->poll_index) != 0) {
        while (take_client(server, now_ms)) {
        }
    }
}

void owner_server_answer(struct owner_server *server, uint64_t ticket, const char *text)
{
    static const char unfit[] = "error INVALID the agent's answer is too long, or has no end\n";
    for (unsigned at = 0; at < OWNER_SERVER_PLACES; at++) {
        struct owner_server_place *place = &server->places[at];
        if (place->descriptor >= 0 && place->serial == (uint32_t)(ticket >> 32)) {
            enum status status = owner_link_answer(place->link, (uint32_t)ticket, text);
            if (status == STATUS_INVALID) {
                status = owner_link_answer(place->link, (uint32_t)ticket, unfit);
            }
            if (status == STATUS_OK) {
                (void)send_output(place); /* what fails is seen in the next round */
            }
            return;
        }
    }
}
