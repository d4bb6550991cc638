/* The life cycle of a TCP connection, and its lwIP callbacks. */
#include <lwip/mem.h>
#include <lwip/pbuf.h>

#include "objects/core/gates.h"
#include "objects/network/chain.h"
#include "objects/network/endpoint_lwip.h"
#include "objects/network/network.h"
#include "objects/network/stream/private.h"
#include "objects/network/tcp_index.h"
#include "objects/network/tunables.h"
#include "objects/network/window.h"

static void on_failed(void *argument, err_t error);
static err_t on_received(void *argument, struct tcp_pcb *connection, struct pbuf *packet,
                         err_t error);
static err_t on_sent(void *argument, struct tcp_pcb *connection, u16_t bytes);
static err_t on_tick(void *argument, struct tcp_pcb *connection);
static err_t on_connected(void *argument, struct tcp_pcb *connection, err_t error);
GATE(003, on_failed);
GATE(004, on_received);
GATE(005, on_sent);
GATE(006, on_tick);
GATE(007, on_connected);

/* --- A stream and its connection -------------------------------------------------------------- */

struct stream *stream_make(struct tcp_pcb *connection)
{
    struct stream *stream = mem_calloc(1, sizeof *stream + sizeof(struct stream_annex));
    if (stream == NULL)
        return NULL;
    stream->connection = connection;
    stream->has_annex = true;
    return stream;
}

void stream_take_calls(struct stream *stream)
{
    tcp_arg(stream->connection, stream);
    tcp_err(stream->connection, gate_on_failed);
    tcp_recv(stream->connection, gate_on_received);
    tcp_sent(stream->connection, gate_on_sent);
}

struct stream *stream_of(const struct tcp_pcb *connection)
{
    return connection->recv == gate_on_received ? connection->callback_arg : NULL;
}

void stream_open(struct stream *stream)
{
    struct tcp_pcb *connection = stream->connection;
    stream->state = STREAM_OPEN;
    stream->short_end = connection->lastack;
    if (!stream_is_translated(stream))
        stream->local = endpoint_of(&connection->local_ip, connection->local_port);
    stream->remote = endpoint_of(&connection->remote_ip, connection->remote_port);
    stream->has_remote = true;
    if (stream->segment_bytes_max != 0)
        connection->mss = LWIP_MIN(connection->mss, stream->segment_bytes_max);
    stream_count_opening(stream);
    tcp_setprio(connection, TCP_PRIO_MIN); /* below those of the world's own ports */
}

void stream_note_arrival(const struct stream *stream)
{
    if (stream->listener != NULL && stream->listener->defer_s > 0)
        network_event(stream->listener);
    network_event(stream);
}

static void drop_unread(struct stream *stream)
{
    if (stream->unread == NULL)
        return;
    if (stream->connection != NULL)
        window_open(stream->connection, chain_bytes(stream->unread));
    (void)pbuf_free(stream->unread);
    stream->unread = NULL;
    stream_wake_sender(stream);
}

/* lwIP finishes the connection alone. */
static void let_go(struct stream *stream)
{
    struct tcp_pcb *connection = stream->connection;
    stream->connection = NULL;
    tcp_arg(connection, NULL);
    tcp_err(connection, NULL);
    tcp_recv(connection, NULL);
    tcp_sent(connection, NULL);
    tcp_poll(connection, NULL, 0);
}

void stream_free(struct stream *stream)
{
    drop_unread(stream);
    if (stream->connection != NULL)
        let_go(stream);
    if (stream_extras(stream) != NULL)
        mem_free(stream_extras(stream));
    mem_free(stream);
}

/* --- lwIP callbacks --------------------------------------------------------------------------- */

/* The connection is no more: it failed, or its peer has got everything and it was closed in both
 * directions. */
