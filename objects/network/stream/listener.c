/* Binding, listening and the accept queue of TCP sockets. */
#include "objects/core/abi_calls.h"
#include "objects/core/gates.h"
#include "objects/network/endpoint_lwip.h"
#include "objects/network/netns/publish.h"
#include "objects/network/network.h"
#include "objects/network/ports.h"
#include "objects/network/stream/private.h"
#include "objects/network/tcp_index.h"
#include "objects/network/window.h"

static err_t on_accepted(void *argument, struct tcp_pcb *connection, err_t error);
GATE(008, on_accepted);

/* --- Ports that several share ----------------------------------------------------------------- */

/* lwIP has one listener for all of them, and its argument is the one whose turn it is. */

static bool shares(const struct stream *stream, const struct tcp_pcb *own)
{
    return stream->shares_port && stream->connection->local_port == own->local_port &&
           stream->connection->netif_idx == own->netif_idx &&
           ip_addr_eq(&stream->connection->local_ip, &own->local_ip);
}

static struct stream *find_listener(const struct tcp_pcb *own)
{
    for (const struct tcp_pcb_listen *pcb = tcp_listen_pcbs.listen_pcbs; pcb != NULL;
         pcb = pcb->next) {
        if (pcb->accept == gate_on_accepted && shares(pcb->callback_arg, own))
            return pcb->callback_arg;
    }
    return NULL;
}

const struct stream *stream_listener(unsigned netns, const struct endpoint *local)
{
    const ip_addr_t address = endpoint_address(local);
    for (const struct tcp_pcb_listen *pcb = tcp_listen_pcbs.listen_pcbs; pcb != NULL;
         pcb = pcb->next) {
        if (pcb->accept == gate_on_accepted && pcb->local_port == local->port &&
            netns_of_index(pcb->netif_idx) == netns && ports_overlap(&pcb->local_ip, &address))
            return pcb->callback_arg;
    }
    const struct tcp_pcb_listen *published =
        netns == NETNS_FIRST ? publish_find_listener(&address, local->port) : NULL;
    return published == NULL ? NULL : published->callback_arg;
}

void stream_share_port(struct stream *stream, bool shares_port)
{
    stream->shares_port = shares_port;
    if (stream->connection != NULL && shares_port)
        ip_set_option(stream->connection, SOF_SHARES);
    else if (stream->connection != NULL)
        ip_reset_option(stream->connection, SOF_SHARES);
}

static void join_listener(struct stream *stream, struct stream *other)
{
    (void)tcp_close(stream->connection);
    stream->connection = other->connection;
    stream->sharer = other->sharer;
    other->sharer = stream;
}

static void leave_listener(struct stream *stream)
{
    struct stream *before = stream;
    while (before->sharer != stream)
        before = before->sharer;
    before->sharer = stream->sharer;
    if (before == stream)
        (void)tcp_close(stream->connection);
    else
        tcp_arg(stream->connection, before);
}

/* --- Listening -------------------------------------------------------------------------------- */

static err_t bind_connection(const struct stream *stream, const ip_addr_t *address, u16_t port)
{
    struct tcp_pcb *connection = stream->connection;
    if (port == 0 || !stream->as_linux)
        return tcp_bind(connection, address, port);
    if (ports_tcp_is_taken(connection, address, port))
        return ERR_USE;
    ip_addr_copy(connection->local_ip, *address); /* tcp_bind might refuse it */
    connection->local_port = port;
    tcp_index_add(&tcp_bound_pcbs, connection);
    return ERR_OK;
}

enum network_status stream_bind(struct stream *stream, const struct endpoint *local)
{
    if (stream->state != STREAM_NEW || stream->connection->local_port != 0)
        return NETWORK_INVALID;
    ip_addr_t address = endpoint_address(local);
    const err_t error = bind_connection(stream, &address, local->port);
    return error == ERR_BUF ? NETWORK_IN_USE : network_status_of(error); /* no port is free */
}

enum network_status stream_listen(struct stream *stream, unsigned backlog)
{
    if (backlog < STREAM_BACKLOG_MIN)
        backlog = STREAM_BACKLOG_MIN;
    if (backlog > STREAM_BACKLOG_MAX)
        backlog = STREAM_BACKLOG_MAX;
    if (stream->state == STREAM_LISTENING) {
        tcp_backlog_set(stream->connection, (u8_t)backlog);
        return NETWORK_OK;
    }
    if (stream->state != STREAM_NEW)
        return NETWORK_INVALID;
    err_t error = ERR_OK;
    if (stream->connection->local_port == 0)
        error = tcp_bind(stream->connection, IP4_ADDR_ANY, 0);
    if (stream->as_linux && ports_tcp_is_taken(stream->connection, &stream->connection->local_ip,
                                               stream->connection->local_port))
        return NETWORK_IN_USE;
    struct stream *other = stream->shares_port ? find_listener(stream->connection) : NULL;
    if (other != NULL) {
        join_listener(stream, other);
        stream->state = STREAM_LISTENING;
        return NETWORK_OK;
    }
    struct tcp_pcb *listener =
        error != ERR_OK
            ? NULL
            : tcp_listen_with_backlog_and_err(stream->connection, (u8_t)backlog, &error);
    if (listener == NULL)
        return network_status_of(error);
    stream->connection = listener;
    stream->sharer = stream;
    stream->state = STREAM_LISTENING;
    tcp_accept(listener, gate_on_accepted);
    window_watch(listener);
    return NETWORK_OK;
}

