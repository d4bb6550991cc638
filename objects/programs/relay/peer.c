#include "objects/programs/relay/peer.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "include/check.h"
#include "objects/programs/relay/keys.h"
#include "objects/programs/relay/limits.h"

enum { RESPONDER = 1 };

static struct frame outgoing;

static void encrypt_outgoing(struct peer *peer)
{
    static uint8_t record[CHANNEL_FRONT_BYTES_MAX];
    size_t bytes;
    const enum status status = channel_seal_front(
        peer->channel, &outgoing, FRAME_HEAD_BYTES + outgoing.bytes, 0, record, &bytes);
    CHECK(status == STATUS_OK);
    buffer_add(&peer->output, record, bytes);
}

void peer_flush(struct peer *peer)
{
    while (buffer_send(&peer->output, peer->watch.fd) && peer->output.bytes == 0 &&
           peer->stream != NULL && stream_next(peer->stream, &outgoing))
        encrypt_outgoing(peer);
    peer->watch.events = peer->output.bytes > 0 ? POLLIN | POLLOUT : POLLIN;
}

void peer_greet(struct peer *peer, enum frame_kind kind, uint64_t session, uint64_t received)
{
    outgoing.kind = kind;
    outgoing.bytes = sizeof session;
    outgoing.received = received;
    memcpy(outgoing.data, &session, sizeof session);
    encrypt_outgoing(peer);
    peer_flush(peer);
}

static void queue_handshake(struct peer *peer)
{
    uint8_t message[CHANNEL_HANDSHAKE_BYTES_MAX];
    buffer_add(&peer->output, message, channel_take_output(peer->channel, message));
}

static const char *deliver(struct peer *peer, const struct channel_event *event)
{
    static struct frame frame;
    struct hello hello;
    if (event->kind == CHANNEL_NOTHING)
        return NULL;
    if (event->kind == CHANNEL_MESSAGE)
        return event->body_bytes == 0 && frame_decode(event->header, event->header_bytes, &frame)
                   ? peer->handlers->frame(peer, &frame)
                   : "invalid frame";
    memcpy(&hello, event->hello, sizeof hello);
    if (hello.version < LINK_VERSION) /* a later release adapts to this one */
        return "unknown protocol version";
    return peer->handlers->hello == NULL ? NULL : peer->handlers->hello(peer, &hello);
}

static const char *receive(struct peer *peer)
{
    static uint8_t input[2 * CHANNEL_FRONT_BYTES_MAX];
    const ssize_t got = read(peer->watch.fd, input, sizeof input);
    if (got <= 0)
        return got == 0 ? "the connection was closed" : errno == EAGAIN ? NULL : strerror(errno);
    const uint8_t *data = input;
    const char *reason = NULL;
    for (size_t left = (size_t)got; left > 0 && reason == NULL;) {
        struct channel_event event;
        const bool was_up = channel_state(peer->channel) == CHANNEL_UP;
        if (channel_input(peer->channel, &data, &left, &event) != STATUS_OK)
            return was_up ? "a message was altered" : "the peer is not the token's cluster";
        queue_handshake(peer);
        reason = deliver(peer, &event);
    }
    return reason;
}

static void on_ready(void *owner, int revents)
{
    struct peer *peer = owner;
    const char *reason = revents == 0 ? "no answer" : receive(peer);
    if (reason == NULL) {
        peer_flush(peer);
        return;
    }
    peer->handlers->closed(peer, reason);
    peer_free(peer);
}

/* The initiator's identity derives from the responder's public key, so all token holders share it.
 * Its authority comes from the secret in its hello. Thus a refusal is authenticated, too.
 *
 * The ephemeral key is generated after the socket exists. A rewind ends all connections to other
 * machines, so that key is never used in two histories. */
static struct peer *create(int fd, const uint8_t *key, const struct identity *responder,
                           struct hello hello, const struct peer_handlers *handlers)
{
    struct peer *peer = calloc(1, sizeof *peer);
    void *memory = NULL;
    if (peer == NULL || posix_memalign(&memory, 64, channel_memory_bytes()) != 0) {
        free(peer);
        close(fd);
        return NULL;
    }
    identity_from_seed(&peer->initiator, key);
    struct channel_config config = {.machine = &keys_machine,
                                    .identity = responder != NULL ? responder : &peer->initiator,
                                    .cluster_id = "object link",
                                    .self = responder != NULL ? RESPONDER : CHANNEL_OWNER,
                                    .peer = responder != NULL ? CHANNEL_OWNER : RESPONDER,
                                    .lane = CHANNEL_OWNER_LANE};
    memcpy(config.peer_public_key, responder != NULL ? peer->initiator.public_key : key,
           IDENTITY_PUBLIC_BYTES);
    hello.version = LINK_VERSION;
    peer->channel = channel_init(memory, &config);
    channel_open(peer->channel, (const uint8_t *)&hello, UINT64_MAX);
    queue_handshake(peer);
    (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    peer->handlers = handlers;
    peer->watch = (struct watch){.fd = fd,
                                 .events = POLLIN | POLLOUT,
                                 .due_ms = loop_now_ms() + ANSWER_MS,
                                 .ready = on_ready,
                                 .owner = peer};
    loop_add(&peer->watch);
    return peer;
}

struct peer *peer_connect(const char *address, const struct token *token, struct hello hello,
                          const struct peer_handlers *handlers)
{
    struct sockaddr_in to = {.sin_family = AF_INET};
    char host[INET_ADDRSTRLEN];
    uint16_t port;
    if (sscanf(address, "%15[0-9.]:%5hu", host, &port) != 2 ||
        inet_pton(AF_INET, host, &to.sin_addr) != 1) {
        errno = EINVAL;
        return NULL;
    }
    to.sin_port = htons(port);
    const int fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
    if (fd < 0)
        return NULL;
    if (connect(fd, (const struct sockaddr *)&to, sizeof to) != 0 && errno != EINPROGRESS) {
        close(fd);
        return NULL;
    }
    memcpy(hello.secret, token->secret, sizeof hello.secret);
    return create(fd, token->key, NULL, hello, handlers);
}

struct peer *peer_accept(int fd, const struct identity *identity,
                         const struct peer_handlers *handlers)
{
    CHECK(identity != NULL);
    return create(fd, identity->public_key, identity, (struct hello){0}, handlers);
}

void peer_free(struct peer *peer)
{
    if (peer == NULL)
        return;
    loop_remove(&peer->watch);
    channel_close(peer->channel);
    buffer_free(&peer->output);
    free(peer->channel);
    free(peer);
}
