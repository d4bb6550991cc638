#include "cluster-sim/command/network/owner_client.h"

#include <errno.h>
#include <limits.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/limits.h"
#include "cluster-sim/command/network/error_line.h"
#include "cluster-sim/command/state/disk.h"
#include "include/check.h"

enum { LINK_ALIGNMENT = 64, ERROR_BYTES = 512 };

/* A request, and its reply once that has arrived. */
struct exchange {
    uint32_t number, within_ms;
    bool answered;
    size_t data_bytes;
    char text[OWNER_ANSWER_BYTES_MAX + 1];
    uint8_t data[OWNER_DATA_BYTES_MAX];
};

struct owner_client {
    struct identity identity;
    char host[NI_MAXHOST], port[8];
    unsigned node;
    int descriptor;
    enum status failure; /* why there is no connection; OK: there is one */
    char error[ERROR_BYTES];
    struct owner_link *link;
    uint64_t sent, received; /* counts of requests, which index the ring `exchanges` */
    struct exchange exchanges[OWNER_REQUESTS_MAX];
    uint8_t input[OWNER_DATA_BYTES_MAX];
};

/* --- Lifetime --- */

static void disconnect(struct owner_client *client)
{
    if (client->descriptor >= 0) {
        close(client->descriptor);
    }
    client->descriptor = -1;
    owner_link_close(client->link);
}

__attribute__((format(printf, 3, 4))) static enum status
fail(struct owner_client *client, enum status status, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(client->error, sizeof client->error, format, arguments);
    va_end(arguments);
    disconnect(client);
    client->failure = status;
    return status;
}

static enum status time_out(struct owner_client *client)
{
    return fail(client, STATUS_TIMED_OUT,
                "host %s does not answer; is it on, and can this machine reach it?", client->host);
}

struct owner_client *owner_client_new(const struct owner_link_config *config, const char *host,
                                      uint16_t port)
{
    struct owner_client *client = calloc(1, sizeof *client);
    void *memory;
    if (client == NULL || secrets_prepare() != 0 ||
        posix_memalign(&memory, LINK_ALIGNMENT, owner_link_memory_bytes()) != 0) {
        free(client);
        return NULL;
    }
    struct owner_link_config own = *config;
    own.side = OWNER_SIDE;
    own.machine = secrets_machine();
    own.identity = &client->identity;
    client->identity = *config->identity;
    client->node = config->node;
    client->link = owner_link_init(memory, &own);
    client->descriptor = -1;
    text_copy(client->host, sizeof client->host, host);
    (void)snprintf(client->port, sizeof client->port, "%u", port);
    (void)fail(client, STATUS_CLOSED, "there is no connection to host %s", host);
    return client;
}

void owner_client_free(struct owner_client *client)
{
    if (client != NULL) {
        disconnect(client);
        explicit_bzero(client->link, owner_link_memory_bytes());
        free(client->link);
        explicit_bzero(client, sizeof *client);
        free(client);
    }
}

bool owner_client_is_connected(const struct owner_client *client)
{
    return client->failure == STATUS_OK;
}

enum status owner_client_failure(const struct owner_client *client)
{
    return client->failure;
}

bool owner_client_has_data(const struct owner_client *client)
{
    return owner_link_has_data(client->link);
}

const char *owner_client_error(const struct owner_client *client)
{
    return client->error;
}

unsigned owner_client_outstanding(const struct owner_client *client)
{
    return (unsigned)(client->sent - client->received);
}

/* --- I/O --- */

/* The events that occurred; 0: none before the deadline. */
static short await(int descriptor, short events, uint64_t deadline_ms)
{
    struct pollfd entry = {.fd = descriptor, .events = events};
    uint64_t left_ms;
    do {
        const uint64_t now_ms = clock_ms();
        left_ms = deadline_ms > now_ms ? deadline_ms - now_ms : 0;
    } while (poll(&entry, 1, left_ms < INT_MAX ? (int)left_ms : INT_MAX) <= 0 && left_ms > 0);
    return entry.revents;
}

