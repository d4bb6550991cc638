/* The remote management protocol between a cluster's owner (client) and a node (server). This is
 * one end of one connection, without I/O.
 *
 * It runs over a channel (crypto/channel.h) between the owner's key and the node's identity, both
 * pinned. That gives mutual authentication, confidentiality, integrity and replay protection.
 *
 * A request is one line of printable ASCII. A reply is one or more lines, the last being `ok` or
 * `error NAME sentence`, as on the management port (include/agent/management.h). Up to
 * OWNER_REQUESTS_MAX requests may be pending, and replies may come out of order.
 *
 * If both sides support it, a request or a reply can also carry binary data, which is encrypted and
 * authenticated like the text.
 *
 * An optional monitor key has read-only access. The server uses a separate link for it, and decides
 * which requests to allow.
 *
 * A protocol violation closes only this connection. Nothing is allocated after owner_link_init. The
 * caller does the I/O and enforces deadlines. Not callable from a trap. */
#ifndef EIDOLON_CRYPTO_OWNER_LINK_H
#define EIDOLON_CRYPTO_OWNER_LINK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "crypto/channel.h"

enum owner_side { OWNER_SIDE, NODE_SIDE };

/* Constant for the link's life. Pointers are borrowed for that long. */
struct owner_link_config {
    enum owner_side side;
    const struct machine *machine;                  /* for entropy only */
    const struct identity *identity;                /* this side's */
    uint8_t peer_public_key[IDENTITY_PUBLIC_BYTES]; /* pinned */
    uint8_t cluster_id[16];
    uint8_t node; /* 1..MACHINE_PEERS_MAX */
    bool monitor; /* the client has the read-only monitor key */
};

enum owner_event_kind {
    OWNER_NOTHING, /* all input is used up; more is needed */
    OWNER_CAME_UP, /* the peer is authenticated */
    OWNER_REQUEST, /* NODE_SIDE */
    OWNER_ANSWER,  /* OWNER_SIDE */
};

/* `text` is NUL-terminated, and it and `data` are valid until the next owner_link_input. */
struct owner_event {
    enum owner_event_kind kind;
    uint32_t number;    /* of the request */
    uint32_t within_ms; /* the client's timeout for the reply */
    const char *text;
    size_t bytes;
    const uint8_t *data;
    size_t data_bytes;
    bool wants_data; /* the reply to this request may carry data */
};

/* The binary part of a request. */
struct owner_attachment {
    const void *data;
    size_t bytes; /* 0..OWNER_DATA_BYTES_MAX */
    bool wants_data;
};

struct owner_link;

/* NODE_SIDE: whether a connection's first bytes claim the monitor key. The handshake verifies
 * it. */
enum { OWNER_LINK_FRONT_BYTES = 8 };
bool owner_link_is_monitors(const uint8_t front[OWNER_LINK_FRONT_BYTES]);

/* Change `config` to that of a guest's link, and fill `identity`, which it borrows. Both sides use
 * one publicly known key, so such a link authenticates nobody. */
void owner_link_make_guest(struct owner_link_config *config, struct identity *identity);

/* The publicly known identity of a guest on an ordinary link, which authenticates the server. */
void owner_link_pinning_guest(struct identity *identity);

/* The size of owner_link_init's memory, which needs alignment 64. */
size_t owner_link_memory_bytes(void);

/* Initialize a closed link, which takes ownership of `memory`. */
struct owner_link *owner_link_init(void *memory, const struct owner_link_config *config);

/* Start the handshake on a new connection. It must finish before `deadline_ns`. */
void owner_link_open(struct owner_link *link, uint64_t deadline_ns);

/* Close the link, and discard its keys and requests. */
void owner_link_close(struct owner_link *link);

/* Whether the peer is authenticated. */
bool owner_link_is_up(const struct owner_link *link);

/* Whether the link is up, and the peer supports binary data. */
bool owner_link_has_data(const struct owner_link *link);

/* How many bytes owner_link_input is sure to consume: 1..CHANNEL_FRONT_BYTES_MAX. The link must not
 * be closed. */
size_t owner_link_missing_bytes(const struct owner_link *link);

/* The deadline of the current handshake; UINT64_MAX: there is none. */
uint64_t owner_link_deadline_ns(const struct owner_link *link);

/* The number of pending requests. */
unsigned owner_link_requests(const struct owner_link *link);

/* Consume received bytes up to the next event, advancing `*data` and `*bytes`. Call again until the
 * event is OWNER_NOTHING. Any error closes the link, and the caller must close the connection.
 * Errors are those of channel_input, and INVALID: malformed request or reply. FULL: too many
 * pending requests. */
MUST_CHECK enum status owner_link_input(struct owner_link *link, const uint8_t **data,
                                        size_t *bytes, struct owner_event *event);

/* Returns the next `*bytes` bytes to send. Pass the number sent to owner_link_sent. */
const uint8_t *owner_link_output(const struct owner_link *link, size_t *bytes);
void owner_link_sent(struct owner_link *link, size_t bytes);

/* OWNER_SIDE: queue a request. CLOSED: the link is not up. INVALID: `line` is not 1 to
 * OWNER_LINE_BYTES_MAX bytes of printable ASCII. FULL: OWNER_REQUESTS_MAX are pending. */
MUST_CHECK enum status owner_link_ask(struct owner_link *link, const char *line, uint32_t within_ms,
                                      uint32_t *number);

/* The same with data. UNSUPPORTED: by the peer. INVALID: too much. FULL: send the output first. */
MUST_CHECK enum status owner_link_ask_data(struct owner_link *link, const char *line,
                                           const struct owner_attachment *attachment,
                                           uint32_t within_ms, uint32_t *number);

/* NODE_SIDE: whether the output has room for the largest replies to all pending requests. A server
 * that waits for this before it starts on each request never gets FULL for a reply. */
bool owner_link_can_answer_all(const struct owner_link *link);

/* NODE_SIDE: queue a reply. Bytes other than printable ASCII become question marks. NOT_FOUND: the
 * request is not pending. INVALID: the last line is malformed, or the text exceeds
 * OWNER_ANSWER_BYTES_MAX. FULL: send the output first. In both cases it stays pending. */
MUST_CHECK enum status owner_link_answer(struct owner_link *link, uint32_t number,
                                         const char *text);

/* The same with data. INVALID: it exceeds OWNER_DATA_BYTES_MAX, or the request wants none. */
MUST_CHECK enum status owner_link_answer_data(struct owner_link *link, uint32_t number,
                                              const char *text, const void *data,
                                              size_t data_bytes);

#endif
