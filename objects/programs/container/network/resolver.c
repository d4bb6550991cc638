/* An exchange is a query by UDP that is being forwarded, or a client's TCP connection. A query is
 * forwarded by the protocol that it came by.
 *
 *   READING -> ASKING -> AWAITING -> REPLYING -> READING
 *
 * A local answer skips the two in the middle, and a server that fails leads back to ASKING. UDP has
 * only those two. */
#include "objects/programs/container/network/resolver.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "objects/programs/common/base.h"
#include "objects/programs/container/network/names.h"

enum { PREFIX_BYTES = 2 }; /* the length before each message over TCP; the buffers always have it */
enum { EXCHANGES_MAX = DNS_FORWARDS_MAX + DNS_CONNECTIONS_MAX };
enum stage { READING, ASKING, AWAITING, REPLYING, ENDED };
enum transfer { PARTIAL, COMPLETE, BROKEN };

struct exchange {
    enum stage stage;
    int client; /* -1: `sender`, by UDP */
    int server; /* -1: none */
    struct sockaddr_in sender;
    size_t servers_asked, done_bytes;
    int64_t deadline_ms;
    struct dns_query query;
    uint8_t request[PREFIX_BYTES + DNS_QUERY_BYTES_MAX];
    uint8_t tcp_reply[];
};

static const struct resolver *self;
static struct exchange *exchanges[EXCHANGES_MAX];
static size_t exchange_count, connection_count;
static int64_t accept_ms;
static uint8_t udp_reply[PREFIX_BYTES + UINT16_MAX];

/* --- Messages --------------------------------------------------------------------------------- */

static bool is_tcp(const struct exchange *exchange)
{
    return exchange->client >= 0;
}

static uint8_t *reply_of(struct exchange *exchange)
{
    return is_tcp(exchange) ? exchange->tcp_reply : udp_reply;
}

static size_t length_of(const uint8_t *buffer)
{
    return (size_t)buffer[0] << 8 | buffer[1];
}

static void set_length(uint8_t *buffer, size_t bytes)
{
    buffer[0] = (uint8_t)(bytes >> 8);
    buffer[1] = (uint8_t)bytes;
}

static enum transfer receive(struct exchange *exchange, int from, uint8_t *buffer, size_t bytes_max)
{
    if (!is_tcp(exchange)) {
        const ssize_t got = recv(from, buffer + PREFIX_BYTES, bytes_max, 0);
        set_length(buffer, (size_t)got);
        return got >= 0 ? COMPLETE : errno == EAGAIN ? PARTIAL : BROKEN;
    }
    for (;;) {
        const size_t done = exchange->done_bytes;
        const size_t length = done < PREFIX_BYTES ? 0 : length_of(buffer);
        if (length > bytes_max)
            return BROKEN;
        if (done == PREFIX_BYTES + length)
            return COMPLETE;
        const ssize_t got = recv(from, buffer + done, PREFIX_BYTES + length - done, 0);
        if (got <= 0)
            return got < 0 && errno == EAGAIN ? PARTIAL : BROKEN;
        exchange->done_bytes += (size_t)got;
    }
}

static enum transfer transmit(struct exchange *exchange, int to, const uint8_t *buffer)
{
    const size_t done = is_tcp(exchange) ? exchange->done_bytes : PREFIX_BYTES;
    const size_t left = PREFIX_BYTES + length_of(buffer) - done;
    const ssize_t sent = send(to, buffer + done, left, MSG_NOSIGNAL);
    if (sent < 0)
        return errno == EAGAIN ? PARTIAL : BROKEN;
    exchange->done_bytes += (size_t)sent;
    return (size_t)sent == left ? COMPLETE : PARTIAL;
}

/* --- One exchange ----------------------------------------------------------------------------- */

