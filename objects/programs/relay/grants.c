#include "objects/programs/relay/grants.h"

#include <errno.h>
#include <netinet/in.h>
#include <sodium.h>
#include <string.h>
#include <unistd.h>

#include "objects/programs/relay/access.h"
#include "objects/programs/relay/keys.h"
#include "objects/programs/relay/message.h"
#include "objects/programs/relay/session.h"
#include "objects/programs/relay/sockets.h"
#include "objects/programs/relay/store.h"

static struct grant grants[GRANTS_MAX];
static struct identity identity;
static bool has_identity;
static struct watch listener = {.fd = -1};
static struct peer *strangers[STRANGERS_MAX]; /* connections that are not authenticated yet */

static const char *on_hello(struct peer *peer, const struct hello *hello)
{
    struct peer **place = peer->owner;
    uint8_t digest[DIGEST_BYTES];
    keys_digest(NULL, hello->secret, sizeof hello->secret, digest);
    for (struct grant *grant = grants; grant < grants + GRANTS_MAX; grant++) {
        if (grant->record == NULL ||
            sodium_memcmp(digest, grant->handles.digest, DIGEST_BYTES) != 0)
            continue;
        if (hello->instance == 0) {
            peer_greet(peer, FRAME_WELCOME, 0, 0);
            return "tested";
        }
        *place = NULL;
        return session_attach(grant, peer, hello);
    }
    peer_greet(peer, FRAME_REFUSED, 0, 0);
    return "refused";
}

static void on_closed(struct peer *peer, const char *reason)
{
    (void)reason;
    *(struct peer **)peer->owner = NULL;
}

/* The lowest is replaced: the oldest, but silent connections before those in a handshake. */
static uint64_t rank(const struct peer *peer)
{
    if (peer == NULL)
        return 0;
    const bool has_offered = channel_state(peer->channel) == CHANNEL_AWAITING_PROOF;
    return peer->watch.due_ms + (has_offered ? PING_MS : 0);
}

static void on_connection(void *owner, int revents)
{
    static const struct peer_handlers handlers = {.hello = on_hello, .closed = on_closed};
    struct peer **place = strangers;
    (void)owner, (void)revents;
    const int fd = loop_accept(&listener);
    if (fd < 0)
        return;
    for (size_t i = 0; i < STRANGERS_MAX; i++) {
        if (rank(strangers[i]) < rank(*place))
            place = &strangers[i];
    }
    peer_free(*place);
    *place = peer_accept(fd, &identity, &handlers);
    if (*place != NULL)
        (*place)->owner = place;
}

static bool open_port(void)
{
    const struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(RELAY_PORT)};
    if (listener.fd >= 0)
        return true;
    const int fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
    if (fd < 0)
        return false;
    (void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
    if (bind(fd, (const struct sockaddr *)&address, sizeof address) != 0 ||
        listen(fd, STRANGERS_MAX) != 0) {
        close(fd);
        return false;
    }
    listener = (struct watch){.fd = fd, .events = POLLIN, .ready = on_connection};
    loop_add(&listener);
    return true;
}

static void load_identity(void)
{
    uint8_t seed[IDENTITY_SEED_BYTES];
    json_t *records = store_load("keys");
    const json_t *record = json_array_get(records, 0);
    has_identity =
        store_is_own(record) && hex_parse(message_text(record, "seed"), seed, sizeof seed);
    if (has_identity)
        identity_from_seed(&identity, seed);
    json_decref(records);
}

static bool create_identity(void)
{
    uint8_t seed[IDENTITY_SEED_BYTES];
    char text[2 * sizeof seed + 1];
    keys_random(seed, sizeof seed);
    identity_from_seed(&identity, seed);
    json_t *record = json_pack("{ss}", "seed", hex_format(seed, sizeof seed, text));
    has_identity = store_save("keys", "own", record);
    json_decref(record);
    return has_identity;
}

static void forget(struct grant *grant)
{
    sessions_end(grant);
    json_decref(grant->record);
    grant->record = NULL;
}

static bool delete_grant(struct grant *grant)
{
    forget(grant);
    handles_remove_all(&grant->handles);
    return store_remove("grants", grant->handles.grant);
}

void grants_load(void)
{
    json_t *records = store_load("grants");
    for (size_t i = 0; i < STRANGERS_MAX; i++) {
        peer_free(strangers[i]);
        strangers[i] = NULL;
    }
    for (size_t i = 0; i < GRANTS_MAX; i++) {
        struct grant *grant = &grants[i];
        json_t *record = json_array_get(records, i);
        forget(grant);
        if (!hex_parse(message_text(record, "digest"), grant->handles.digest, DIGEST_BYTES))
            continue;
        grant->record = json_incref(record);
        handles_open(&grant->handles);
        if (!store_is_own(record))
            (void)delete_grant(grant);
    }
    json_decref(records);
    load_identity();
    if (has_identity && !open_port())
        (void)fprintf(stderr, "cannot listen on port %d: %s\n", RELAY_PORT, strerror(errno));
    if (!has_identity && listener.fd >= 0) {
        loop_remove(&listener);
        listener.fd = -1;
    }
}