static void on_failed(void *argument, err_t error)
{
    struct stream *stream = argument;
    stream->connection = NULL;
    if (!stream->closed) { /* who accepts it later finds it so */
        bool connecting = stream->state == STREAM_CONNECTING;
        if (connecting || stream->state == STREAM_NEW) /* then its address is no more */
            stream->state = STREAM_FAILED;
        if (connecting)
            stream->local = (struct endpoint){0};
        if (connecting && error == ERR_RST)
            stream->failure = NETWORK_REFUSED;
        else if (stream->peer_ended && error == ERR_RST)
            stream->failure = NETWORK_BROKEN; /* it had said that it was done, and so it is */
        else if (error == ERR_ABRT)
            stream->failure = NETWORK_TIMED_OUT; /* the peer is silent */
        else if (error != ERR_CLSD)
            stream->failure = network_status_of(error);
        stream->peer_ended = stream->writing_ended = true;
        stream_note_arrival(stream);
        return;
    }
    stream_free(stream);
}

static err_t on_received(void *argument, struct tcp_pcb *connection, struct pbuf *packet,
                         err_t error)
{
    (void)error;
    struct stream *stream = argument;
    if (packet != NULL)
        stream_count_received(stream, packet->tot_len);
    if (packet != NULL && packet->len > TCP_MSS) /* it counts as several segments (gso.h) */
        tcp_ack_now(connection);
    if (packet != NULL && (stream->closed || stream->reading_ended)) {
        tcp_recved(connection, packet->tot_len);
        (void)pbuf_free(packet);
        const struct tcp_seg *last = connection->unacked; /* the end alone has no bytes */
        bool has_all =
            connection->unsent == NULL && (last == NULL || (last->next == NULL && last->len == 0));
        bool takes_no_more = connection->snd_wnd < tcp_mss(connection);
        if (stream->closed && stream->as_linux && (has_all || takes_no_more)) {
            /* With a FIN in this segment it is in TIME-WAIT, where lwIP calls no on_failed. */
            stream_free(stream);
            tcp_abort(connection);
            return ERR_ABRT;
        }
        return ERR_OK;
    }
    if (packet == NULL) {
        stream->peer_ended = true;
        if (connection->state == TIME_WAIT || connection->state == CLOSING) {
            let_go(stream);
            if (stream->closed) {
                stream_free(stream);
                return ERR_OK;
            }
        }
    } else if (stream->unread == NULL) {
        stream->unread = packet;
    } else {
        pbuf_cat(stream->unread, packet);
    }
    if ((stream->acknowledges_at_once || network_memory_is_short()) && stream->connection != NULL)
        tcp_ack_now(connection);
    stream_note_arrival(stream);
    return ERR_OK;
}

static err_t on_sent(void *argument, struct tcp_pcb *connection, u16_t bytes)
{
    struct stream *stream = argument;
    stream_count_acknowledged(stream, bytes);
    struct stream_extras *extras = stream_extras(stream);
    if (extras != NULL && TCP_SEQ_GEQ(connection->lastack, extras->urgent_end))
        extras->sends_urgent = false;
    if (extras != NULL && extras->uses_cubic)
        cubic_note_acknowledged(&extras->cubic, connection, bytes, stream_annex(stream)->rtt_us);
    stream->ticks = 0;
    network_event(stream);
    return ERR_OK;
}

void stream_watch_progress(struct stream *stream)
{
    if (stream->user_timeout_ms == 0 || stream->state != STREAM_OPEN ||
        stream_in_flight(stream) == 0 || stream->connection->poll != NULL)
        return;
    stream->ticks = 0;
    tcp_poll(stream->connection, gate_on_tick, 1);
}

/* The first tick may come at once, so it does not count. */
static err_t check_progress(struct stream *stream, bool all_arrived)
{
    if (all_arrived || stream->user_timeout_ms == 0) {
        tcp_poll(stream->connection, NULL, 0);
    } else if ((stream->ticks - 1) * TCP_SLOW_INTERVAL >= stream->user_timeout_ms) {
        tcp_abort(stream->connection); /* calls on_failed */
        return ERR_ABRT;
    }
    return ERR_OK;
}

