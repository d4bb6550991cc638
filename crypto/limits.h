/* Every bound of crypto/, with its reason. */
#ifndef EIDOLON_CRYPTO_LIMITS_H
#define EIDOLON_CRYPTO_LIMITS_H

#include <assert.h>

#include "include/machine.h"

enum {
    /* The encrypted part of a message: an AppendEntries with the descriptions of its 64 entries, 80 bytes and raft's own each. */
    CHANNEL_HEADER_BYTES_MAX = 8192,
    /* The attached part: the largest request to a disk, which bounds one part of a delta, and a block for what describes it. */
    CHANNEL_BODY_BYTES_MAX = MACHINE_REQUEST_BYTES_MAX + MACHINE_BLOCK_BYTES,
    /* What each side says of itself within the handshake. */
    CHANNEL_HELLO_BYTES = 112,
    /* Length prefix (4), the stream cipher's own (17), length of the body (4). */
    CHANNEL_FRAMING_BYTES = 25,
    CHANNEL_FRONT_BYTES_MAX = CHANNEL_FRAMING_BYTES + CHANNEL_HEADER_BYTES_MAX,
    CHANNEL_RECORD_BYTES_MAX = CHANNEL_FRONT_BYTES_MAX + CHANNEL_BODY_BYTES_MAX,
    /* The largest handshake message. */
    CHANNEL_HANDSHAKE_BYTES_MAX = 272,
    /* Messages under one key: the sender draws the next key with the last of them, the receiver takes no more. Far below any bound
     * of the cipher; small enough that a stolen key opens little. */
    CHANNEL_MESSAGES_PER_KEY = 16384,

    /* Between the cluster's owner and a node (owner_link.h). Each message begins with its front. */
    OWNER_MESSAGE_FRONT_BYTES = 8,
    OWNER_LINE_BYTES_MAX = CHANNEL_HEADER_BYTES_MAX - OWNER_MESSAGE_FRONT_BYTES,
    /* Twice what a management port says, so that a log comes in pieces that are worth the way. */
    OWNER_ANSWER_BYTES_MAX = 16000,
    /* More commands than people give at once to one node. */
    OWNER_REQUESTS_MAX = 8,
    OWNER_ANSWER_RECORD_BYTES = OWNER_ANSWER_BYTES_MAX +
                                2 * (CHANNEL_FRAMING_BYTES + OWNER_MESSAGE_FRONT_BYTES),
    OWNER_OUTPUT_BYTES_MAX =
        CHANNEL_HANDSHAKE_BYTES_MAX + OWNER_REQUESTS_MAX * OWNER_ANSWER_RECORD_BYTES,
    /* Binary data of one request or reply. A full pipeline holds 512 KiB. */
    OWNER_DATA_BYTES_MAX = 65536,

    /* The server (owner_server.h). A handshake may take several TCP retransmissions. */
    OWNER_SERVER_HANDSHAKE_MS = 5000,
    /* Longer than the background process keeps an unused connection. */
    OWNER_SERVER_IDLE_MS = 60000,
    /* Strangers get a few percent of an emulated processor. The burst covers ordinary use. */
    OWNER_SERVER_HANDSHAKES_PER_SECOND = 20,
    OWNER_SERVER_HANDSHAKE_BURST = 20,
    /* Input of one poll: about a millisecond of decryption under emulation. */
    OWNER_SERVER_ROUND_BYTES = 32768,
};

static_assert(OWNER_ANSWER_BYTES_MAX <= 2 * OWNER_LINE_BYTES_MAX, "an answer is two messages");

static_assert(CHANNEL_HANDSHAKE_BYTES_MAX <= CHANNEL_RECORD_BYTES_MAX, "one receive buffer serves both phases");

#endif
