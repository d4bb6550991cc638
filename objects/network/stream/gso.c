#include "objects/network/gso.h"

#include "objects/network/network.h"
#include "objects/network/stream/private.h"
#include "objects/network/tcp_index.h"

/* The sender has half of its window left when the second one is acknowledged. */
#define GSO_BYTES_MAX (TCP_WND_START / 4)

uint16_t gso_segment_bytes(const struct stream *stream)
{
    const struct tcp_pcb *connection = stream->connection;
    const struct stream_extras *extras = stream_extras(stream);
    if (stream->segment_bytes_max != 0 || (extras != NULL && extras->unsent_bytes_max != 0) ||
        connection->snd_wnd_max < 2 * GSO_BYTES_MAX || network_memory_is_short())
        return connection->mss;
    /* The world's own ports are no streams. Their bounds assume segments that fit a frame. */
    const struct tcp_pcb *peer = tcp_index_peer(connection);
    return peer != NULL && stream_of(peer) != NULL ? GSO_BYTES_MAX : connection->mss;
}

void gso_fit_unsent(struct tcp_pcb *connection, uint32_t window)
{
    const struct tcp_seg *first = connection->unsent;
    if (first == NULL || first->len <= connection->mss)
        return;
    const int32_t room = (int32_t)(connection->lastack + window - lwip_ntohl(first->tcphdr->seqno));
    if (room >= connection->mss && room < first->len)
        (void)tcp_split_unsent_seg(connection, (u16_t)room);
}
