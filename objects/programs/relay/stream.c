#include "objects/programs/relay/stream.h"

#include <string.h>

#include "objects/programs/relay/limits.h"

bool frame_decode(const uint8_t *data, size_t bytes, struct frame *frame)
{
    if (bytes < FRAME_HEAD_BYTES || bytes > sizeof *frame)
        return false;
    memcpy(frame, data, bytes);
    return frame->bytes == bytes - FRAME_HEAD_BYTES && frame->kind >= FRAME_DATA &&
           frame->kind <= FRAME_REFUSED &&
           (frame->kind != FRAME_WELCOME || frame->bytes == sizeof(uint64_t));
}

static bool acknowledge(struct stream *stream, uint64_t received)
{
    if (received < stream->acked || received > stream->sent)
        return false;
    buffer_drop(&stream->output, received - stream->acked);
    stream->acked = received;
    return true;
}

bool stream_resume(struct stream *stream, uint64_t received)
{
    if (!acknowledge(stream, received))
        return false;
    stream->sent = received;
    return true;
}

bool stream_receive(struct stream *stream, const struct frame *frame)
{
    if ((frame->kind != FRAME_DATA && frame->kind != FRAME_PING) ||
        stream->input.bytes > MESSAGE_BYTES_MAX || !acknowledge(stream, frame->received))
        return false;
    buffer_add(&stream->input, frame->data, frame->bytes);
    stream->received += frame->bytes;
    if (frame->kind == FRAME_PING || stream->received - stream->reported > UNACKED_BYTES_MAX)
        stream->owes_answer = true;
    return true;
}

bool stream_next(struct stream *stream, struct frame *frame)
{
    const size_t offset = stream->sent - stream->acked, left = stream->output.bytes - offset;
    if (left == 0 && !stream->owes_ping && !stream->owes_answer)
        return false;
    frame->kind = stream->owes_ping ? FRAME_PING : FRAME_DATA;
    frame->bytes = left < FRAME_DATA_BYTES_MAX ? (uint32_t)left : FRAME_DATA_BYTES_MAX;
    frame->received = stream->reported = stream->received;
    if (left > 0)
        memcpy(frame->data, stream->output.data + offset, frame->bytes);
    stream->sent += frame->bytes;
    stream->owes_ping = stream->owes_answer = false;
    return true;
}

void stream_free(struct stream *stream)
{
    buffer_free(&stream->output);
    buffer_free(&stream->input);
    *stream = (struct stream){0};
}
