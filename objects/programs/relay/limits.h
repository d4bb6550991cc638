/* Every bound of the relay, with its reason. */
#ifndef OBJECTS_PROGRAMS_RELAY_LIMITS_H
#define OBJECTS_PROGRAMS_RELAY_LIMITS_H

#include <assert.h>

enum {
    /* A small world has 32 MiB free, and a message exists in several copies. */
    MESSAGE_BYTES_MAX = 1 << 20,
    PARSED_BYTES_MAX = 8 << 20,
    RELAYED_BYTES_MAX = 9 << 20, /* what one relay has parsed, the other must not refuse */
    BUFFERED_BYTES_MAX = 8 << 20,
    SMALL_BYTES_MAX = 4096,     /* a message of this size passes even if the buffers are full */
    REQUEST_ID_BYTES_MAX = 512, /* even if escaped, it leaves an error reply small */

    /* From docs/object-protocol.md. */
    NESTING_MAX = 64,
    BATCH_MAX = 1000,
    UNOPENED_BYTES_MAX = 512,
    USER_CALLERS_MAX = 64,
    GRANT_REFERENCES_MAX = 10000,

    /* Each takes file descriptors. */
    GRANTS_MAX = 64,
    LINKS_MAX = 64,
    GRANT_SESSIONS_MAX = 8,
    LINK_CALLS_MAX = 128,
    USER_CALLS_MAX = 32, /* on a link; as many are reserved for root */
    GRANT_INVOCATIONS_MAX = 256,
    INVOCATIONS_MAX = 512,
    CALLERS_MAX = 512, /* half of them are reserved for root */
    STRANGERS_MAX = 64,
    WATCHES_MAX = 2048,

    REPLACEMENTS_MAX = 8,      /* of a server during one call; more indicate a broken server */
    UNACKED_BYTES_MAX = 16384, /* less is acknowledged with the next message, at no extra commit */

    FRESH_MS = 500,    /* after a longer silence, the peer may have been rewound */
    PING_MS = 2000,    /* of silence while a call waits */
    ANSWER_MS = 10000, /* for a ping or a handshake; longer than a failover */
    RETRY_MS_MIN = 50, /* it doubles with each failed connection */
    RETRY_MS_MAX = 2000,
    SPARE_MS = 500,   /* for which a connection to an object is kept for the next call */
    BACKLOG_MS = 20,  /* between any two retries at full backlogs, which must not starve servers */
    START_MS = 60000, /* the longest restart delay of the service manager */
};

static_assert(GRANTS_MAX * GRANT_SESSIONS_MAX + 4 * LINKS_MAX + INVOCATIONS_MAX + CALLERS_MAX +
                      USER_CALLERS_MAX + STRANGERS_MAX + 8 <=
                  WATCHES_MAX,
              "everything can be watched");

#endif
