/* A byte stream in both directions that continues across connections: each byte arrives once and in
 * order. Output is kept until the peer acknowledges it. No I/O. A stream of zeros is new. */
#ifndef OBJECTS_PROGRAMS_RELAY_STREAM_H
#define OBJECTS_PROGRAMS_RELAY_STREAM_H

#include "objects/programs/relay/buffer.h"
#include "objects/programs/relay/format.h"

struct stream {
    struct buffer output; /* begins at offset `acked`; the owner appends to it */
    struct buffer input;  /* the owner removes all complete lines after each frame */
    uint64_t acked, sent;
    uint64_t received, reported;
    bool owes_ping, owes_answer;
};

/* False: these bytes are no frame. */
MUST_CHECK bool frame_decode(const uint8_t *data, size_t bytes, struct frame *frame);

/* Continues on a new connection, whose peer has `received` bytes. False: that is impossible. */
MUST_CHECK bool stream_resume(struct stream *stream, uint64_t received);
/* False: the frame breaks the protocol, and nothing has changed. */
MUST_CHECK bool stream_receive(struct stream *stream, const struct frame *frame);
/* Takes the next frame to send. False: there is none. */
MUST_CHECK bool stream_next(struct stream *stream, struct frame *frame);
/* Leaves it new. */
void stream_free(struct stream *stream);

#endif