static void store_reply(struct owner_client *client, const struct owner_event *event)
{
    for (uint64_t at = client->received; at < client->sent; at++) {
        struct exchange *exchange = &client->exchanges[at % OWNER_REQUESTS_MAX];
        if (exchange->number == event->number) {
            memcpy(exchange->text, event->text, event->bytes + 1);
            memcpy(exchange->data, event->data, event->data_bytes);
            exchange->data_bytes = event->data_bytes;
            exchange->answered = true;
        }
    }
}

/* False: the connection has ended. */
static bool read_input(struct owner_client *client)
{
    const ssize_t got = read(client->descriptor, client->input, sizeof client->input);
    if (got <= 0) {
        return got < 0 && (errno == EAGAIN || errno == EINTR);
    }
    const uint8_t *data = client->input;
    size_t bytes = (size_t)got;
    struct owner_event event;
    do {
        if (owner_link_input(client->link, &data, &bytes, &event) != STATUS_OK) {
            return false;
        }
        if (event.kind == OWNER_ANSWER) {
            store_reply(client, &event);
        }
    } while (event.kind != OWNER_NOTHING);
    return true;
}

static bool write_output(struct owner_client *client)
{
    size_t bytes;
    const uint8_t *output = owner_link_output(client->link, &bytes);
    const ssize_t put = send(client->descriptor, output, bytes, MSG_NOSIGNAL);
    if (put < 0) {
        return errno == EAGAIN || errno == EINTR;
    }
    owner_link_sent(client->link, (size_t)put);
    return true;
}

static bool has_output(const struct owner_client *client)
{
    size_t bytes;
    (void)owner_link_output(client->link, &bytes);
    return bytes > 0;
}

/* Wait for the socket, and read or write once. Sets `failure`. */
static void transfer(struct owner_client *client, uint64_t deadline_ms)
{
    const short events =
        await(client->descriptor, has_output(client) ? POLLIN | POLLOUT : POLLIN, deadline_ms);
    if (events == 0) {
        (void)time_out(client);
    } else if (!(events == POLLOUT ? write_output(client) : read_input(client))) {
        (void)fail(client, STATUS_CLOSED, "the agent on host %s ended the connection",
                   client->host);
    }
}

/* --- Connecting --- */

/* Returns 0 or an errno value. */
static int connect_to(struct owner_client *client, const struct addrinfo *address)
{
    const int on = 1;
    int error = 0;
    socklen_t bytes = sizeof error;
    disconnect(client);
    client->descriptor =
        socket(address->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, IPPROTO_TCP);
    if (client->descriptor < 0 ||
        (connect(client->descriptor, address->ai_addr, address->ai_addrlen) != 0 &&
         errno != EINPROGRESS)) {
        return errno;
    }
    (void)setsockopt(client->descriptor, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    if (await(client->descriptor, POLLOUT, clock_ms() + COMMAND_OWNER_PROOF_MS) == 0) {
        return ETIMEDOUT;
    }
    return getsockopt(client->descriptor, SOL_SOCKET, SO_ERROR, &error, &bytes) == 0 ? error
                                                                                     : errno;
}

static enum status authenticate(struct owner_client *client)
{
    const uint64_t deadline_ms = clock_ms() + COMMAND_OWNER_PROOF_MS;
    client->failure = STATUS_OK;
    owner_link_open(client->link, UINT64_MAX);
    while (client->failure == STATUS_OK &&
           (!owner_link_is_up(client->link) || has_output(client))) {
        transfer(client, deadline_ms);
    }
    if (client->failure == STATUS_CLOSED) {
        return fail(client, STATUS_REFUSED,
                    "what answers at port %s of host %s is not the agent of node %u of this "
                    "cluster, or does not take this directory's key for its owner's",
                    client->port, client->host, client->node);
    }
    return client->failure;
}

enum status owner_client_connect(struct owner_client *client)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICSERV};
    struct addrinfo *addresses;
    client->received = client->sent;
    const int result = getaddrinfo(client->host, client->port, &hints, &addresses);
    if (result != 0) {
        return fail(client, STATUS_CLOSED, "host %s has no address that this machine knows: %s",
                    client->host, result == EAI_SYSTEM ? strerror(errno) : gai_strerror(result));
    }
    int error = EADDRNOTAVAIL;
    for (const struct addrinfo *at = addresses; at != NULL && error != 0; at = at->ai_next) {
        error = connect_to(client, at);
    }
    freeaddrinfo(addresses);
    switch (error) {
    case 0:
        return authenticate(client);
    case ETIMEDOUT:
        return time_out(client);
    case ECONNREFUSED:
        return fail(client, STATUS_CLOSED,
                    "host %s is there, but no agent of this cluster listens at its port %s",
                    client->host, client->port);
    default:
        return fail(client, STATUS_CLOSED, "host %s cannot be reached: %s", client->host,
                    strerror(error));
    }
}

