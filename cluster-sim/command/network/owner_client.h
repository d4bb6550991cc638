/* A blocking client of an agent or an installer (include/agent/agent.h), on its own TCP connection.
 * Bulk transfers use it, and commands that have no background process.
 *
 * Every wait has a timeout. These statuses end the connection, and later calls return them again:
 *   CLOSED     the server is unreachable, has disconnected or has violated the protocol
 *   TIMED_OUT  no byte was transferred for the request's `within_ms`
 * A reply `error NAME sentence` gives the status NAME, and the connection remains usable.
 * After any failure, owner_client_error has the message. Nothing is printed.
 *
 * A server closes a connection that is idle for OWNER_SERVER_IDLE_MS. */
#ifndef EIDOLON_COMMAND_OWNER_CLIENT_H
#define EIDOLON_COMMAND_OWNER_CLIENT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "crypto/owner_link.h"

struct owner_client;

/* Valid until the next call that sends or receives. */
struct owner_reply {
    const char *text; /* all lines, including the last */
    const uint8_t *data;
    size_t data_bytes;
};

/* An unconnected client; NULL: no memory. `config` and its identity are copied; its `side` and
 * `machine` are ignored. `host` is a name or an address. */
struct owner_client *owner_client_new(const struct owner_link_config *config, const char *host,
                                      uint16_t port);

/* Disconnect, and wipe keys and data. NULL is allowed. */
void owner_client_free(struct owner_client *client);

/* Connect and authenticate, dropping any previous connection and its requests. CLOSED, TIMED_OUT.
 * REFUSED: the server has another identity, or does not accept ours. */
MUST_CHECK enum status owner_client_connect(struct owner_client *client);

bool owner_client_is_connected(const struct owner_client *client);

/* The status that ended the connection; OK while it lasts. */
enum status owner_client_failure(const struct owner_client *client);

/* Whether the server supports binary data (since release 0.14). */
bool owner_client_has_data(const struct owner_client *client);

const char *owner_client_error(const struct owner_client *client);

/* Flush, send `line` and wait for its reply. `reply` may be NULL. */
MUST_CHECK enum status owner_client_ask(struct owner_client *client, const char *line,
                                        uint32_t within_ms, struct owner_reply *reply);

/* Pipelined upload: send `line` with up to OWNER_DATA_BYTES_MAX bytes. It waits for a reply only if
 * OWNER_REQUESTS_MAX are outstanding, so a failure may be that of an earlier request.
 * UNSUPPORTED: there is data, and the server does not support it. */
MUST_CHECK enum status owner_client_send(struct owner_client *client, const char *line,
                                         const void *data, size_t data_bytes, uint32_t within_ms);

/* Wait for all outstanding replies, and stop at the first failure. */
MUST_CHECK enum status owner_client_flush(struct owner_client *client);

/* Pipelined download: send a request whose reply may carry data, if the server supports that.
 * FULL: OWNER_REQUESTS_MAX are outstanding. */
MUST_CHECK enum status owner_client_request(struct owner_client *client, const char *line,
                                            uint32_t within_ms);

/* Wait for the reply to the oldest outstanding request; there must be one. `reply` may be NULL. */
MUST_CHECK enum status owner_client_receive(struct owner_client *client, struct owner_reply *reply);

unsigned owner_client_outstanding(const struct owner_client *client);

#endif
