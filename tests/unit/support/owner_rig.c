#include "tests/unit/support/owner_rig.h"

#include <stdlib.h>
#include <string.h>

#include "crypto/handshake.h"
#include "crypto/random.h"
#include "include/check.h"

struct owner_rig rig;

/* Constant, so that the fuzzer's cache of curve operations works. */
static void entropy(void *context, void *buffer, size_t bytes)
{
    (void)context;
    memset(buffer, 7, bytes);
}

static const struct machine machine = {.entropy = entropy};

static struct rig_client *open_client(int connection)
{
    CHECK(rig.clients[connection].open);
    return &rig.clients[connection];
}

static ptrdiff_t read_client(void *context, int connection, void *buffer, size_t bytes)
{
    (void)context;
    struct rig_client *client = open_client(connection);
    size_t have = client->raw_bytes;
    const uint8_t *data = have > 0 ? client->raw : owner_link_output(client->link, &have);
    CHECK(bytes > 0);
    if (have == 0) {
        return client->hung_up ? -1 : 0;
    }
    bytes = bytes < have ? bytes : have;
    memcpy(buffer, data, bytes);
    if (client->raw_bytes > 0) {
        client->raw_bytes -= bytes;
        memmove(client->raw, client->raw + bytes, client->raw_bytes);
    } else {
        owner_link_sent(client->link, bytes);
    }
    rig.read_bytes += bytes;
    return (ptrdiff_t)bytes;
}

static ptrdiff_t write_client(void *context, int connection, const void *data, size_t bytes)
{
    (void)context;
    struct rig_client *client = open_client(connection);
    const size_t taken = bytes < client->window ? bytes : client->window;
    const uint8_t *at = data;
    struct owner_event event;
    if (client->hung_up) {
        return -1;
    }
    rig.handshakes += !owner_link_is_up(client->link) && taken == sizeof(struct handshake_answer);
    bytes = taken;
    while (bytes > 0 && owner_link_input(client->link, &at, &bytes, &event) == STATUS_OK) {
        if (event.kind == OWNER_ANSWER) {
            client->replies++;
            client->reply = event;
        }
    }
    return (ptrdiff_t)taken;
}

static void close_client(void *context, int connection)
{
    (void)context;
    open_client(connection)->open = false;
}

static void *allocate(size_t bytes)
{
    void *memory = aligned_alloc(64, (bytes + 63) / 64 * 64);
    CHECK(memory != NULL);
    return memset(memory, 0xa5, bytes);
}

void rig_reset(bool (*asked)(void *context, const struct owner_request *request))
{
    struct owner_server_config config = {
        .link = {.side = NODE_SIDE,
                 .machine = &machine,
                 .identity = &rig.keys[RIG_NODE],
                 .node = 1},
        .strangers_max = RIG_STRANGERS,
        .owners_max = RIG_OWNERS,
        .monitors_max = RIG_MONITORS,
        .admits_guests = true,
        .transport = {NULL, read_client, write_client, close_client},
        .asked = asked,
    };
    if (rig.server != NULL) {
        owner_server_close(rig.server);
    } else {
        CHECK(crypto_init(&machine) == STATUS_OK);
        rig.server = allocate(owner_server_memory_bytes(&config));
        for (unsigned key = 0; key < RIG_KEYS; key++) {
            identity_from_seed(&rig.keys[key],
                               (const uint8_t[IDENTITY_SEED_BYTES]){(uint8_t)key, 1});
        }
        for (unsigned at = 0; at < RIG_CLIENTS; at++) {
            rig.clients[at].link = allocate(owner_link_memory_bytes());
        }
    }
    for (unsigned at = 0; at < RIG_CLIENTS; at++) {
        CHECK(!rig.clients[at].open);
    }
    memcpy(config.link.peer_public_key, rig.keys[RIG_OWNER].public_key, IDENTITY_PUBLIC_BYTES);
    rig.server = owner_server_init(rig.server, &config);
    owner_server_set_monitor(rig.server, rig.keys[RIG_MONITOR].public_key);
    rig.now_ns = rig.read_bytes = rig.handshakes = 0;
    rig.stranger_is_monitor = false;
}

struct rig_client *rig_connect(enum rig_key key, uint64_t source)
{
    struct owner_link_config config = {
        .machine = &machine, .identity = &rig.keys[key], .node = 1, .monitor = key == RIG_MONITOR};
    config.monitor |= key == RIG_STRANGER && rig.stranger_is_monitor;
    memcpy(config.peer_public_key, rig.keys[RIG_NODE].public_key, IDENTITY_PUBLIC_BYTES);
    if (key == RIG_GUEST) {
        owner_link_make_guest(&config, &rig.keys[key]);
    }
    int at = 0;
    while (rig.clients[at].open) {
        at++;
        CHECK(at < RIG_CLIENTS);
    }
    struct rig_client *client = &rig.clients[at];
    *client = (struct rig_client){.open = true,
                                  .window = SIZE_MAX,
                                  .key = key,
                                  .link = owner_link_init(client->link, &config)};
    owner_link_open(client->link, UINT64_MAX);
    owner_server_accept(rig.server, at, source, rig.now_ns);
    return client;
}

void rig_settle(void)
{
    for (unsigned quiet = 0, polls = 0; quiet < 2; polls++) {
        CHECK(polls < 1000); /* the server must not spin */
        const size_t before = rig.read_bytes;
        owner_server_poll(rig.server, rig.now_ns);
        const bool due = owner_server_deadline_ns(rig.server) <= rig.now_ns;
        quiet = due || rig.read_bytes != before ? 0 : quiet + 1;
    }
}

void rig_send_message(struct rig_client *client, const void *message, size_t bytes)
{
    void *channel =
        (uint8_t *)client->link + owner_link_memory_bytes() - channel_owner_memory_bytes();
    CHECK(channel_seal_front(channel, message, bytes, 0, client->raw, &client->raw_bytes) ==
          STATUS_OK);
}
