#include "objects/web/access.h"

#include <stdio.h>
#include <string.h>

#include <sodium.h>

#include "objects/core/abi_calls.h"
#include "objects/core/limits.h"
#include "objects/web/state.h"

#define NS_PER_S 1000000000ull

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

void access_new_link(char key[ACCESS_KEY_BYTES + 1])
{
    struct web_link *place = web->links;
    for (struct web_link *link = web->links; link < web->links + WEB_LINKS_MAX; link++)
        place = link->until_ns < place->until_ns ? link : place;
    draw(place->key, ACCESS_KEY_BYTES);
    place->until_ns = abi_clock() + WEB_LINK_S * NS_PER_S;
    memcpy(key, place->key, ACCESS_KEY_BYTES);
    key[ACCESS_KEY_BYTES] = 0;
}

bool access_take_link(struct http_text key, char cookie[ACCESS_KEY_BYTES + 1])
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
    memcpy(cookie, place->key, ACCESS_KEY_BYTES);
    cookie[ACCESS_KEY_BYTES] = 0;
    return true;
}

const char *access_cookie_name(void)
{
    char *name = web->cookie_name;
    if (name[0] == 0) {
        char letters[6];
        draw(letters, sizeof letters);
        (void)snprintf(name, sizeof web->cookie_name, "eidolon-%.6s", letters);
    }
    return name;
}

bool access_is_known(const struct http_request *request)
{
    struct http_text key = http_cookie(request->cookies, access_cookie_name());
    for (struct web_cookie *cookie = web->cookies; cookie < web->cookies + WEB_COOKIES_MAX;
         cookie++) {
        if (cookie->used_ns != 0 && is_key(cookie->key, key)) {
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