/* The owner has closed it, all has arrived, and the peer has not ended. */
static err_t check_end_wait(struct stream *stream, uint32_t wait_s)
{
    const bool resets = wait_s == UINT32_MAX;
    if (!resets && (stream->ticks - 1) * TCP_SLOW_INTERVAL / 1000 < wait_s)
        return ERR_OK;
    tcp_abandon(stream->connection, resets); /* calls on_failed */
    return ERR_ABRT;
}

/* Each half second after stream_close or stream_watch_progress. */
static err_t on_tick(void *argument, struct tcp_pcb *connection)
{
    struct stream *stream = argument;
    bool all_arrived = connection->unsent == NULL && connection->unacked == NULL &&
                       (connection->flags & TF_CLOSEPEND) == 0;
    stream->ticks++;
    if (!stream->closed)
        return check_progress(stream, all_arrived);
    const struct stream_extras *extras = stream_extras(stream);
    if (connection->state == FIN_WAIT_2 && extras != NULL && extras->end_wait_s != 0)
        return check_end_wait(stream, extras->end_wait_s);
    if (connection->state == FIN_WAIT_2 && !tunable_is_default(TUNABLE_FIN_TIMEOUT))
        return check_end_wait(stream, tunable_get(TUNABLE_FIN_TIMEOUT));
    if (all_arrived && stream->ticks > STREAM_END_TICKS) {
        stream_free(stream);
        (void)tcp_close(connection); /* from now on what the peer sends resets it */
    } else if (stream->ticks > STREAM_LINGER_TICKS) {
        tcp_abort(connection); /* calls on_failed */
        return ERR_ABRT;
    } else if (connection->state == LAST_ACK) {
        /* Else lwIP gives it up after 2 TCP_MSL without a segment, whatever is still to be sent. */
        connection->tmr = tcp_ticks;
    }
    return ERR_OK;
}

static err_t on_connected(void *argument, struct tcp_pcb *connection, err_t error)
{
    (void)error;
    stream_end_syn_timer(connection);
    stream_open(argument);
    stream_note_arrival(argument);
    return ERR_OK;
}

/* --- Making connections ----------------------------------------------------------------------- */

struct stream *stream_new(void)
{
    struct tcp_pcb *connection = network_may_hold(false, 0) ? network_new_connection() : NULL;
    if (connection == NULL)
        return NULL;
    struct stream *stream = stream_make(connection);
    if (stream == NULL)
        tcp_abort(connection);
    else
        stream_take_calls(stream);
    return stream;
}

/* lwIP does not know that both ends may begin at once. Who calls himself says the answer, too. */
static void answer_oneself(struct tcp_pcb *connection)
{
    if (connection->local_port != connection->remote_port || connection->unacked == NULL ||
        !ip_addr_eq(&connection->local_ip, &connection->remote_ip))
        return;
    TCPH_SET_FLAG(connection->unacked->tcphdr, TCP_ACK);
    connection->rcv_nxt = connection->lastack + 1;
    tcp_rexmit_rto(connection);
}

enum network_status stream_connect(struct stream *stream, const struct endpoint *remote)
{
    return stream_connect_from(stream, remote, NULL);
}

