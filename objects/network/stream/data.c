/* TCP reads and writes, and their memory accounting. */
#include <lwip/pbuf.h>

#include "objects/network/chain.h"
#include "objects/network/endpoint_lwip.h"
#include "objects/network/expiry.h"
#include "objects/network/gso.h"
#include "objects/network/network.h"
#include "objects/network/ports.h"
#include "objects/network/stream/private.h"
#include "objects/network/tcp_index.h"
#include "objects/network/window.h"

#define BUFFER_OVERHEAD_BYTES 128u /* of a received segment: its headers, and the heap's */

/* While memory is short, the other end of a connection within the world. Otherwise NULL. */
static const struct stream *accounted_peer(const struct stream *stream)
{
    if (stream->state != STREAM_OPEN || stream->connection == NULL || !network_memory_is_short())
        return NULL;
    const struct tcp_pcb *peer = tcp_index_peer(stream->connection);
    return peer == NULL ? NULL : stream_of(peer);
}

void stream_wake_sender(const struct stream *stream)
{
    const struct stream *sender = accounted_peer(stream);
    if (sender != NULL)
        network_event(sender);
}

enum network_status stream_take_failure(struct stream *stream)
{
    enum network_status failure = stream->failure;
    if (failure != NETWORK_OK)
        stream->failure = NETWORK_OK;
    return failure;
}

void stream_set_failure(struct stream *stream, enum network_status failure)
{
    stream->failure = failure;
}

enum network_status stream_read(struct stream *stream, void *buffer, size_t bytes, size_t *got)
{
    if (stream->unread != NULL && !stream->reading_ended) {
        const size_t taken = chain_copy(stream->unread, 0, buffer, bytes);
        stream->unread = chain_drop(stream->unread, taken);
        if (stream->connection != NULL)
            window_move(stream->connection, taken, chain_bytes(stream->unread));
        stream_wake_sender(stream);
        *got = taken;
        return NETWORK_OK;
    }
    if (stream->failure != NETWORK_OK && stream->failure != NETWORK_BROKEN)
        return stream_take_failure(stream);
    if (stream->state == STREAM_CONNECTING)
        return NETWORK_WAIT;
    if (stream->state != STREAM_OPEN)
        return NETWORK_NOT_CONNECTED;
    if (!stream->peer_ended && !stream->reading_ended)
        return NETWORK_WAIT;
    *got = 0;
    return NETWORK_OK;
}

size_t stream_peek(const struct stream *stream, void *buffer, size_t bytes, size_t offset)
{
    return stream->reading_ended ? 0 : chain_copy(stream->unread, offset, buffer, bytes);
}

size_t stream_unread(const struct stream *stream)
{
    return stream->reading_ended ? 0 : chain_bytes(stream->unread);
}

size_t stream_in_flight(const struct stream *stream)
{
    size_t waiting = 0;
    for (const struct stream *peer = stream->first; peer != NULL; peer = peer->next)
        waiting++;
    const struct tcp_pcb *connection = stream->connection;
    return stream->state != STREAM_OPEN || connection == NULL
               ? waiting
               : connection->snd_lbb - connection->lastack;
}

/* Short segments need a longer queue for the same bytes. */
static int queue_length_max(const struct stream *stream)
{
    int factor = stream->segment_bytes_max == 0 ? 1 : TCP_MSS / stream->segment_bytes_max;
    return TCP_SND_QUEUELEN * LWIP_MAX(factor, 1);
}

static bool has_enough_unsent(const struct stream *stream)
{
    const struct stream_extras *extras = stream_extras(stream);
    return extras != NULL && extras->unsent_bytes_max != 0 &&
           stream->connection->snd_lbb - stream->connection->snd_nxt >= extras->unsent_bytes_max;
}

size_t stream_room(const struct stream *stream)
{
    /* A piece takes two buffers of the queue at most: the rest of the last segment, and a new one.
     */
    if (stream->state != STREAM_OPEN || stream->writing_ended ||
        tcp_sndqueuelen(stream->connection) + 2 > queue_length_max(stream) ||
        has_enough_unsent(stream))
        return 0;
    return window_room(stream->connection, LWIP_MAX(stream->room_max, TCP_SND_BUF));
}