static void enter(struct exchange *exchange, enum stage stage)
{
    if (stage != AWAITING && exchange->server >= 0) {
        close(exchange->server);
        exchange->server = -1;
    }
    const bool has_next =
        (stage == ASKING || stage == AWAITING) && exchange->servers_asked < self->server_count;
    exchange->stage = stage;
    exchange->done_bytes = 0;
    exchange->deadline_ms = monotonic_ms() + (has_next ? DNS_NEXT_SERVER_MS : DNS_WAIT_MS);
}

static void reply(struct exchange *exchange, size_t bytes)
{
    set_length(reply_of(exchange), bytes);
    if (!is_tcp(exchange))
        (void)sendto(self->udp, udp_reply + PREFIX_BYTES, bytes, 0,
                     (const struct sockaddr *)&exchange->sender, sizeof exchange->sender);
    enter(exchange, is_tcp(exchange) ? REPLYING : ENDED);
}

static void reply_error(struct exchange *exchange, enum dns_code code)
{
    reply(exchange, dns_empty_reply(&exchange->query, code, reply_of(exchange) + PREFIX_BYTES));
}

static void ask_next_server(struct exchange *exchange)
{
    while (exchange->servers_asked < self->server_count) {
        const struct sockaddr_in *address = &self->servers[exchange->servers_asked++];
        enter(exchange, ASKING);
        exchange->server =
            socket(AF_INET, (is_tcp(exchange) ? SOCK_STREAM : SOCK_DGRAM) | SOCK_NONBLOCK, 0);
        if (exchange->server >= 0 &&
            (connect(exchange->server, (const struct sockaddr *)address, sizeof *address) == 0 ||
             errno == EINPROGRESS))
            return;
    }
    reply_error(exchange, self->server_count == 0 ? DNS_NXDOMAIN : DNS_SERVFAIL);
}

static void take_query(struct exchange *exchange)
{
    const uint8_t *request = exchange->request;
    if (!dns_parse(request + PREFIX_BYTES, length_of(request), &exchange->query)) {
        enter(exchange, ENDED);
        return;
    }
    const size_t bytes = dns_answer(&exchange->query, names_visible(&self->networks),
                                    reply_of(exchange) + PREFIX_BYTES,
                                    is_tcp(exchange) ? UINT16_MAX : DNS_UDP_BYTES);
    exchange->servers_asked = 0;
    if (bytes > 0)
        reply(exchange, bytes);
    else if (!is_tcp(exchange) && exchange_count - connection_count == DNS_FORWARDS_MAX)
        reply_error(exchange, DNS_SERVFAIL);
    else
        ask_next_server(exchange);
}

static void take_reply(struct exchange *exchange)
{
    const uint8_t *buffer = reply_of(exchange), *message = buffer + PREFIX_BYTES;
    if (!dns_is_reply_to(&exchange->query, message, length_of(buffer)))
        exchange->done_bytes = 0; /* the right one may still come */
    else if (dns_is_failure(message) && exchange->servers_asked < self->server_count)
        ask_next_server(exchange);
    else
        reply(exchange, length_of(buffer));
}

static void give_up(struct exchange *exchange)
{
    if (exchange->server >= 0)
        ask_next_server(exchange);
    else
        enter(exchange, ENDED);
}

static void advance(struct exchange *exchange)
{
    enum transfer transfer;
    if (exchange->stage == READING) {
        transfer = receive(exchange, exchange->client, exchange->request, DNS_QUERY_BYTES_MAX);
        if (transfer == COMPLETE)
            take_query(exchange);
    } else if (exchange->stage == ASKING) {
        transfer = transmit(exchange, exchange->server, exchange->request);
        if (transfer == COMPLETE)
            enter(exchange, AWAITING);
    } else if (exchange->stage == AWAITING) {
        transfer = receive(exchange, exchange->server, reply_of(exchange), UINT16_MAX);
        if (transfer == COMPLETE)
            take_reply(exchange);
    } else {
        transfer = transmit(exchange, exchange->client, exchange->tcp_reply);
        if (transfer == COMPLETE)
            enter(exchange, READING);
    }
    if (transfer == BROKEN)
        give_up(exchange);
}

