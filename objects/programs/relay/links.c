#include "objects/programs/relay/links.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "objects/programs/relay/keys.h"
#include "objects/programs/relay/limits.h"
#include "objects/programs/relay/link.h"
#include "objects/programs/relay/sockets.h"
#include "objects/programs/relay/store.h"

static struct link links[LINKS_MAX];

static const char *path_of(const struct link *link)
{
    return message_text(link->record, "path");
}

static const char *references_of(const struct link *link)
{
    static char path[sizeof REFERENCES + sizeof link->server];
    (void)snprintf(path, sizeof path, REFERENCES "/%s", link->server);
    return path;
}

/* "" finds a free entry. */
static struct link *find(const char *path)
{
    for (struct link *link = links; link < links + LINKS_MAX; link++) {
        if (strcmp(path_of(link), path) == 0)
            return link;
    }
    return NULL;
}

static bool has_name(const struct link *link)
{
    struct stat facts;
    return link->name.is_open && socket_stat(path_of(link), &facts) && facts.st_ino == link->inode;
}

static bool open_sockets(struct link *link)
{
    struct stat facts;
    if (mkdir(REFERENCES, 0700) == 0)
        (void)chmod(REFERENCES, 01777);
    if (!has_name(link) && listener_open(&link->name, socket_listen_safely(path_of(link))) &&
        socket_stat(path_of(link), &facts))
        link->inode = facts.st_ino;
    const int error = errno;
    if (!link->references.is_open &&
        !listener_open(&link->references, socket_listen(references_of(link), 0666)))
        return false;
    const bool is_open = has_name(link);
    errno = error;
    return is_open;
}

static bool adopt(struct link *link, json_t *record)
{
    const char *id = message_text(record, "id");
    if (!hex_parse(id, &link->id, sizeof link->id) || *message_text(record, "path") != '/' ||
        !token_parse(message_text(record, "token"), &link->token))
        return false;
    link->record = json_incref(record);
    link->is_cloned = !store_is_own(record);
    keys_digest(NULL, link->token.secret, sizeof link->token.secret, link->digest);
    (void)snprintf(link->server, sizeof link->server, "0-%s", id);
    link_init(link);
    return true;
}

static void discard(struct link *link)
{
    if (has_name(link))
        (void)unlink(path_of(link));
    (void)unlink(references_of(link));
    link_end(link);
    json_decref(link->record);
    *link = (struct link){0};
}

void links_load(void)
{
    json_t *records = store_load("links");
    for (size_t i = 0; i < LINKS_MAX; i++) {
        if (adopt(&links[i], json_array_get(records, i)) && !open_sockets(&links[i]))
            (void)fprintf(stderr, "cannot create %s: %s\n", path_of(&links[i]),
                          socket_error(errno));
    }
    json_decref(records);
}

void links_restart(void)
{
    for (struct link *link = links; link < links + LINKS_MAX; link++) {
        if (link->record != NULL) {
            link->is_cloned = !store_is_own(link->record);
            link_restart(link);
        }
    }
}

json_t *links_check(const json_t *params)
{
    const char *path = message_text(params, "path"), *text = message_text(params, "token");
    const char *address = message_text(params, "address");
    struct token token;
    json_t *records = store_load("links");
    for (size_t i = 0; *text == 0 && i < json_array_size(records); i++) {
        if (strcmp(message_text(json_array_get(records, i), "path"), path) == 0)
            text = message_text(json_array_get(records, i), "token");
    }
    const bool has_token = token_parse(text, &token);
    json_decref(records);
    if (!has_token)
        return reply_error(RPC_FAILED, "%s is no link; to create it, give a token", path);
    const char *problem = link_test(address, &token);
    return problem == NULL ? NULL
                           : reply_error(RPC_FAILED,
                                         "cannot link %s to %s: %s; `object links` on the granting "
                                         "cluster shows its grants and its address",
                                         path, address, problem);
}

/* Opens the sockets, and saves the link with this address. */
static json_t *establish(struct link *link, const char *address)
{
    if (!open_sockets(link))
        return reply_error(RPC_FAILED, "cannot create %s: %s", path_of(link), socket_error(errno));
    json_t *record = json_copy(link->record);
    json_object_set_new(record, "address", json_string(address));
    if (!store_save("links", message_text(record, "id"), record)) {
        json_decref(record);
        return reply_error(RPC_FAILED, "cannot write to " STORE ": %s", strerror(errno));
    }
    json_decref(link->record);
    link->record = record;
    link->is_cloned = false;
    link_reconnect(link);
    return reply_result(json_null());
}

json_t *links_add(const json_t *params)
{
    const char *path = message_text(params, "path"), *token = message_text(params, "token");
    const uint64_t number = keys_random_number();
    char id[RELAY_ID_DIGITS + 1];
    struct stat facts;
    struct link *link = *path == 0 ? NULL : find(path);
    if (link != NULL && *token != 0 && strcmp(token, message_text(link->record, "token")) != 0)
        return reply_error(RPC_FAILED, "%s is a link to another grant; `object unlink` removes it",
                           path);
    if (link != NULL)
        return establish(link, message_text(params, "address"));
    if (lstat(path, &facts) == 0)
        return reply_error(RPC_FAILED, "%s exists; remove it, or choose another path", path);
    link = find("");
    if (link == NULL)
        return reply_error(RPC_FAILED, "a cluster can have %d links; remove one", LINKS_MAX);
    json_t *record = json_pack("{ss ss ss}", "id", hex_format(&number, sizeof number, id), "path",
                               path, "token", token);
    const bool is_valid = adopt(link, record);
    json_decref(record);
    if (!is_valid)
        return reply_error(RPC_FAILED, "the path or the token is invalid");
    json_t *reply = establish(link, message_text(params, "address"));
    if (reply_code(reply) != 0)
        discard(link);
    return reply;
}

json_t *links_remove(const json_t *params)
{
    const char *path = message_text(params, "path");
    struct link *link = *path == 0 ? NULL : find(path);
    if (link == NULL)
        return reply_error(RPC_GONE, "%s is no link; `object links` lists them", path);
    if (!store_remove("links", message_text(link->record, "id")))
        return reply_error(RPC_FAILED, "cannot write to " STORE ": %s", strerror(errno));
    discard(link);
    return reply_result(json_null());
}

static const char *state_of(const struct link *link, const char **problem)
{
    if (link->is_cloned || link->is_revoked)
        return link->is_cloned ? "cloned" : "revoked";
    if (!has_name(link) || !link->references.is_open) {
        *problem = "its socket is missing; run `object link` again";
        return "broken";
    }
    if (link->calls == NULL)
        return "idle";
    *problem = link->problem;
    return link->peer != NULL && link->peer->stream != NULL ? "calling" : "connecting";
}

json_t *links_list(void)
{
    json_t *list = json_array();
    for (const struct link *link = links; link < links + LINKS_MAX; link++) {
        if (link->record == NULL)
            continue;
        char grant[RELAY_ID_DIGITS + 1];
        const char *problem = NULL, *state = state_of(link, &problem);
        json_array_append_new(list,
                              json_pack("{ss ss ss si ss ss?}", "path", path_of(link), "grant",
                                        hex_format(link->digest, RELAY_ID_DIGITS / 2, grant),
                                        "address", message_text(link->record, "address"), "calls",
                                        (int)link->call_count, "state", state, "problem", problem));
    }
    return list;
}
