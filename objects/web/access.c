#include "objects/web/access.h"

#include <stdio.h>
#include <string.h>

#include <sodium.h>

#include "objects/core/abi_calls.h"
#include "objects/core/limits.h"
#include "objects/core/state.h"
#include "objects/web/state.h"

#define NS_PER_S 1000000000ull
#define SCOPE_BYTES (SCREEN_USER_BYTES_MAX + 1)

/* Of the entries of `web` with the same index. Zeros are ACCESS_DESKTOP. */
struct access_scopes {
    char of_link[WEB_LINKS_MAX][SCOPE_BYTES];
    char of_cookie[WEB_COOKIES_MAX][SCOPE_BYTES];
};

STATE_VARIABLE(struct access_scopes, access_scopes);

static void draw(char *text, size_t letters)
{
    uint8_t bytes[ACCESS_KEY_BYTES / 2];
    char hex[2 * sizeof bytes + 1];
    abi_entropy(bytes, sizeof bytes);
    sodium_bin2hex(hex, sizeof hex, bytes, letters / 2);
    memcpy(text, hex, letters);
}

static bool is_key(const char *key, struct http_text text)
{
    return text.bytes == ACCESS_KEY_BYTES && sodium_memcmp(key, text.at, ACCESS_KEY_BYTES) == 0;
}

static void name_cookie(const char *scope, char name[ACCESS_COOKIE_BYTES])
{
    if (web->cookie_name[0] == 0) {
        char letters[6];
        draw(letters, sizeof letters);
        (void)snprintf(web->cookie_name, sizeof web->cookie_name, "eidolon-%.6s", letters);
    }
    (void)snprintf(name, ACCESS_COOKIE_BYTES, "%s%s%s", web->cookie_name, *scope != 0 ? "-" : "",
                   scope);
}

void access_new_link(const char *scope, char key[ACCESS_KEY_BYTES + 1])
{
    struct web_link *place = web->links;
    for (struct web_link *link = web->links; link < web->links + WEB_LINKS_MAX; link++)
        place = link->until_ns < place->until_ns ? link : place;
    draw(place->key, ACCESS_KEY_BYTES);
    place->until_ns = abi_clock() + WEB_LINK_S * NS_PER_S;
    (void)snprintf(STATE(access_scopes).of_link[place - web->links], SCOPE_BYTES, "%s", scope);
    memcpy(key, place->key, ACCESS_KEY_BYTES);
    key[ACCESS_KEY_BYTES] = 0;
}

bool access_take_link(struct http_text key, char cookie[ACCESS_COOKIE_BYTES])
{
    uint64_t now_ns = abi_clock();
    struct web_link *found = NULL;
    for (struct web_link *link = web->links; link < web->links + WEB_LINKS_MAX; link++) {
        if (link->until_ns > now_ns && is_key(link->key, key))
            found = link;
    }
    if (found == NULL)
        return false;
    *found = (struct web_link){.until_ns = 0};
    struct web_cookie *place = web->cookies;
    for (struct web_cookie *other = web->cookies; other < web->cookies + WEB_COOKIES_MAX; other++)
        place = other->used_ns < place->used_ns ? other : place;
    draw(place->key, ACCESS_KEY_BYTES);
    place->used_ns = now_ns;
    const char *scope = STATE(access_scopes).of_link[found - web->links];
    memcpy(STATE(access_scopes).of_cookie[place - web->cookies], scope, SCOPE_BYTES);
    name_cookie(scope, cookie);
    (void)snprintf(cookie + strlen(cookie), ACCESS_COOKIE_BYTES - strlen(cookie), "=%.*s",
                   (int)ACCESS_KEY_BYTES, place->key);
    return true;
}

bool access_is_known(const struct http_request *request, const char *scope)
{
    char name[ACCESS_COOKIE_BYTES];
    name_cookie(scope, name);
    struct http_text key = http_cookie(request->cookies, name);
    for (struct web_cookie *cookie = web->cookies; cookie < web->cookies + WEB_COOKIES_MAX;
         cookie++) {
        if (cookie->used_ns != 0 && is_key(cookie->key, key) &&
            strcmp(STATE(access_scopes).of_cookie[cookie - web->cookies], scope) == 0) {
            cookie->used_ns = abi_clock();
            return true;
        }
    }
    return false;
}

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
