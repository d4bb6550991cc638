/* `ssh -L PORT:localhost:PORT`: local forwarding ("direct-tcpip"), only to the world's own ports.
 * It uses the same stream sockets as programs do (objects/network/stream.h). */
#include <stdio.h>
#include <string.h>

#include "objects/core/abi_calls.h"
#include "objects/core/gates.h"
#include "objects/network/stream.h"
#include "objects/ssh/port_ssh.h"
#include "objects/ssh/wire.h"

#define PIECE_BYTES 1460u

struct handler {
    struct stream *stream;
    struct handler *next;
    bool open;
    bool ended_there; /* the stream brings no more */
    bool ended_here;  /* the client's EOF was passed on, or the target stopped reading */
};

static struct handler *handlers;
static bool work_waits;

/* --- Coming and going ------------------------------------------------------------------------- */

/* The world's address of that name; false: it is not the world's. */
static bool own_address(const char *host, size_t bytes, uint8_t address[4])
{
    static const uint8_t loopback[4] = {127, 0, 0, 1};
    struct wire_text name = {(const uint8_t *)host, bytes};
    char own[16];
    memcpy(address, loopback, 4);
    if (wire_is(name, "localhost") || wire_is(name, "127.0.0.1") || wire_is(name, "::1"))
        return true;
    for (int i = 0; i < 4; i++)
        address[i] = abi_info()->address[i];
    (void)snprintf(own, sizeof own, "%u.%u.%u.%u", address[0], address[1], address[2], address[3]);
    return wire_is(name, own);
}

static void begin(struct ssh_channel *channel, const char *host, size_t bytes)
{
    struct handler *handler = ssh_channel_state(channel);
    struct endpoint port = {.port = (uint16_t)ssh_channel_port(channel)};
    if (!own_address(host, bytes, port.address) || port.port != ssh_channel_port(channel)) {
        ssh_channel_refuse(channel, "only the world's own ports can be forwarded: localhost:PORT");
        return;
    }
    handler->stream = stream_new();
    if (handler->stream == NULL || stream_connect(handler->stream, &port) != NETWORK_OK) {
        if (handler->stream != NULL)
            stream_close(handler->stream);
        ssh_channel_refuse(channel, "the world has no connection left");
        return;
    }
    handler->next = handlers;
    handlers = handler;
}

static void forget(struct handler *handler)
{
    struct handler **link = &handlers;
    while (*link != handler)
        link = &(*link)->next;
    *link = handler->next;
    stream_close(handler->stream);
}

/* --- Bytes ------------------------------------------------------------------------------------ */

/* From the client to the port; true: something moved. */
static bool carry_in(struct handler *handler, struct ssh_channel *channel)
{
    char piece[PIECE_BYTES];
    size_t bytes = ssh_channel_peek(channel, 0, piece, sizeof piece), taken = 0;
    if (bytes > 0 && stream_write(handler->stream, piece, bytes, &taken) == NETWORK_OK)
        ssh_channel_take(channel, taken);
    if (bytes == 0 && ssh_channel_input_ended(channel) && !handler->ended_here) {
        handler->ended_here = true;
        (void)stream_shutdown(handler->stream, false, true);
    }
    return taken > 0;
}

/* From the port to the client. */
static bool carry_out(struct handler *handler, struct ssh_channel *channel)
{
    char piece[PIECE_BYTES];
    size_t room = handler->ended_there ? 0 : ssh_channel_room(channel), got = 0;
    if (room == 0)
        return false;
    enum network_status status =
        stream_read(handler->stream, piece, room < sizeof piece ? room : sizeof piece, &got);
    if (status == NETWORK_WAIT)
        return false;
    if (status == NETWORK_OK && got > 0)
        return ssh_channel_write(channel, SSH_OUTPUT, piece, got) == got;
    handler->ended_there = true;
    ssh_channel_end_output(channel);
    if (status != NETWORK_OK)
        handler->ended_here = true; /* nobody listens there any more */
    return false;
}

/* The connection is made, or is not. False: the way is no more. */
static bool look_at_opening(struct handler *handler, struct ssh_channel *channel)
{
    enum network_status status = stream_connected(handler->stream);
    if (status == NETWORK_WAIT)
        return true;
    if (status != NETWORK_OK) {
        forget(handler);
        ssh_channel_refuse(channel, "nobody listens at this port of the world");
        return false;
    }
    handler->open = true;
    ssh_channel_accept(channel);
    return true;
}

bool handlers_poll_is_due(void)
{
    return work_waits;
}

/* What connections of programs have brought is seen without a sign: the world polls behind whatever
 * comes. */
void handlers_poll(void)
{
    if (work_waits)
        work_waits = false;
    struct handler *next;
    for (struct handler *handler = handlers; handler != NULL; handler = next) {
        struct ssh_channel *channel = ssh_channel_of_state(handler);
        next = handler->next;
        if (!handler->open && !look_at_opening(handler, channel))
            continue;
        bool moved = handler->open;
        while (moved) {
            moved = carry_in(handler, channel);
            moved = carry_out(handler, channel) || moved;
        }
        if (handler->ended_there && handler->ended_here) {
            forget(handler);
            ssh_channel_close(channel, 0);
        }
    }
}

/* A client may close right behind its last bytes, which the stream must still take. */
static void gone(struct ssh_channel *channel)
{
    struct handler *handler = ssh_channel_state(channel);
    if (ssh_channel_unread(channel) > 0) {
        (void)stream_set_option(handler->stream, STREAM_MORE_ROOM, 2 * SSH_WINDOW_BYTES);
        while (carry_in(handler, channel)) {
        }
        (void)stream_set_option(handler->stream, STREAM_RESET_AT_CLOSE,
                                ssh_channel_unread(channel) > 0);
    }
    forget(handler);
}

static void note(struct ssh_channel *channel)
{
    (void)channel;
    work_waits = true;
}

KEPT(040)
const struct ssh_service channel_tcpip = {
    .begin = begin, .arrived = note, .writable = note, .gone = gone};
