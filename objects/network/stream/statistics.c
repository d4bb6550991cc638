/* Per-connection statistics, for TCP_INFO. */
#include "objects/core/abi_calls.h"
#include "objects/network/network.h"
#include "objects/network/stream/private.h"

#define NS_PER_US 1000u
#define NS_PER_MS 1000000u

struct stream_annex *stream_annex(const struct stream *stream)
{
    return stream->has_annex ? (struct stream_annex *)(uintptr_t)(stream + 1) : NULL;
}

void stream_count_opening(struct stream *stream)
{
    struct stream_annex *annex = stream_annex(stream);
    if (annex != NULL)
        annex->received_ns = annex->written_ns = annex->acknowledged_ns = network_recent_ns();
}

void stream_count_received(struct stream *stream, size_t bytes)
{
    struct stream_annex *annex = stream_annex(stream);
    if (annex == NULL)
        return;
    annex->bytes_received += bytes;
    annex->received_ns = annex->acknowledged_ns = network_recent_ns();
}

/* A round trip is timed from a write that left at once, with nothing before it under way. */
void stream_count_written(struct stream *stream, size_t bytes)
{
    struct stream_annex *annex = stream_annex(stream);
    if (annex == NULL || bytes == 0)
        return;
    annex->written_ns = network_recent_ns();
    if (stream_in_flight(stream) == bytes && stream->connection->unacked != NULL)
        annex->timed_ns = annex->written_ns;
}

/* RFC 6298, 2. */
static void add_round_trip(struct stream_annex *annex, uint64_t ns)
{
    uint32_t us = (uint32_t)LWIP_MIN(ns / NS_PER_US + 1, UINT32_MAX / 8), mean = annex->rtt_us;
    uint32_t deviation = us > mean ? us - mean : mean - us;
    annex->rtt_variation_us = mean == 0 ? us / 2 : (3 * annex->rtt_variation_us + deviation) / 4;
    annex->rtt_us_min = mean == 0 ? us : LWIP_MIN(annex->rtt_us_min, us);
    annex->rtt_us = mean == 0 ? us : (7 * mean + us) / 8;
}

void stream_count_acknowledged(struct stream *stream, size_t bytes)
{
    struct stream_annex *annex = stream_annex(stream);
    if (annex == NULL)
        return;
    annex->bytes_acknowledged += bytes;
    annex->acknowledged_ns = network_recent_ns();
    if (annex->timed_ns != 0)
        add_round_trip(annex, abi_clock() - annex->timed_ns);
    annex->timed_ns = 0;
}

static void add_connection(const struct tcp_pcb *connection, struct stream_statistics *figures)
{
    for (const struct tcp_seg *sent = connection->unacked; sent != NULL; sent = sent->next)
        figures->unacknowledged++;
    figures->segment_bytes = connection->mss;
    figures->retransmits = connection->nrtx;
    figures->probes = connection->persist_probe + connection->keep_cnt_sent;
    figures->rto_ms = (uint32_t)connection->rto * TCP_SLOW_INTERVAL;
    figures->congestion_window = connection->cwnd;
    figures->slow_start_threshold = connection->ssthresh;
    figures->is_scaled = (connection->flags & TF_WND_SCALE) != 0;
    figures->send_scale = connection->snd_scale;
    figures->receive_scale = connection->rcv_scale;
    figures->send_window = connection->snd_wnd;
    figures->receive_window = connection->rcv_wnd;
    figures->bytes_unsent = connection->snd_lbb - connection->snd_nxt;
    figures->bytes_in_flight = connection->snd_nxt - connection->lastack;
}

void stream_statistics(const struct stream *stream, struct stream_statistics *figures)
{
    const struct stream_annex *annex = stream_annex(stream);
    *figures = (struct stream_statistics){0};
    if (stream->state == STREAM_LISTENING)
        figures->backlog = ((const struct tcp_pcb_listen *)stream->connection)->backlog;
    else if (stream->connection != NULL)
        add_connection(stream->connection, figures);
    if (annex == NULL || stream->state != STREAM_OPEN)
        return;
    uint64_t now_ns = abi_clock();
    figures->bytes_received = annex->bytes_received;
    figures->bytes_acknowledged = annex->bytes_acknowledged;
    figures->since_received_ms = (uint32_t)((now_ns - annex->received_ns) / NS_PER_MS);
    figures->since_written_ms = (uint32_t)((now_ns - annex->written_ns) / NS_PER_MS);
    figures->since_acknowledged_ms = (uint32_t)((now_ns - annex->acknowledged_ns) / NS_PER_MS);
    figures->rtt_us = annex->rtt_us;
    figures->rtt_variation_us = annex->rtt_variation_us;
    figures->rtt_us_min = annex->rtt_us_min;
}
