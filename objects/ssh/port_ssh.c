#include "objects/ssh/port_ssh.h"

#include <sodium.h>

#include "objects/core/abi_calls.h"
#include "objects/core/gates.h"
#include "objects/core/limits.h"
#include "objects/session/port.h"
#include "objects/ssh/authorized.h"
#include "objects/ssh/owner.h"
#include "objects/ssh/ssh_memory.h"

#define NS_PER_MS 1000000ull
#define PIECE_BYTES 1536u

/* A connection's state. */
struct client {
    struct ssh *ssh;
    struct client *next; /* newest last */
    uint64_t until_ns;   /* the login, or the client's own end, has to come; 0: nothing */
    uint32_t checked;    /* owner_changes() when it began, or its key was last checked */
    unsigned programs;   /* that run for it */
    bool due;            /* there is something to carry */
    bool over;           /* disconnected; waiting for the client to close */
};

/* Behind struct client, the connection's state has a byte with this, and then the login's key. */
enum { KEY_UNKNOWN /* older code has admitted it */, KEY_OF_ADMIN, KEY_OF_OTHER };
static_assert(sizeof(struct client) + 1 + ABI_KEY_BYTES <= PORT_STATE_BYTES, "the key fits");

static struct client *clients;
static bool work_waits;
static volatile bool list_awaited; /* unused: the state's form has it */

/* --- What the engine asks for ------------------------------------------------------------------ */

static void keep_or_not(struct client *client)
{
    connection_keep(connection_of_state(client), client->programs > 0);
}

/* When memory is short, another client gives way: the one of which nothing was heard for longest. */
static void *reserve(void *owner, size_t bytes, bool sure)
{
    void *memory = ssh_memory_take(bytes);
    while (memory == NULL && sure && port_make_room(&port_ssh, connection_of_state(owner)))
        memory = ssh_memory_take(bytes);
    return memory;
}

static void note_due(void *owner)
{
    ((struct client *)owner)->due = true;
    work_waits = true;
}

/* If the administrators have changed during the login, the key may have been among them. */
static void note_key(void *owner, const uint8_t *key_blob, size_t key_bytes)
{
    struct client *client = owner;
    uint8_t *kind = (uint8_t *)(client + 1);
    const bool is_admin = owner_has_key(key_blob, key_bytes) || client->checked != owner_changes();
    *kind = is_admin ? KEY_OF_ADMIN : KEY_OF_OTHER;
    memcpy(kind + 1, key_blob + key_bytes - ABI_KEY_BYTES, ABI_KEY_BYTES); /* none is shorter */
}

KEPT(041)
static const struct ssh_host host = {.shell = &channel_shell,
                                     .command = &channel_exec,
                                     .files = &channel_sftp,
                                     .handler = &channel_screen_or_tcpip,
                                     .listeners = &channel_listeners,
                                     .reserve = reserve,
                                     .release = ssh_memory_give,
                                     .due = note_due,
                                     .logged_in = note_key};

/* --- Bytes ------------------------------------------------------------------------------------ */

static bool send_output(struct connection *connection, struct client *client)
{
    size_t bytes;
    const uint8_t *output = ssh_output(client->ssh, &bytes);
    size_t sent = connection_write(connection, output, bytes);
    if (sent == 0)
        return false;
    ssh_sent(client->ssh, sent);
    return true;
}

/* Nothing is taken before it is known which keys may enter. */
static bool take_input(struct connection *connection, struct client *client)
{
    uint8_t piece[PIECE_BYTES];
    size_t bytes = connection_peek(connection, 0, piece, sizeof piece);
    size_t taken = client->over ? bytes : ssh_receive(client->ssh, piece, bytes);
    connection_take(connection, taken);
    if (taken == sizeof piece && ssh_is_logged_in(client->ssh))
        connection_widen(connection);
    return taken > 0;
}

/* However much comes meanwhile. */
static void expect_within(struct connection *connection, struct client *client, uint64_t ms)
{
    client->until_ns = ms == 0 ? 0 : abi_clock() + ms * NS_PER_MS;
    connection_expect(connection, ms);
}

/* The client closes when it has read that it is over: closed from here, what it still sends would
 * reset the connection, and the sentence would be lost. */
static void await_end(struct connection *connection, struct client *client)
{
    client->over = true;
    connection_keep(connection, false);
    expect_within(connection, client, SSH_FAREWELL_MS);
}

static void carry(struct connection *connection, struct client *client)
{
    bool logged_in = ssh_is_logged_in(client->ssh), sent, taken;
    do {
        sent = send_output(connection, client);
        taken = take_input(connection, client);
    } while (sent || taken);
    connection_send(connection);
    if (!logged_in && ssh_is_logged_in(client->ssh))
        expect_within(connection, client, 0);
    if (!client->over && ssh_is_over(client->ssh))
        await_end(connection, client);
}

/* No client was checked longer ago than the oldest. */
static bool keys_have_changed(void)
{
    return clients != NULL && clients->checked != owner_changes();
}

