/* An owner_server and its clients, connected in memory, with a simulated clock. For unit tests and
 * the fuzzer. It checks that the server uses only open connections, and closes each once. */
#ifndef EIDOLON_TESTS_OWNER_RIG_H
#define EIDOLON_TESTS_OWNER_RIG_H

#include "crypto/owner_server.h"

enum { RIG_STRANGERS = 4, RIG_OWNERS = 2, RIG_MONITORS = 1, RIG_CLIENTS = 8 };
enum rig_key { RIG_OWNER, RIG_MONITOR, RIG_STRANGER, RIG_NODE, RIG_KEYS, RIG_GUEST = RIG_KEYS };

struct rig_client {
    bool open; /* the server has not closed it */
    bool hung_up;
    size_t window; /* the most that one write takes; 0: the client does not read */
    enum rig_key key;
    struct owner_link *link;
    size_t raw_bytes; /* of `raw`, which is sent before the link's output */
    uint8_t raw[CHANNEL_FRONT_BYTES_MAX];
    unsigned replies;
    struct owner_event reply; /* the last one */
};

struct owner_rig {
    struct owner_server *server;
    struct identity keys[RIG_GUEST + 1];
    struct rig_client clients[RIG_CLIENTS];
    bool stranger_is_monitor; /* it connects as one */
    uint64_t now_ns;
    size_t read_bytes;
    unsigned handshakes; /* offers that the server has answered */
};

extern struct owner_rig rig;

/* Start again with a new server. */
void rig_reset(bool (*asked)(void *context, const struct owner_request *request));
struct rig_client *rig_connect(enum rig_key key, uint64_t source);

/* Poll until the server has nothing to do at this time. */
void rig_settle(void);

/* Send any message on an established channel, bypassing the client's link. */
void rig_send_message(struct rig_client *client, const void *message, size_t bytes);

#endif
