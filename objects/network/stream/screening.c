/* Socket filters for TCP (../screen.h). */
#include "objects/core/state.h"
#include "objects/network/endpoint_lwip.h"
#include "objects/network/heads.h"
#include "objects/network/ipv6/routes.h"
#include "objects/network/screen.h"
#include "objects/network/stream/inside.h"

STATE_VARIABLE(unsigned, screened_streams);

bool stream_set_screener(struct stream *stream, const void *owner)
{
    struct stream_annex *annex = stream_annex(stream);
    if (annex == NULL)
        return owner == NULL;
    if (annex->screener != NULL)
        STATE(screened_streams)--;
    if (owner != NULL)
        STATE(screened_streams)++;
    annex->screener = owner;
    return true;
}

bool streams_refuse(struct pbuf *packet, const struct heads *heads)
{
    struct tcp_hdr segment;
    if (STATE(screened_streams) == 0 || !heads_segment(heads, &segment))
        return false;
    const struct endpoint to = endpoint_at(heads->six, heads->target, lwip_ntohs(segment.dest));
    const struct tcp_pcb *connection = heads_connection(heads, &segment);
    const struct stream *stream =
        connection != NULL ? stream_of(connection) : stream_listener(heads->netns, &to);
    const struct stream_annex *annex = stream == NULL ? NULL : stream_annex(stream);
    return annex != NULL && annex->screener != NULL &&
           screen_packet(annex->screener, packet, packet->len - heads->bytes, packet->payload,
                         routes_link_of(&to)) == 0;
}