static void end_revoked_logins(void)
{
    struct owner_keys keys;
    owner_read(&keys);
    for (struct client *client = clients; client != NULL; client = client->next) {
        const uint8_t *kind = (const uint8_t *)(client + 1);
        const uint8_t *key = *kind == KEY_UNKNOWN ? keys.admins.identity : kind + 1;
        client->checked = keys.admins.changes;
        if (ssh_is_logged_in(client->ssh) && *kind != KEY_OF_OTHER &&
            !abi_admins_include(&keys.admins, key))
            ssh_refuse(client->ssh, "an administrator's key was revoked");
    }
}

void port_ssh_poll(void)
{
    if (keys_have_changed())
        end_revoked_logins();
    handlers_poll();
    if (!work_waits)
        return;
    work_waits = false;
    list_awaited = false;
    for (struct client *client = clients; client != NULL; client = client->next) {
        if (!client->due)
            continue;
        client->due = false;
        carry(connection_of_state(client), client);
    }
}

bool port_ssh_poll_is_due(void)
{
    return work_waits || keys_have_changed() || handlers_poll_is_due();
}

void port_ssh_keep(const struct ssh_channel *channel, bool runs)
{
    struct client *client = ssh_channel_owner(channel);
    client->programs += runs ? 1u : -1u;
    keep_or_not(client);
}

/* --- Connection callbacks --------------------------------------------------------------------- */

static void expired(struct connection *connection)
{
    struct client *client = connection_state(connection);
    if (client->over)
        connection_close(connection);
    else
        ssh_refuse(client->ssh, "the login took too long");
}

static void discard_input(struct connection *connection)
{
    uint8_t piece[PIECE_BYTES];
    size_t bytes;
    while ((bytes = connection_peek(connection, 0, piece, sizeof piece)) > 0)
        connection_take(connection, bytes);
}

static void arrived(struct connection *connection)
{
    struct client *client = connection_state(connection);
    if (connection_peer_closed(connection)) {
        connection_close(connection);
        return;
    }
    if (client->until_ns != 0 && abi_clock() > client->until_ns)
        expired(connection);
    if (client->ssh == NULL)
        discard_input(connection);
    else
        note_due(client);
}

static void writable(struct connection *connection)
{
    note_due(connection_state(connection));
}

static void say(struct connection *connection, const char *sentence)
{
    struct client *client = connection_state(connection);
    if (client->ssh == NULL)
        return;
    ssh_refuse(client->ssh, sentence);
    (void)send_output(connection, client);
}

static void gone(struct connection *connection)
{
    struct client *client = connection_state(connection);
    if (client->ssh == NULL)
        return;
    struct client **link = &clients;
    while (*link != client)
        link = &(*link)->next;
    *link = client->next;
    ssh_forget(client->ssh);
    ssh_memory_give(client->ssh);
    client->ssh = NULL;
}

/* --- A new client ----------------------------------------------------------------------------- */

/* Clients that do not log in must not keep others out: the one that tries longest gives way. */
static void bound_strangers(void)
{
    struct client *oldest = NULL;
    unsigned strangers = 0;
    for (struct client *client = clients; client != NULL; client = client->next) {
        if (client->over || ssh_is_logged_in(client->ssh))
            continue;
        strangers++;
        oldest = oldest == NULL ? client : oldest;
    }
    if (strangers >= SSH_STRANGERS_MAX)
        ssh_refuse(oldest->ssh, "too many clients log in at once, and this one took longest");
}

/* Reject a client that has no engine state, then wait for it to close (await_end). */
static void refuse(struct connection *connection, const char *sentence)
{
    uint8_t text[SSH_REFUSAL_BYTES];
    (void)connection_write_whole(connection, text, ssh_write_refusal(text, sentence));
    connection_send(connection);
    await_end(connection, connection_state(connection));
}

static void begin(struct connection *connection, struct words words)
{
    (void)words;
    struct client *client = connection_state(connection);
    struct owner_keys keys;
    owner_read(&keys);
    client->checked = keys.admins.changes;
    const uint8_t *seed = sodium_is_zero(keys.host_seed, ABI_KEY_BYTES) ? NULL : keys.host_seed;
    void *memory = seed == NULL ? NULL : reserve(client, ssh_memory_bytes(), true);
    if (memory == NULL) {
        refuse(connection, seed == NULL
                               ? "this cluster has no keys for ssh yet: it gets them when it is "
                                 "stopped and started by this release of `eidolon`"
                               : "the world has no memory left for another client of ssh");
        return;
    }
    bound_strangers();
    client->ssh = ssh_begin(memory, &host, seed, client);
    struct client **link = &clients;
    while (*link != NULL)
        link = &(*link)->next;
    *link = client;
    expect_within(connection, client, SSH_LOGIN_MS);
    note_due(client);
}

KEPT(042)
const struct port_service port_ssh = {.begin = begin,
                                      .arrived = arrived,
                                      .writable = writable,
                                      .expired = expired,
                                      .say = say,
                                      .gone = gone,
                                      .sends_bulk = true};

void port_ssh_init(void)
{
    port_open(SSH_PORT, &port_ssh);
}