enum network_status stream_connect_from(struct stream *stream, const struct endpoint *remote,
                                        const struct endpoint *source)
{
    const unsigned netns = stream_netns(stream);
    if (stream->state == STREAM_FAILED) {
        struct tcp_pcb *connection = network_new_connection();
        if (connection == NULL)
            return NETWORK_FULL;
        stream->connection = connection;
        stream->state = STREAM_NEW;
        stream->has_remote = false;
        stream->failure = NETWORK_OK;
        stream->peer_ended = stream->writing_ended = false;
        stream_set_netns(stream, netns);
        stream_take_calls(stream);
    }
    if (stream->state != STREAM_NEW)
        return stream->state == STREAM_LISTENING ? NETWORK_INVALID
               : stream->state == STREAM_OPEN    ? NETWORK_CONNECTED
                                                 : NETWORK_CONNECTING;
    ip_addr_t address = endpoint_address(remote);
    struct tcp_pcb *connection = stream->connection;
    ip_addr_t bound = connection->local_ip;
    if (source != NULL)
        connection->local_ip = endpoint_address(source);
    if (netns == NETNS_FIRST && ip_addr_isloopback(&address))
        connection->netif_idx = NETIF_NO_INDEX; /* see ports_interface */
    u8_t options = connection->so_options;
    /* Only with this option lwIP looks for another one with the same two ends. */
    if (tcp_index_port_count(connection->local_port) > 1)
        ip_set_option(connection, SOF_REUSEADDR);
    err_t error;
    if (netns != NETNS_FIRST && netns_of_target(netns, remote) == NETNS_OUTSIDE)
        error = stream_connect_outside(stream, &address, remote->port, gate_on_connected);
    else
        error = tcp_connect(connection, &address, remote->port, gate_on_connected);
    connection->so_options = options;
    if (error != ERR_OK) {
        connection->local_ip = bound;
        return error == ERR_BUF ? NETWORK_IN_USE : network_status_of(error); /* no port is free */
    }
    stream->state = STREAM_CONNECTING;
    stream->failure = NETWORK_OK;
    if (stream->as_linux)
        answer_oneself(connection);
    stream_begin_syn_timer(stream);
    return NETWORK_OK;
}

void stream_note_icmp_error(struct tcp_pcb *connection, enum network_status why)
{
    struct stream *stream = stream_of(connection);
    if (stream == NULL || !stream->as_linux)
        return;
    tcp_abandon(connection, 0); /* calls on_failed */
    stream->failure = why;
}

enum network_status stream_connected(struct stream *stream)
{
    if (stream->state == STREAM_OPEN)
        return NETWORK_OK;
    if (stream->state == STREAM_CONNECTING)
        return NETWORK_WAIT;
    enum network_status failure = stream_take_failure(stream);
    return failure == NETWORK_OK ? NETWORK_NOT_CONNECTED : failure;
}

/* --- The end ---------------------------------------------------------------------------------- */

enum network_status stream_shutdown(struct stream *stream, bool reading, bool writing)
{
    if (stream->state == STREAM_CONNECTING) { /* it is given up, and may be tried again */
        tcp_abort(stream->connection);
        stream->failure = NETWORK_RESET;
        return NETWORK_OK;
    }
    if (stream->state != STREAM_OPEN || stream->connection == NULL)
        return NETWORK_NOT_CONNECTED;
    if (reading) {
        stream->reading_ended = true;
        drop_unread(stream);
    }
    if (writing && !stream->writing_ended) {
        stream->writing_ended = true;
        (void)tcp_shutdown(stream->connection, 0,
                           1); /* without memory for it now, lwIP does it later */
    }
    network_event(stream);
    return NETWORK_OK;
}

void stream_close(struct stream *stream)
{
    (void)stream_set_filter(stream, NULL);
    stream_set_owner(stream, NULL);
    network_event(stream);
    struct tcp_pcb *connection = stream->connection;
    if (stream->state == STREAM_LISTENING) {
        stream_end_listening(stream);
        stream->connection = NULL;
        stream_free(stream);
        return;
    }
    drop_unread(stream);
    if (connection != NULL && stream->state == STREAM_OPEN && !stream->resets_at_close) {
        stream->closed = true;
        stream->ticks = 0;
        tcp_poll(connection, gate_on_tick, 1);
        if (!stream->writing_ended)
            (void)tcp_shutdown(connection, 0, 1);
        return;
    }
    stream_free(stream);
    if (connection != NULL)
        tcp_abort(connection);
}
