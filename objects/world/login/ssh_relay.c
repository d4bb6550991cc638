/* A call on a socket may run the network's callbacks, and those may end an ssh connection. So a
 * channel's end is only noted, and `channel` is read again after each such call. The peer
 * may be a part of the world that this round has passed already, so any progress asks for another. */
#include "objects/world/login/ssh_relay.h"

#include <asm-generic/errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "objects/core/gates.h"
#include "objects/core/state.h"
#include "objects/linux/sockets/ip.h"
#include "objects/linux/sockets/own_socket.h"
#include "objects/world/login/limits.h"

#define PIECE_BYTES 4096u

struct ssh_relay {
    struct ssh_relay *next;
    struct socket *socket;
    struct ssh_channel *channel; /* NULL: it has gone */
    uint8_t *rest;               /* of its input then; owned. NULL: none, or it is lost */
    size_t rest_bytes, rest_sent;
    bool socket_ended, client_ended;
    uint64_t reserved[2];
};

struct ssh_relays {
    struct ssh_relay *first;
    unsigned draining; /* so many have a `rest` */
    bool is_due;
};

STATE_VARIABLE(struct ssh_relays, ssh_relays);

/* --- The channel ------------------------------------------------------------------------------ */

static struct ssh_relay **relay_of(struct ssh_channel *channel)
{
    return ssh_channel_state(channel);
}

static void note(struct ssh_channel *channel)
{
    (void)channel;
    STATE(ssh_relays).is_due = true;
}

static void gone(struct ssh_channel *channel)
{
    struct ssh_relay *relay = *relay_of(channel);
    relay->channel = NULL;
    relay->rest_bytes = ssh_channel_unread(channel);
    if (relay->rest_bytes > 0 && STATE(ssh_relays).draining < LOGIN_DRAINING_MAX)
        relay->rest = malloc(relay->rest_bytes);
    if (relay->rest != NULL) {
        (void)ssh_channel_peek(channel, 0, relay->rest, relay->rest_bytes);
        STATE(ssh_relays).draining++;
    }
    note(channel);
}

KEPT(113)
static const struct ssh_service service = {.arrived = note, .writable = note, .gone = gone};

bool ssh_relay_begin(struct ssh *ssh, struct socket *socket, const struct ssh_address *bound)
{
    struct ssh_address origin = {.host = "::1"};
    struct endpoint peer = {.address = {127, 0, 0, 1}};
    struct ssh_relay *relay = calloc(1, sizeof *relay);
    if (relay == NULL)
        return false;
    if (bound != NULL && ip_remote(socket, &peer))
        origin.port = peer.port;
    if (socket->family == AF_INET)
        (void)snprintf(origin.host, sizeof origin.host, "%u.%u.%u.%u", peer.address[0],
                       peer.address[1], peer.address[2], peer.address[3]);
    relay->channel = ssh_channel_offer(ssh, &service, bound, &origin);
    if (relay->channel == NULL) {
        free(relay);
        return false;
    }
    *relay_of(relay->channel) = relay;
    relay->socket = socket;
    relay->next = STATE(ssh_relays).first;
    STATE(ssh_relays).first = relay;
    return true;
}

/* --- Bytes: each returns whether it got on ---------------------------------------------------- */

static bool carry_to_socket(struct ssh_relay *relay)
{
    uint8_t piece[PIECE_BYTES];
    if (relay->channel == NULL || relay->client_ended)
        return false;
    size_t bytes = ssh_channel_peek(relay->channel, 0, piece, sizeof piece);
    if (bytes == 0 && !ssh_channel_input_ended(relay->channel))
        return false;
    int64_t sent = bytes == 0 ? 0 : own_socket_send(relay->socket, piece, bytes);
    if (sent == -EAGAIN)
        return false;
    if (sent <= 0) {
        relay->client_ended = true;
        (void)kind_of(relay->socket)->shutdown(relay->socket, SEND_SHUTDOWN);
    } else if (relay->channel != NULL) {
        ssh_channel_take(relay->channel, (size_t)sent);
    } else {
        relay->rest_sent = (size_t)sent;
    }
    return true;
}

static bool carry_to_client(struct ssh_relay *relay)
{
    uint8_t piece[PIECE_BYTES];
    if (relay->channel == NULL || relay->socket_ended || !own_socket_is_readable(relay->socket))
        return false;
    size_t room = ssh_channel_room(relay->channel);
    if (room == 0)
        return false;
    int64_t got = own_socket_receive(relay->socket, piece, room < PIECE_BYTES ? room : PIECE_BYTES);
    if (got == -EAGAIN || relay->channel == NULL)
        return false;
    if (got > 0)
        return ssh_channel_write(relay->channel, SSH_OUTPUT, piece, (size_t)got) > 0;
    relay->socket_ended = true;
    relay->client_ended |= got < 0;
    ssh_channel_end_output(relay->channel);
    return true;
}

/* --- Rounds ----------------------------------------------------------------------------------- */

/* False: the relay is over. A peer that still sends is not waited for: it may never read. */
static bool drain(struct ssh_relay *relay)
{
    while (relay->rest != NULL && relay->rest_sent < relay->rest_bytes) {
        int64_t sent = own_socket_send(relay->socket, relay->rest + relay->rest_sent,
                                       relay->rest_bytes - relay->rest_sent);
        if (sent <= 0)
            return sent == -EAGAIN && kind_of(relay->socket)->unread(relay->socket) == 0;
        relay->rest_sent += (size_t)sent;
        STATE(ssh_relays).is_due = true;
    }
    return false;
}

static bool serve(struct ssh_relay *relay)
{
    while (carry_to_socket(relay) || carry_to_client(relay))
        STATE(ssh_relays).is_due = true;
    if (relay->channel == NULL)
        return drain(relay);
    if (!relay->socket_ended || !relay->client_ended)
        return true;
    ssh_channel_close(relay->channel, 0);
    return false;
}

void ssh_relays_poll(void)
{
    if (STATE(ssh_relays).is_due)
        STATE(ssh_relays).is_due = false;
    for (struct ssh_relay **link = &STATE(ssh_relays).first; *link != NULL;) {
        struct ssh_relay *relay = *link;
        if (serve(relay)) {
            link = &relay->next;
            continue;
        }
        *link = relay->next;
        STATE(ssh_relays).is_due = true;
        STATE(ssh_relays).draining -= relay->rest != NULL;
        own_socket_close(relay->socket, relay->rest_sent < relay->rest_bytes);
        free(relay->rest);
        free(relay);
    }
}

bool ssh_relays_poll_is_due(void)
{
    return STATE(ssh_relays).is_due;
}