/* --- All of them ------------------------------------------------------------------------------ */

/* Only a forwarded query takes memory. */
static void take_datagram(void)
{
    struct exchange first = {.client = -1, .server = -1};
    socklen_t address_bytes = sizeof first.sender;
    const ssize_t got = recvfrom(self->udp, first.request + PREFIX_BYTES, DNS_QUERY_BYTES_MAX,
                                 MSG_TRUNC, (struct sockaddr *)&first.sender, &address_bytes);
    if (got < 0 || got > DNS_QUERY_BYTES_MAX)
        return;
    set_length(first.request, (size_t)got);
    take_query(&first);
    if (first.stage == ENDED)
        return;
    struct exchange *exchange = malloc(sizeof *exchange);
    if (exchange == NULL) {
        reply_error(&first, DNS_SERVFAIL);
        return;
    }
    *exchange = first;
    exchange->query.message = exchange->request + PREFIX_BYTES;
    exchanges[exchange_count++] = exchange;
}

static void take_connection(void)
{
    struct exchange *exchange = malloc(sizeof *exchange + PREFIX_BYTES + UINT16_MAX);
    const int client = exchange == NULL ? -1 : accept4(self->tcp, NULL, NULL, SOCK_NONBLOCK);
    if (client < 0) {
        accept_ms = monotonic_ms() + DNS_ACCEPT_PAUSE_MS;
        free(exchange);
        return;
    }
    *exchange = (struct exchange){.client = client, .server = -1};
    enter(exchange, READING);
    exchanges[exchange_count++] = exchange;
    connection_count++;
}

static void remove_exchange(size_t index)
{
    if (is_tcp(exchanges[index])) {
        close(exchanges[index]->client);
        connection_count--;
    }
    free(exchanges[index]);
    exchanges[index] = exchanges[--exchange_count];
}

/* `waits` gets the two listeners, then the exchanges. */
static void await(struct pollfd *waits)
{
    const int64_t now_ms = monotonic_ms();
    const bool accepts = now_ms >= accept_ms && connection_count < DNS_CONNECTIONS_MAX;
    int64_t until_ms = now_ms < accept_ms ? accept_ms : INT64_MAX;
    waits[0] = (struct pollfd){.fd = self->udp, .events = POLLIN};
    waits[1] = (struct pollfd){.fd = accepts ? self->tcp : -1, .events = POLLIN};
    for (size_t i = 0; i < exchange_count; i++) {
        const struct exchange *exchange = exchanges[i];
        const bool sends = exchange->stage == ASKING || exchange->stage == REPLYING;
        waits[2 + i] =
            (struct pollfd){.fd = exchange->server >= 0 ? exchange->server : exchange->client,
                            .events = sends ? POLLOUT : POLLIN};
        until_ms = exchange->deadline_ms < until_ms ? exchange->deadline_ms : until_ms;
    }
    const int64_t left_ms = until_ms > now_ms ? until_ms - now_ms : 0;
    (void)poll(waits, 2 + exchange_count, until_ms == INT64_MAX ? -1 : (int)left_ms);
}

void resolver_run(const struct resolver *resolver)
{
    self = resolver;
    for (;;) {
        struct pollfd waits[2 + EXCHANGES_MAX];
        await(waits);
        const int64_t now_ms = monotonic_ms();
        for (size_t i = exchange_count; i-- > 0;) {
            if (waits[2 + i].revents != 0)
                advance(exchanges[i]);
            if (now_ms >= exchanges[i]->deadline_ms)
                give_up(exchanges[i]);
            if (exchanges[i]->stage == ENDED)
                remove_exchange(i);
        }
        if (waits[0].revents != 0)
            take_datagram();
        if (waits[1].revents != 0)
            take_connection();
    }
}