void stream_limit_backlog(struct stream *stream, unsigned backlog)
{
    u16_t most = backlog < UINT16_MAX ? (u16_t)backlog : UINT16_MAX;
    tcp_backlog_set(stream->connection, most);
}

/* --- Peers that wait -------------------------------------------------------------------------- */

static err_t on_accepted(void *argument, struct tcp_pcb *connection, err_t error)
{
    (void)argument; /* it may have gone while the connection was made */
    if (error != ERR_OK || connection == NULL)
        return ERR_VAL;
    struct stream *listener = connection->listener->callback_arg;
    connection->listener->callback_arg = listener->sharer;
    struct stream *stream = stream_make(connection);
    if (stream == NULL)
        return ERR_MEM; /* lwIP resets it */
    stream_take_calls(stream);
    stream->segment_bytes_max = listener->segment_bytes_max;
    stream_open(stream);
    stream_inherit_netns(stream, listener);
    tcp_backlog_delayed(connection);
    connection->so_options |= connection->listener->so_options & (SOF_SHARES | SOF_ORDINARY);
    stream->listener = listener;
    stream->opened_ns = listener->defer_s > 0 ? abi_clock() : 0;
    if (listener->first == NULL)
        listener->first = stream;
    else
        listener->last->next = stream;
    listener->last = stream;
    stream_note_arrival(listener);
    return ERR_OK;
}

/* `before` stands in front of it in the queue; NULL: nobody does. */
static void leave_queue(struct stream *stream, struct stream *before)
{
    struct stream *listener = stream->listener;
    if (before == NULL)
        listener->first = stream->next;
    else
        before->next = stream->next;
    if (listener->last == stream)
        listener->last = before;
    stream->listener = stream->next = NULL;
}

static uint64_t accepted_from_ns(const struct stream *stream)
{
    return stream->opened_ns + stream->listener->defer_s * 1000000000ull;
}

static bool may_be_accepted(const struct stream *stream)
{
    return stream->listener->defer_s == 0 || stream->unread != NULL || stream->peer_ended ||
           abi_clock() >= accepted_from_ns(stream);
}

/* The first that may be accepted now; NULL. *before is the one in front of it. */
static struct stream *next_peer(const struct stream *listener, struct stream **before)
{
    *before = NULL;
    struct stream *stream = listener->first;
    while (stream != NULL && !may_be_accepted(stream)) {
        *before = stream;
        stream = stream->next;
    }
    return stream;
}

bool stream_has_peer(const struct stream *listener)
{
    struct stream *before;
    return next_peer(listener, &before) != NULL;
}

unsigned stream_count_peers(const struct stream *listener)
{
    unsigned count = 0;
    for (const struct stream *peer = listener->first; peer != NULL; peer = peer->next)
        count++;
    return count;
}

uint64_t stream_due_ns(const struct stream *stream)
{
    uint64_t due_ns = ABI_NEVER;
    for (const struct stream *peer = stream->defer_s > 0 ? stream->first : NULL; peer != NULL;
         peer = peer->next) {
        if (accepted_from_ns(peer) < due_ns)
            due_ns = accepted_from_ns(peer);
    }
    return due_ns;
}

enum network_status stream_accept(struct stream *listener, struct stream **connection)
{
    if (listener->state != STREAM_LISTENING)
        return NETWORK_INVALID;
    struct stream *before, *stream = next_peer(listener, &before);
    if (stream == NULL)
        return NETWORK_WAIT;
    leave_queue(stream, before);
    if (stream->connection != NULL)
        tcp_backlog_accepted(stream->connection);
    *connection = stream;
    return NETWORK_OK;
}

/* --- The end ---------------------------------------------------------------------------------- */

void stream_end_listening(struct stream *listener)
{
    struct stream *stream;
    while ((stream = listener->first) != NULL) {
        listener->first = stream->next;
        struct tcp_pcb *connection = stream->connection;
        stream_free(stream);
        if (connection != NULL)
            tcp_abort(connection);
    }
    leave_listener(listener);
}

enum network_status stream_unlisten(struct stream *stream)
{
    struct tcp_pcb *again = network_new_connection(), *listener = stream->connection;
    if (again == NULL)
        return NETWORK_FULL;
    ip_addr_t address = listener->local_ip;
    u16_t port = listener->local_port;
    u8_t options = listener->so_options;
    stream_end_listening(stream);
    stream->connection = again;
    stream->state = STREAM_NEW;
    again->so_options = options;
    stream_set_netns(stream, stream_netns(stream));
    stream_take_calls(stream);
    (void)bind_connection(stream, &address, port);
    network_event(stream);
    return NETWORK_OK;
}
