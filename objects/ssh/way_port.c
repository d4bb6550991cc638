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

struct way {
    struct stream *stream;
    struct way *next;
    bool open;
    bool ended_there; /* the stream brings no more */
    bool ended_here;  /* the client's EOF was passed on, or the target stopped reading */
};

static struct way *ways;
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
    struct way *way = ssh_channel_state(channel);
    struct endpoint port = {.port = (uint16_t)ssh_channel_port(channel)};
    if (!own_address(host, bytes, port.address) || port.port != ssh_channel_port(channel)) {
        ssh_channel_refuse(channel, "ways lead to the world's own ports only: localhost:PORT");
        return;
    }
    way->stream = stream_new();
    if (way->stream == NULL || stream_connect(way->stream, &port) != NETWORK_OK) {
        if (way->stream != NULL)
            stream_close(way->stream);
        ssh_channel_refuse(channel, "the world has no connection left");
        return;
    }
    way->next = ways;
    ways = way;
}

static void forget(struct way *way)
{
    struct way **link = &ways;
    while (*link != way)
        link = &(*link)->next;
    *link = way->next;
    stream_close(way->stream);
}

/* --- Bytes ------------------------------------------------------------------------------------ */

/* From the client to the port; true: something moved. */
static bool carry_in(struct way *way, struct ssh_channel *channel)
{
    char piece[PIECE_BYTES];
    size_t bytes = ssh_channel_peek(channel, 0, piece, sizeof piece), taken = 0;
    if (bytes > 0 && stream_write(way->stream, piece, bytes, &taken) == NETWORK_OK)
        ssh_channel_take(channel, taken);
    if (bytes == 0 && ssh_channel_input_ended(channel) && !way->ended_here) {
        way->ended_here = true;
        (void)stream_shutdown(way->stream, false, true);
    }
    return taken > 0;
}

/* From the port to the client. */
static bool carry_out(struct way *way, struct ssh_channel *channel)
{
    char piece[PIECE_BYTES];
    size_t room = way->ended_there ? 0 : ssh_channel_room(channel), got = 0;
    if (room == 0)
        return false;
    enum network_status status =
        stream_read(way->stream, piece, room < sizeof piece ? room : sizeof piece, &got);
    if (status == NETWORK_WAIT)
        return false;
    if (status == NETWORK_OK && got > 0)
        return ssh_channel_write(channel, SSH_OUTPUT, piece, got) == got;
    way->ended_there = true;
    ssh_channel_end_output(channel);
    if (status != NETWORK_OK)
        way->ended_here = true; /* nobody listens there any more */
    return false;
}

/* The connection is made, or is not. False: the way is no more. */
static bool look_at_opening(struct way *way, struct ssh_channel *channel)
{
    enum network_status status = stream_connected(way->stream);
    if (status == NETWORK_WAIT)
        return true;
    if (status != NETWORK_OK) {
        forget(way);
        ssh_channel_refuse(channel, "nobody listens at this port of the world");
        return false;
    }
    way->open = true;
    ssh_channel_accept(channel);
    return true;
}

bool ways_poll_is_due(void)
{
    return work_waits;
}

/* What connections of programs have brought is seen without a sign: the world polls behind whatever
 * comes. */
void ways_poll(void)
{
    if (work_waits)
        work_waits = false;
    struct way *next;
    for (struct way *way = ways; way != NULL; way = next) {
        struct ssh_channel *channel = ssh_channel_of_state(way);
        next = way->next;
        if (!way->open && !look_at_opening(way, channel))
            continue;
        bool moved = way->open;
        while (moved) {
            moved = carry_in(way, channel);
            moved = carry_out(way, channel) || moved;
        }
        if (way->ended_there && way->ended_here) {
            forget(way);
            ssh_channel_close(channel, 0);
        }
    }
}

/* A client may close right behind its last bytes, which the stream must still take. */
static void gone(struct ssh_channel *channel)
{
    struct way *way = ssh_channel_state(channel);
    if (ssh_channel_unread(channel) > 0) {
        (void)stream_set_option(way->stream, STREAM_MORE_ROOM, 2 * SSH_WINDOW_BYTES);
        while (carry_in(way, channel)) {
        }
        (void)stream_set_option(way->stream, STREAM_RESET_AT_CLOSE,
                                ssh_channel_unread(channel) > 0);
    }
    forget(way);
}

static void note(struct ssh_channel *channel)
{
    (void)channel;
    work_waits = true;
}

KEPT(040)
const struct ssh_service way_port = {
    .begin = begin, .arrived = note, .writable = note, .gone = gone};
