/* What two relays exchange over a channel of crypto/. All numbers are little-endian.
 *
 * The linking side initiates. The channel sends its hello encrypted, and only after the granting
 * side has proved the key in the token. Each message of the channel is then a frame, with no body.
 * The first one is WELCOME or REFUSED. The data of all others form one stream of JSON lines in each
 * direction, which continues across connections:
 *
 *   call    {"id": NUMBER, "method": NAME, "params"?: ..., "target"?: HANDLE}
 *   reply   a JSON-RPC response with that id
 *
 * A reference in them is {"$ref": HANDLE} (handles.h). */
#ifndef OBJECTS_PROGRAMS_RELAY_FORMAT_H
#define OBJECTS_PROGRAMS_RELAY_FORMAT_H

#include <assert.h>
#include <stdint.h>

#include "crypto/identity.h"
#include "crypto/limits.h"
#include "include/world/object_links.h"

enum { LINK_VERSION = 1, SECRET_BYTES = 16, DIGEST_BYTES = 32 };

struct token {
    uint8_t key[IDENTITY_PUBLIC_BYTES]; /* of the granting cluster */
    uint8_t secret[SECRET_BYTES];       /* of the grant */
};

struct hello {
    uint64_t version;
    uint8_t secret[SECRET_BYTES];
    uint64_t link;     /* random; constant for the link's life, but different in a clone */
    uint64_t instance; /* random, and new whenever the link forgets its calls; 0: only a test */
    uint64_t attempt;  /* grows with each connection */
    uint64_t session;  /* from the last WELCOME, or 0 */
    uint64_t received; /* bytes of that session's stream */
    uint8_t reserved[48];
};

enum frame_kind {
    FRAME_DATA = 1,
    FRAME_PING,    /* like DATA, and asks for a frame in return */
    FRAME_WELCOME, /* its data are the session's random number */
    FRAME_REFUSED, /* there is no such grant */
};

enum { FRAME_HEAD_BYTES = 16, FRAME_DATA_BYTES_MAX = CHANNEL_HEADER_BYTES_MAX - FRAME_HEAD_BYTES };

struct frame {
    uint32_t kind;
    uint32_t bytes;    /* of `data`; only these are sent */
    uint64_t received; /* bytes of the opposite stream */
    uint8_t data[FRAME_DATA_BYTES_MAX];
};

static_assert(2 * sizeof(struct token) == RELAY_TOKEN_DIGITS, "token layout");
static_assert(sizeof(struct hello) == CHANNEL_HELLO_BYTES, "hello layout");
static_assert(offsetof(struct frame, data) == FRAME_HEAD_BYTES, "frame layout");

#endif
