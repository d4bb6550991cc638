#include "objects/web/access.h"

#include <stdio.h>
#include <string.h>

#include <sodium.h>

#include "objects/core/abi_calls.h"
#include "objects/core/limits.h"
#include "objects/core/state.h"
#include "objects/ssh/owner.h"
#include "objects/web/handlers.h"
#include "objects/web/state.h"

#define NS_PER_S 1000000000ull
#define SCOPE_BYTES (SCREEN_USER_BYTES_MAX + 1)

/* Of the entries of `web` with the same index. Zeros are ACCESS_DESKTOP. */
struct access_scopes {
    char of_link[WEB_LINKS_MAX][SCOPE_BYTES];
    char of_key[WEB_KNOWN_MAX][SCOPE_BYTES];
};

/* The cluster's keys when the links and keys were last checked. */
struct access_issuer {
    bool is_known; /* false: there are none yet, or they were sent as cookies and may have leaked */
    uint64_t resumed;
    struct owner_keys keys;
};

STATE_VARIABLE(struct access_scopes, access_scopes);
STATE_VARIABLE(struct access_issuer, access_issuer);

/* --- Revocation ------------------------------------------------------------------------------- */

static bool issuer_continues(const struct owner_keys *now)
{
    const struct access_issuer *issuer = &STATE(access_issuer);
    if (!issuer->is_known || memcmp(issuer->keys.host_seed, now->host_seed, ABI_KEY_BYTES) != 0)
        return false;
    for (unsigned at = 0; at < issuer->keys.admins.count; at++) {
        if (!abi_admins_include(&now->admins, issuer->keys.admins.keys[at]))
            return false;
    }
    return true;
}

/* A clone that never had a roster gets its keys as it resumes, and owner_changes stays 0. */
bool access_poll_is_due(void)
{
    const struct access_issuer *issuer = &STATE(access_issuer);
    return !issuer->is_known || issuer->keys.admins.changes != owner_changes() ||
           issuer->resumed != abi_info()->resumed;
}

void access_poll(void)
{
    if (!access_poll_is_due())
        return;
    struct access_issuer now = {.is_known = true, .resumed = abi_info()->resumed};
    owner_read(&now.keys);
    if (!issuer_continues(&now.keys)) {
        memset(web->links, 0, sizeof web->links);
        memset(web->keys, 0, sizeof web->keys);
        sockets_close_all(WEB_CLOSED_STRANGER, WEB_STRANGER_ADVICE);
    }
    STATE(access_issuer) = now;
}

void access_end_links(void)
{
    if (web != NULL)
        memset(web->links, 0, sizeof web->links);
}

/* --- Links and keys --------------------------------------------------------------------------- */

static void generate(char key[ACCESS_KEY_BYTES + 1])
{
    uint8_t bytes[ACCESS_KEY_BYTES / 2];
    abi_entropy(bytes, sizeof bytes);
    sodium_bin2hex(key, ACCESS_KEY_BYTES + 1, bytes, sizeof bytes);
}

static bool is_key(const char *key, struct http_text text)
{
    return text.bytes == ACCESS_KEY_BYTES && sodium_memcmp(key, text.at, ACCESS_KEY_BYTES) == 0;
}

void access_new_link(const char *scope, char link[ACCESS_KEY_BYTES + 1])
{
    access_poll();
    struct web_link *place = web->links;
    for (struct web_link *other = web->links; other < web->links + WEB_LINKS_MAX; other++)
        place = other->until_ns < place->until_ns ? other : place;
    generate(link);
    memcpy(place->key, link, ACCESS_KEY_BYTES);
    place->until_ns = abi_clock() + WEB_LINK_S * NS_PER_S;
    (void)snprintf(STATE(access_scopes).of_link[place - web->links], SCOPE_BYTES, "%s", scope);
}

const char *access_take_link(struct http_text link, char key[ACCESS_KEY_BYTES + 1])
{
    access_poll();
    uint64_t now_ns = abi_clock();
    struct web_link *found = NULL;
    for (struct web_link *other = web->links; other < web->links + WEB_LINKS_MAX; other++) {
        if (other->until_ns > now_ns && is_key(other->key, link))
            found = other;
    }
    if (found == NULL)
        return NULL;
    *found = (struct web_link){.until_ns = 0};
    struct web_key *place = web->keys;
    for (struct web_key *other = web->keys; other < web->keys + WEB_KNOWN_MAX; other++)
        place = other->used_ns < place->used_ns ? other : place;
    generate(key);
    memcpy(place->key, key, ACCESS_KEY_BYTES);
    place->used_ns = now_ns;
    char *scope = STATE(access_scopes).of_key[place - web->keys];
    memcpy(scope, STATE(access_scopes).of_link[found - web->links], SCOPE_BYTES);
    return scope;
}

bool access_is_known(struct http_text key, const char *scope)
{
    access_poll();
    for (struct web_key *known = web->keys; known < web->keys + WEB_KNOWN_MAX; known++) {
        if (known->used_ns != 0 && is_key(known->key, key) &&
            strcmp(STATE(access_scopes).of_key[known - web->keys], scope) == 0) {
            known->used_ns = abi_clock();
            return true;
        }
    }
    return false;
}

/* --- Other sites ------------------------------------------------------------------------------ */

/* HOST or HOST:PORT, where HOST is always the machine on which it is asked for. */
static bool is_own_host(struct http_text host)
{
    static const char *const names[] = {"127.0.0.1", "localhost", "[::1]"};
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        size_t bytes = strlen(names[i]);
        if (host.bytes >= bytes && memcmp(host.at, names[i], bytes) == 0 &&
            (host.bytes == bytes || host.at[bytes] == ':'))
            return true;
    }
    return false;
}

bool access_is_local(const struct http_request *request)
{
    static const char scheme[] = "http://";
    const size_t scheme_bytes = sizeof scheme - 1;
    const struct http_text host = request->host, origin = request->origin;
    if (!is_own_host(host))
        return false;
    return origin.bytes == 0 || (origin.bytes == scheme_bytes + host.bytes &&
                                 memcmp(origin.at, scheme, scheme_bytes) == 0 &&
                                 memcmp(origin.at + scheme_bytes, host.at, host.bytes) == 0);
}