/* Of the network's memory. A short piece can take a buffer of a whole MSS. */
static size_t held_bytes(const struct stream *stream)
{
    size_t bytes = (size_t)tcp_sndqueuelen(stream->connection) * TCP_MSS;
    bytes = LWIP_MAX(bytes, stream->connection->snd_lbb - stream->connection->lastack);
    const struct stream *peer = accounted_peer(stream);
    if (peer != NULL)
        bytes +=
            chain_bytes(peer->unread) + (size_t)pbuf_clen(peer->unread) * BUFFER_OVERHEAD_BYTES;
    return bytes;
}

static bool may_send(const struct stream *stream)
{
    return network_may_hold(ip_get_option(stream->connection, SOF_ORDINARY), held_bytes(stream));
}

bool stream_is_full(const struct stream *stream)
{
    const struct stream *sender = accounted_peer(stream);
    if (sender != NULL && stream->unread != NULL && !may_send(sender))
        return true;
    return stream->state == STREAM_OPEN && stream->connection != NULL &&
           stream->connection->rcv_wnd < TCP_MSS + (1u << stream->connection->rcv_scale) - 1;
}

/* A short piece waits only for an earlier short one (Minshall's change to Nagle's rule): else the
 * end of each longer answer would wait for an acknowledgement that comes late. */
void stream_push(struct stream *stream, bool all)
{
    struct tcp_pcb *connection = stream->connection;
    if (all || TCP_SEQ_GEQ(connection->lastack, stream->short_end)) {
        tcp_nagle_disable(connection); /* also for what goes out later */
        stream->short_end = connection->snd_lbb;
    } else {
        tcp_nagle_enable(connection);
    }
    (void)tcp_output(connection);
}

static void send_now(struct stream *stream)
{
    const struct tcp_seg *next = stream->connection->unsent;
    bool is_short = next != NULL && next->next == NULL && next->len < tcp_mss(stream->connection);
    if (!stream->corks || !is_short) /* else lwIP sends it at its next tick */
        stream_push(stream, stream->no_delay);
}

/* stream_room has checked the queue's length, so lwIP must not apply its own bound. */
static bool enqueue(struct tcp_pcb *connection, const char *data, size_t bytes, u16_t segment_bytes,
                    u8_t flags)
{
    const u16_t mss = connection->mss;
    u16_t hidden = (u16_t)LWIP_MAX(tcp_sndqueuelen(connection) + 2 - TCP_SND_QUEUELEN, 0);
    connection->snd_queuelen -= hidden;
    connection->mss = segment_bytes;
    err_t error = tcp_write(connection, data, (u16_t)bytes, TCP_WRITE_FLAG_COPY | flags);
    connection->mss = mss;
    connection->snd_queuelen += hidden;
    return error == ERR_OK;
}

enum network_status stream_write(struct stream *stream, const void *data, size_t bytes,
                                 size_t *taken)
{
    if (stream->failure != NETWORK_OK)
        return stream_take_failure(stream);
    if (stream->state == STREAM_CONNECTING)
        return NETWORK_WAIT;
    if (stream->state != STREAM_OPEN)
        return NETWORK_NOT_CONNECTED;
    if (stream->writing_ended)
        return NETWORK_BROKEN;
    const u16_t segment_bytes =
        bytes > TCP_MSS ? gso_segment_bytes(stream) : tcp_mss(stream->connection);
    size_t done = 0, room;
    while (done < bytes && (room = stream_room(stream)) > 0) {
        size_t piece = bytes - done < room ? bytes - done : room;
        piece = LWIP_MIN(piece, LWIP_MAX((size_t)segment_bytes, TCP_MSS));
        if (stream->segment_bytes_max != 0) /* stream_room counts on one new segment a piece */
            piece = LWIP_MIN(piece, tcp_mss(stream->connection));
        stream->connection->snd_buf = (tcpwnd_size_t)room;
        u8_t more = done + piece < bytes ? TCP_WRITE_FLAG_MORE : 0;
        if (!may_send(stream) ||
            !enqueue(stream->connection, (const char *)data + done, piece, segment_bytes, more))
            break;
        done += piece;
        if (done < bytes && has_enough_unsent(stream))
            (void)tcp_output(stream->connection);
    }
    if (done == 0 && bytes > 0)
        return NETWORK_WAIT;
    stream->acknowledges_at_once = false; /* it answers, which acknowledges too */
    send_now(stream);                     /* what finds no frame free goes out later */
    stream_count_written(stream, done);
    stream_watch_progress(stream);
    *taken = done;
    return NETWORK_OK;
}

