/* The segments that a TCP socket's owner refuses: by a filter (../filter.h), or as one too many. */
#include "objects/core/state.h"
#include "objects/network/endpoint_lwip.h"
#include "objects/network/filter.h"
#include "objects/network/heads.h"
#include "objects/network/ipv6/routes.h"
#include "objects/network/stream/private.h"

STATE_VARIABLE(unsigned, filtered_streams);

bool stream_set_filter(struct stream *stream, const void *owner)
{
    struct stream_annex *annex = stream_annex(stream);
    if (annex == NULL)
        return owner == NULL;
    if (annex->filter_owner != NULL)
        STATE(filtered_streams)--;
    if (owner != NULL)
        STATE(filtered_streams)++;
    annex->filter_owner = owner;
    return true;
}

bool streams_refuse(struct pbuf *packet, const struct heads *heads)
{
    struct tcp_hdr segment;
    if (!heads_segment(heads, &segment))
        return false;
    const bool opens = (TCPH_FLAGS(&segment) & (TCP_SYN | TCP_ACK)) == TCP_SYN;
    if (STATE(filtered_streams) == 0 && !opens)
        return false;
    const struct endpoint to = endpoint_at(heads->six, heads->target, lwip_ntohs(segment.dest));
    const struct tcp_pcb *connection = heads_connection(heads, &segment);
    const struct stream *stream =
        connection != NULL ? stream_of(connection) : stream_listener(heads->netns, &to);
    const struct stream_annex *annex = stream == NULL ? NULL : stream_annex(stream);
    if (annex == NULL)
        return false;
    if (opens && connection == NULL && stream->owner != NULL && !stream_admit_peer(stream->owner))
        return true;
    return annex->filter_owner != NULL &&
           filter_packet(annex->filter_owner, packet, packet->len - heads->bytes, packet->payload,
                         routes_link_of(&to)) == 0;
}