/* --- Requests --- */

/* Returns once the socket has all of the request, so the link's output is empty between calls. */
static enum status submit(struct owner_client *client, const char *line,
                          const struct owner_attachment *attachment, uint32_t within_ms)
{
    struct exchange *exchange = &client->exchanges[client->sent % OWNER_REQUESTS_MAX];
    if (client->failure != STATUS_OK) {
        return client->failure;
    }
    const enum status status =
        owner_client_outstanding(client) == OWNER_REQUESTS_MAX
            ? STATUS_FULL
            : owner_link_ask_data(client->link, line, attachment, within_ms, &exchange->number);
    if (status != STATUS_OK) {
        (void)snprintf(client->error, sizeof client->error, "the request cannot be sent: %s",
                       status == STATUS_UNSUPPORTED ? "the agent is of an older release"
                                                    : status_sentence(status));
        return status;
    }
    exchange->within_ms = within_ms;
    exchange->answered = false;
    client->sent++;
    while (has_output(client)) {
        transfer(client, clock_ms() + within_ms + COMMAND_AGENT_MARGIN_MS);
    }
    return client->failure;
}

/* The link has checked that the last line is `ok` or `error ...`. */
static enum status parse_reply(struct owner_client *client, const char *text)
{
    const char *before = memrchr(text, '\n', strlen(text) - 1);
    const char *last = before == NULL ? text : before + 1, *sentence;
    if (strcmp(last, "ok\n") == 0) {
        return STATUS_OK;
    }
    const enum status status = error_line_parse(last, &sentence);
    (void)snprintf(client->error, sizeof client->error, "%.*s", (int)strcspn(sentence, "\n"),
                   sentence);
    return status;
}

enum status owner_client_receive(struct owner_client *client, struct owner_reply *reply)
{
    const struct exchange *exchange = &client->exchanges[client->received % OWNER_REQUESTS_MAX];
    CHECK(client->failure != STATUS_OK || client->received < client->sent);
    while (client->failure == STATUS_OK && !exchange->answered) {
        transfer(client, clock_ms() + exchange->within_ms + COMMAND_AGENT_MARGIN_MS);
    }
    if (client->failure != STATUS_OK) {
        return client->failure;
    }
    client->received++;
    if (reply != NULL) {
        *reply = (struct owner_reply){exchange->text, exchange->data, exchange->data_bytes};
    }
    return parse_reply(client, exchange->text);
}

/* Receive replies until at most `count` are outstanding. */
static enum status drain(struct owner_client *client, unsigned count)
{
    enum status status = client->failure;
    while (status == STATUS_OK && owner_client_outstanding(client) > count) {
        status = owner_client_receive(client, NULL);
    }
    return status;
}

enum status owner_client_flush(struct owner_client *client)
{
    return drain(client, 0);
}

enum status owner_client_send(struct owner_client *client, const char *line, const void *data,
                              size_t data_bytes, uint32_t within_ms)
{
    const struct owner_attachment attachment = {.data = data, .bytes = data_bytes};
    const enum status status = drain(client, OWNER_REQUESTS_MAX - 1);
    return status == STATUS_OK ? submit(client, line, &attachment, within_ms) : status;
}

enum status owner_client_request(struct owner_client *client, const char *line, uint32_t within_ms)
{
    const struct owner_attachment attachment = {.wants_data = owner_client_has_data(client)};
    return submit(client, line, &attachment, within_ms);
}

enum status owner_client_ask(struct owner_client *client, const char *line, uint32_t within_ms,
                             struct owner_reply *reply)
{
    enum status status = owner_client_flush(client);
    status = status == STATUS_OK ? owner_client_request(client, line, within_ms) : status;
    return status == STATUS_OK ? owner_client_receive(client, reply) : status;
}