void stream_limit_outage(struct stream *stream, uint32_t limit_ms)
{
    if (stream->state == STREAM_OPEN && stream->connection != NULL)
        expiry_limit_connection(stream->connection, limit_ms);
}

enum network_status stream_write_part(struct stream *stream, const void *data, size_t bytes,
                                      size_t *taken)
{
    bool corks = stream->corks;
    stream->corks = true;
    enum network_status status = stream_write(stream, data, bytes, taken);
    stream->corks = corks;
    return status;
}

void stream_amend_segment(const struct tcp_pcb *connection, struct tcp_hdr *head)
{
    if (connection == NULL || connection->state == LISTEN || (TCPH_FLAGS(head) & TCP_RST) != 0)
        return;
    const struct stream *stream = stream_of(connection);
    const struct stream_extras *extras = stream == NULL ? NULL : stream_extras(stream);
    if (extras == NULL)
        return;
    const unsigned scale = (TCPH_FLAGS(head) & TCP_SYN) != 0 ? 0 : connection->rcv_scale;
    if (extras->window_bytes_max != 0 && lwip_ntohs(head->wnd) > extras->window_bytes_max >> scale)
        head->wnd = lwip_htons((u16_t)(extras->window_bytes_max >> scale));
    const u32_t pointer = extras->urgent_end - lwip_ntohl(head->seqno);
    if (extras->sends_urgent && pointer > 0 && pointer <= UINT16_MAX) {
        TCPH_SET_FLAG(head, TCP_URG);
        head->urgp = lwip_htons((u16_t)pointer);
    }
}

unsigned stream_ready(const struct stream *stream)
{
    unsigned ready = stream->failure != NETWORK_OK ? NETWORK_FAILED : 0;
    if (stream->state == STREAM_LISTENING)
        return stream_has_peer(stream) ? NETWORK_READABLE : 0;
    if (stream->state == STREAM_CONNECTING)
        return 0;
    if (stream->unread != NULL || stream->peer_ended || stream->reading_ended)
        ready |= NETWORK_READABLE;
    if (stream->peer_ended || stream->reading_ended)
        ready |= NETWORK_ENDED;
    if (stream->writing_ended || stream->state != STREAM_OPEN ||
        (stream_room(stream) > 0 && may_send(stream)))
        ready |= NETWORK_WRITABLE;
    if (stream->state != STREAM_OPEN || (stream->peer_ended && stream->writing_ended))
        ready |= NETWORK_HUNG_UP;
    return ready;
}

unsigned stream_buffers(const struct tcp_pcb *connection)
{
    unsigned buffers = 0;
    const struct stream *stream = stream_of(connection);
    for (const struct pbuf *piece = stream == NULL ? NULL : stream->unread; piece != NULL;
         piece = piece->next)
        buffers++;
    for (const struct tcp_seg *early = connection->ooseq; early != NULL; early = early->next)
        buffers++;
    return buffers;
}

bool stream_keeps_up(const struct tcp_pcb *connection)
{
    const struct stream *stream = stream_of(connection);
    return stream != NULL &&
           pbuf_clen(stream->unread) < (stream->listener == NULL ? NETWORK_READER_BUFFERS_MAX : 1);
}

void streams_note_memory(void)
{
    for (const struct tcp_pcb *connection = tcp_active_pcbs; connection != NULL;
         connection = connection->next) {
        const struct stream *stream = stream_of(connection);
        if (stream != NULL)
            network_event(stream);
    }
}
