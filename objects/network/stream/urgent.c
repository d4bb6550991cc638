/* Urgent data, which lwIP lacks. The pointer names the byte behind the urgent one (RFC 6093). */
#include "objects/network/stream/private.h"

enum network_status stream_write_urgent(struct stream *stream, const void *byte, size_t *taken)
{
    if (stream_room(stream) == 0 || !stream->has_annex) /* it fails, or predates urgent data */
        return stream_write(stream, byte, 1, taken);
    struct stream_extras *extras = stream_add_extras(stream);
    if (extras == NULL)
        return NETWORK_FULL;
    const struct stream_extras before = *extras;
    extras->sends_urgent = true;
    extras->urgent_end = stream->connection->snd_lbb + 1;
    enum network_status status = stream_write(stream, byte, 1, taken);
    if (status == NETWORK_OK)
        stream_push(stream, true);
    else
        *extras = before;
    return status;
}

void stream_set_owner(struct stream *stream, void *owner)
{
    stream->owner = owner;
}

void stream_inspect_segment(struct tcp_pcb *connection, const struct tcp_hdr *head, unsigned bytes)
{
    if ((TCPH_FLAGS(head) & (TCP_URG | TCP_ACK | TCP_SYN | TCP_RST)) != (TCP_URG | TCP_ACK) ||
        connection->state < ESTABLISHED || connection->state > FIN_WAIT_2 || head->urgp == 0)
        return;
    const u32_t next = connection->rcv_nxt, mark = head->seqno + lwip_ntohs(head->urgp) - 1;
    struct stream *stream = stream_of(connection);
    if (stream == NULL || stream->closed || TCP_SEQ_LT(mark, next) ||
        !TCP_SEQ_BETWEEN(head->seqno, next - bytes, next + connection->rcv_wnd))
        return;
    struct stream_extras *extras = stream_add_extras(stream);
    if (extras == NULL)
        return;
    const uint64_t offset = stream_annex(stream)->bytes_received + (mark - next);
    if (extras->has_urgent && offset <= extras->urgent_offset)
        return;
    /* As on Linux, an earlier urgent byte becomes an ordinary one, unless it is next to be read. */
    size_t distance;
    if (stream->owner != NULL && stream_report_urgent(stream->owner) &&
        stream_urgency(stream, &distance) >= URGENT_ARRIVED && distance == 0) {
        stream->unread = pbuf_free_header(stream->unread, 1);
        connection->rcv_wnd++;
    }
    extras->urgent_offset = offset;
    extras->has_urgent = true;
    extras->urgent_is_taken = false;
}

enum stream_urgency stream_urgency(const struct stream *stream, size_t *distance)
{
    const struct stream_extras *extras = stream_extras(stream);
    if (extras == NULL || !extras->has_urgent)
        return URGENT_NONE;
    const uint64_t came = stream_annex(stream)->bytes_received, read = came - stream_unread(stream);
    if (extras->urgent_offset < read)
        return URGENT_NONE;
    *distance = extras->urgent_offset - read;
    if (extras->urgent_offset >= came)
        return URGENT_ANNOUNCED;
    return extras->urgent_is_taken ? URGENT_TAKEN : URGENT_ARRIVED;
}

void stream_take_urgent(struct stream *stream)
{
    stream_extras(stream)->urgent_is_taken = true;
}