static json_t *check(const json_t *params, struct stat *facts)
{
    const char *path = message_text(params, "path");
    const json_t *names = json_object_get(params, "methods");
    if (!socket_stat(path, facts))
        return reply_error(RPC_FAILED, "cannot grant %s: %s", path, socket_error(errno));
    for (size_t i = 0; i < json_array_size(names); i++) {
        const char *name = message_string(json_array_get(names, i));
        if (!access_is_grantable(name))
            return reply_error(
                RPC_FAILED, "%s cannot be called through a link; remove it from --methods", name);
    }
    const int fd = socket_connect(path, facts->st_uid);
    if (fd < 0)
        return errno == EAGAIN
                   ? NULL
                   : reply_error(RPC_FAILED, "cannot grant %s: %s", path, socket_error(errno));
    close(fd);
    return NULL;
}

json_t *grants_check(const json_t *params)
{
    struct stat facts;
    return check(params, &facts);
}

json_t *grants_add(const json_t *params)
{
    struct stat facts;
    struct token token;
    char text[RELAY_TOKEN_DIGITS + 1];
    struct grant *grant = grants;
    json_t *refusal = check(params, &facts);
    if (refusal != NULL)
        return refusal;
    while (grant < grants + GRANTS_MAX && grant->record != NULL)
        grant++;
    if (grant == grants + GRANTS_MAX)
        return reply_error(RPC_FAILED, "a cluster can have %d grants; revoke one", GRANTS_MAX);
    if (!has_identity && !create_identity())
        return reply_error(RPC_FAILED, "cannot write to " STORE ": %s", strerror(errno));
    if (!open_port())
        return reply_error(RPC_FAILED, "cannot listen on port %d of the world: %s", RELAY_PORT,
                           strerror(errno));
    memcpy(token.key, identity.public_key, sizeof token.key);
    keys_random(token.secret, sizeof token.secret);
    keys_digest(NULL, token.secret, sizeof token.secret, grant->handles.digest);
    handles_open(&grant->handles);
    const char *id = grant->handles.grant;
    grant->record = json_pack("{ss ss ss sI sO*}", "id", id, "digest",
                              hex_format(grant->handles.digest, DIGEST_BYTES, text), "path",
                              message_text(params, "path"), "owner", (json_int_t)facts.st_uid,
                              "methods", json_object_get(params, "methods"));
    if (!store_save("grants", id, grant->record)) {
        forget(grant);
        return reply_error(RPC_FAILED, "cannot write to " STORE ": %s", strerror(errno));
    }
    return reply_result(json_pack("{ss ss+}", "id", id, "token", RELAY_TOKEN_PREFIX,
                                  hex_format(&token, sizeof token, text)));
}

json_t *grants_revoke(const json_t *params)
{
    const json_t *ids = json_object_get(params, "ids");
    json_t *revoked = json_array();
    for (size_t i = 0; i < json_array_size(ids); i++) {
        json_t *id = json_array_get(ids, i);
        for (struct grant *grant = grants; grant < grants + GRANTS_MAX; grant++) {
            if (grant->record == NULL || strcmp(grant->handles.grant, message_string(id)) != 0)
                continue;
            if (!delete_grant(grant)) {
                json_decref(revoked);
                return reply_error(RPC_FAILED, "cannot delete " STORE "/grants/%s: %s",
                                   grant->handles.grant, strerror(errno));
            }
            json_array_append(revoked, id);
        }
    }
    return reply_result(revoked);
}

static const char *problem_of(const struct grant *grant)
{
    if (!has_identity || !open_port())
        return "the relay's port is closed";
    const int fd =
        socket_connect(message_text(grant->record, "path"),
                       (uid_t)json_integer_value(json_object_get(grant->record, "owner")));
    if (fd < 0)
        return errno == EAGAIN ? NULL : socket_error(errno);
    close(fd);
    return NULL;
}

json_t *grants_list(void)
{
    json_t *list = json_array();
    for (const struct grant *grant = grants; grant < grants + GRANTS_MAX; grant++) {
        if (grant->record == NULL)
            continue;
        const char *problem = problem_of(grant);
        json_array_append_new(list,
                              json_pack("{ss ss sO? si ss ss?}", "id", grant->handles.grant, "path",
                                        message_text(grant->record, "path"), "methods",
                                        json_object_get(grant->record, "methods"), "references",
                                        (int)grant->handles.count, "state",
                                        problem == NULL ? "ready" : "broken", "problem", problem));
    }
    return list;
}
