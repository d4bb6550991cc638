/* TCP socket options, and queries of state and addresses. */
#include <lwip/mem.h>

#include "objects/network/endpoint_lwip.h"
#include "objects/network/network.h"
#include "objects/network/ports.h"
#include "objects/network/stream/private.h"

struct stream_extras *stream_extras(const struct stream *stream)
{
    return stream->has_annex ? stream_annex(stream)->extras : NULL;
}

struct stream_extras *stream_add_extras(struct stream *stream)
{
    struct stream_annex *annex = stream_annex(stream);
    if (annex != NULL && annex->extras == NULL)
        annex->extras = mem_calloc(1, sizeof *annex->extras);
    return stream_extras(stream);
}

static enum network_status set_extra(struct stream *stream, enum stream_option option,
                                     unsigned value)
{
    struct stream_extras *extras = value == 0 ? stream_extras(stream) : stream_add_extras(stream);
    if (extras == NULL)
        return value == 0 || !stream->has_annex ? NETWORK_OK : NETWORK_FULL;
    if (option == STREAM_UNSENT_BYTES) { /* a short piece may be waiting for more */
        extras->unsent_bytes_max = value == 0 ? 0 : LWIP_MAX(value, TCP_MSS);
        network_event(stream);
    } else if (option == STREAM_WINDOW_BYTES) { /* only each second segment is acknowledged */
        extras->window_bytes_max = value == 0 ? 0 : LWIP_MAX(value, 2 * TCP_MSS);
    } else if (option == STREAM_END_WAIT_S) {
        extras->end_wait_s = value;
    } else {
        extras->uses_cubic = value != 0;
        extras->cubic = (struct cubic){0};
    }
    return NETWORK_OK;
}

/* One of those that say when something leaves: what waits for them leaves now. */
static void set_pace(struct stream *stream, enum stream_option option, bool on)
{
    struct tcp_pcb *connection = stream->connection;
    if (option == STREAM_CORK)
        stream->corks = on;
    else if (option == STREAM_NO_DELAY)
        stream->no_delay = on;
    else
        stream->acknowledges_at_once = on;
    if (stream->state != STREAM_OPEN || connection == NULL)
        return;
    if (option == STREAM_QUICK_ACK && on && (connection->flags & TF_ACK_DELAY) != 0)
        (void)tcp_send_empty_ack(connection);
    if (option == STREAM_CORK ? !on : option == STREAM_NO_DELAY && on)
        stream_push(stream, true);
}

/* One of those that lwIP keeps. */
static enum network_status set_of_connection(struct tcp_pcb *connection, enum stream_option option,
                                             unsigned value)
{
    u8_t flag = option == STREAM_REUSE_ADDRESS ? SOF_REUSEADDR
                : option == STREAM_KEEP_ALIVE  ? SOF_KEEPALIVE
                : option == STREAM_ORDINARY    ? SOF_ORDINARY
                                               : 0;
    if (flag != 0 && value != 0)
        ip_set_option(connection, flag);
    else if (flag != 0)
        ip_reset_option(connection, flag);
    else if (option == STREAM_LINK)
        connection->netif_idx = netns_of_index(connection->netif_idx) != NETNS_FIRST
                                    ? connection->netif_idx
                                    : ports_interface(value, &connection->local_ip);
    else if (option == STREAM_SERVICE)
        connection->tos = (u8_t)value;
    else if (option == STREAM_HOPS)
        connection->ttl = (u8_t)value;
    else if (connection->state == LISTEN || value == 0 || value > STREAM_KEEP_S_MAX)
        return NETWORK_INVALID;
    else if (option == STREAM_KEEP_IDLE_S)
        connection->keep_idle = value * 1000u;
    else if (option == STREAM_KEEP_INTERVAL_S)
        connection->keep_intvl = value * 1000u;
    else
        connection->keep_cnt = value;
    if (flag == SOF_KEEPALIVE || ip_get_option(connection, SOF_KEEPALIVE))
        network_note_change(connection);
    return NETWORK_OK;
}

enum network_status stream_set_option(struct stream *stream, enum stream_option option,
                                      unsigned value)
{
    if (option >= STREAM_UNSENT_BYTES && option <= STREAM_CUBIC)
        return set_extra(stream, option, value);
    if (option == STREAM_RESET_AT_CLOSE)
        stream->resets_at_close = value != 0;
    else if (option == STREAM_AS_LINUX)
        stream->as_linux = value != 0;
    else if (option == STREAM_SHARE_PORT)
        stream_share_port(stream, value != 0);
    else if (option == STREAM_DEFER_S)
        stream->defer_s = value;
    else if (option == STREAM_SEGMENT_BYTES)
        stream->segment_bytes_max = (uint16_t)value;
    else if (option == STREAM_USER_TIMEOUT_MS) {
        stream->user_timeout_ms = value;
        stream_watch_progress(stream);
    } else if (option == STREAM_MORE_ROOM) {
        stream->room_max = TCP_SND_BUF + value;
        network_event(stream);
    } else if (option == STREAM_CORK || option == STREAM_QUICK_ACK ||
               (option == STREAM_NO_DELAY && stream->state != STREAM_LISTENING))
        set_pace(stream, option, value != 0);
    else if (stream->connection != NULL) /* else it makes no difference any more */
        return set_of_connection(stream->connection, option, value);
    return NETWORK_OK;
}

enum stream_phase stream_phase(const struct stream *stream)
{
    if (stream->state == STREAM_LISTENING)
        return STREAM_LISTENS;
    if (stream->state == STREAM_CONNECTING)
        return STREAM_SYN_SENT;
    if (stream->state != STREAM_OPEN || stream->connection == NULL)
        return STREAM_CLOSED;
    if (stream->peer_ended)
        return stream->writing_ended ? STREAM_CLOSING : STREAM_CLOSE_WAIT;
    return stream->writing_ended ? STREAM_FIN_WAIT : STREAM_ESTABLISHED;
}

bool stream_has_failed(const struct stream *stream)
{
    return stream->state == STREAM_FAILED;
}

void stream_local(const struct stream *stream, struct endpoint *local)
{
    *local = stream->connection == NULL || stream_is_translated(stream)
                 ? stream->local
                 : endpoint_of(&stream->connection->local_ip, stream->connection->local_port);
}

bool stream_remote(const struct stream *stream, struct endpoint *remote)
{
    if (stream->has_remote)
        *remote = stream->remote;
    return stream->has_remote;
}
