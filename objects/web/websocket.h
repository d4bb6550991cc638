/* Server-side WebSocket framing (RFC 6455). No I/O, no allocation. */
#ifndef OBJECTS_WEB_WEBSOCKET_H
#define OBJECTS_WEB_WEBSOCKET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "objects/web/http.h"

enum websocket_kind {
    WEBSOCKET_TEXT = 1,
    WEBSOCKET_BINARY = 2,
    WEBSOCKET_CLOSE = 8,
    WEBSOCKET_PING = 9,
    WEBSOCKET_PONG = 10
};

#define WEBSOCKET_CONTROL_BYTES_MAX 125u
#define WEBSOCKET_HEAD_BYTES_MAX 4u /* of a frame that the server sends */
#define WEBSOCKET_ACCEPT_BYTES 28u

/* Close codes (RFC 6455, 7.4.1). */
enum { WEBSOCKET_DONE = 1000, WEBSOCKET_AGAINST_RULES = 1002, WEBSOCKET_TOO_LONG = 1009 };

/* Parser state, initially zero. */
struct websocket_reader {
    uint8_t head[14], head_bytes; /* header of the current frame */
    uint8_t message;              /* opcode of the message in progress; 0: none */
    uint8_t frame;                /* opcode of the payload being read; 0: reading a header */
    bool last;                    /* the frame's FIN bit */
    uint8_t mask_at;
    uint64_t left; /* payload bytes remaining */
    uint8_t control[WEBSOCKET_CONTROL_BYTES_MAX], control_bytes;
};

/* A part of a message, as received. A control frame is always one piece. */
struct websocket_piece {
    enum websocket_kind kind;
    const uint8_t *data;
    size_t bytes;
    bool last; /* the message ends with it */
};

/* Parse input until there is a piece, advancing `*data` and `*bytes`; `piece->kind` is 0 if the
 * input runs out first. Payload is unmasked in place, so a piece is valid as long as `data`, or for
 * a control frame until the next call.
 * Returns 0 or a close code. `bytes_max` limits each frame, not the sum of a message's frames. */
unsigned websocket_read(struct websocket_reader *reader, uint64_t bytes_max, uint8_t **data,
                        size_t *bytes, struct websocket_piece *piece);

/* Write the header of an unfragmented message of up to 65,535 bytes; returns its length. */
size_t websocket_write_head(uint8_t head[WEBSOCKET_HEAD_BYTES_MAX], enum websocket_kind kind,
                            size_t bytes);

/* Compute Sec-WebSocket-Accept. False: the key has the wrong length. */
bool websocket_accept(struct http_text key, char accept[WEBSOCKET_ACCEPT_BYTES]);

#endif
