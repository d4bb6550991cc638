#include "objects/ssh/port_ssh.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "objects/core/abi_calls.h"
#include "objects/core/console.h"
#include "objects/core/gates.h"
#include "objects/core/limits.h"
#include "objects/session/port.h"
#include "objects/ssh/authorized.h"
#include "objects/ssh/owner.h"
#include "objects/ssh/ssh_memory.h"

#define NS_PER_MS 1000000ull
#define PIECE_BYTES 1536u
#define NO_MEMORY "the world has no memory left for another client of ssh"

/* A connection's state. */
struct client {
    struct ssh *ssh;
    struct client *next; /* newest last */
    uint64_t until_ns;   /* the login, or the client's own end, has to come; 0: nothing */
    uint32_t checked;    /* owner_changes() when it began, or its key was last checked */
    unsigned unused;
    bool due;  /* there is something to carry */
    bool over; /* disconnected; waiting for the client to close */
};

enum { KEY_UNKNOWN /* older code has admitted it */, KEY_OF_ADMIN, KEY_OF_OTHER };

/* Who has logged in. It stands behind struct client in the connection's state. */
struct client_identity {
    uint8_t kind;
    uint8_t key[ABI_KEY_BYTES];
    uint32_t user; /* 0: root or a session, or older code has admitted it */
    uint64_t reserved[2];
};

static_assert(sizeof(struct client) + sizeof(struct client_identity) <= PORT_STATE_BYTES, "fits");

static struct client *clients;
static bool work_waits;
static volatile bool list_awaited; /* unused: the state's form has it */

/* --- What the engine asks for ------------------------------------------------------------------ */

static struct client_identity *identity_of(struct client *client)
{
    return (struct client_identity *)(client + 1);
}

static void *reserve(void *owner, size_t bytes, bool is_vital)
{
    const bool may = is_vital || identity_of(owner)->user == 0 || authorized_has_memory();
    return may ? malloc(bytes) : NULL;
}

static void note_due(void *owner)
{
    ((struct client *)owner)->due = true;
    work_waits = true;
}

static bool is_login(const struct client *client)
{
    return client->ssh != NULL && ssh_is_logged_in(client->ssh) && !ssh_is_over(client->ssh);
}

static void bound_logins(struct client *client)
{
    const uint32_t user = identity_of(client)->user;
    unsigned own = 0, ordinary = 0;
    for (struct client *other = clients; other != NULL; other = other->next) {
        if (other != client && is_login(other)) {
            own += identity_of(other)->user == user;
            ordinary += identity_of(other)->user != 0;
        }
    }
    if (own + (user == 0 ? own : ordinary) < 2 * port_clients_max())
        return;
    char sentence[PORT_SENTENCE_BYTES_MAX];
    (void)snprintf(sentence, sizeof sentence,
                   "too many logins: user %u has %u, and all ordinary users have %u; close one, or "
                   "have the world's --size raised",
                   user, own, ordinary);
    console_log(sentence);
    ssh_refuse(client->ssh, sentence);
}

/* If the administrators have changed during the login, the key may have been among them. */
static void admit(void *owner, const uint8_t *key_blob, size_t key_bytes)
{
    struct client *client = owner;
    struct client_identity *identity = identity_of(client);
    const char *user = ssh_user(client->ssh);
    const bool is_admin = owner_has_key(key_blob, key_bytes) || client->checked != owner_changes();
    identity->kind = is_admin ? KEY_OF_ADMIN : KEY_OF_OTHER;
    /* No key is shorter. */
    memcpy(identity->key, key_blob + key_bytes - ABI_KEY_BYTES, ABI_KEY_BYTES);
    identity->user = user == NULL ? 0 : authorized_user_id(user);
    if (identity->user != 0 && !authorized_has_memory())
        ssh_refuse(client->ssh, NO_MEMORY);
    else
        bound_logins(client);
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
                                     .logged_in = admit};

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
        const struct client_identity *identity = identity_of(client);
        const uint8_t *key = identity->kind == KEY_UNKNOWN ? keys.admins.identity : identity->key;
        client->checked = keys.admins.changes;
        if (ssh_is_logged_in(client->ssh) && identity->kind != KEY_OF_OTHER &&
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

static bool is_expendable(struct connection *connection)
{
    return !is_login(connection_state(connection));
}

/* --- A new client ----------------------------------------------------------------------------- */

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
    void *memory = seed == NULL ? NULL : malloc(ssh_memory_bytes());
    if (memory == NULL) {
        refuse(connection, seed == NULL
                               ? "this cluster has no keys for ssh yet: it gets them when it is "
                                 "stopped and started by this release of `eidolon`"
                               : NO_MEMORY);
        return;
    }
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
                                      .sends_bulk = true,
                                      .is_expendable = is_expendable};

void port_ssh_init(void)
{
    port_open(SSH_PORT, &port_ssh);
}
