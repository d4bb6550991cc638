#include "objects/web/http.h"

#include <string.h>

#include <picohttpparser.h>

#include "objects/core/limits.h"

#define LENGTH_DIGITS_MAX 18 /* they fit 63 bits */

static bool same_letters(const char *text, const char *word, size_t bytes)
{
    for (size_t i = 0; i < bytes; i++) {
        char letter = text[i];
        if (letter >= 'A' && letter <= 'Z')
            letter = (char)(letter + ('a' - 'A'));
        if (letter != word[i])
            return false;
    }
    return true;
}

/* `word` must be in lower case. */
static bool is_name(struct http_text text, const char *word)
{
    return text.bytes == strlen(word) && same_letters(text.at, word, text.bytes);
}

bool http_text_is(struct http_text text, const char *word)
{
    return text.bytes == strlen(word) && memcmp(text.at, word, text.bytes) == 0;
}

/* Is `word` one of the list with commas? */
static bool list_has(struct http_text list, const char *word)
{
    const char *at = list.at, *end = at + list.bytes;
    while (at < end) {
        const char *comma = memchr(at, ',', (size_t)(end - at));
        const char *next = comma == NULL ? end : comma;
        while (at < next && *at == ' ')
            at++;
        struct http_text item = {at, (size_t)(next - at)};
        while (item.bytes > 0 && item.at[item.bytes - 1] == ' ')
            item.bytes--;
        if (is_name(item, word))
            return true;
        at = next + 1;
    }
    return false;
}

struct http_text http_parameter(struct http_text query, const char *name)
{
    size_t name_bytes = strlen(name);
    const char *at = query.at, *end = at + query.bytes;
    while (at < end) {
        const char *next = memchr(at, '&', (size_t)(end - at));
        next = next == NULL ? end : next;
        if ((size_t)(next - at) > name_bytes && at[name_bytes] == '=' &&
            memcmp(at, name, name_bytes) == 0)
            return (struct http_text){at + name_bytes + 1, (size_t)(next - at) - name_bytes - 1};
        at = next + 1;
    }
    return (struct http_text){"", 0};
}

/* What decides over a WebSocket (RFC 6455, 4.2.1), besides its key. */
struct upgrade {
    bool asked, connection, version;
    struct http_text key;
};

/* Fields that are read when all have been seen. */
struct later {
    struct http_text authorization, length, encoding;
};

/* A field that comes twice, where it decides who may enter, is nobody's. */
static bool take_once(struct http_text *field, struct http_text value)
{
    if (field->bytes > 0)
        return false;
    *field = value;
    return true;
}

static bool take_field(struct http_request *request, struct upgrade *upgrade, struct later *later,
                       struct http_text name, struct http_text value)
{
    while (value.bytes > 0 && strchr(" \t", value.at[value.bytes - 1]) != NULL)
        value.bytes--;
    if (is_name(name, "authorization"))
        return take_once(&later->authorization, value);
    if (is_name(name, "content-length"))
        return value.bytes > 0 && take_once(&later->length, value);
    if (is_name(name, "transfer-encoding"))
        return is_name(value, "chunked") && take_once(&later->encoding, value);
    if (is_name(name, "idempotency-key"))
        return value.bytes > 0 && take_once(&request->idempotency_key, value);
    if (is_name(name, "host"))
        return take_once(&request->host, value);
    if (is_name(name, "origin"))
        return take_once(&request->origin, value);
    if (is_name(name, "sec-websocket-key"))
        return take_once(&upgrade->key, value);
    if (is_name(name, "sec-websocket-version"))
        upgrade->version = http_text_is(value, "13");
    else if (is_name(name, "upgrade"))
        upgrade->asked = list_has(value, "websocket");
    else if (is_name(name, "connection")) {
        upgrade->connection = list_has(value, "upgrade");
        request->closes |= list_has(value, "close");
    } else if (is_name(name, "if-none-match"))
        request->known_tag = value;
    else if (is_name(name, "expect"))
        request->expects = is_name(value, "100-continue");
    return true;
}

static bool take_later(struct http_request *request, const struct later *later)
{
    static const char scheme[] = "bearer ";
    const struct http_text given = later->authorization;
    if (given.bytes >= sizeof scheme && same_letters(given.at, scheme, strlen(scheme)))
        request->bearer =
            (struct http_text){given.at + strlen(scheme), given.bytes - strlen(scheme)};
    request->is_chunked = later->encoding.bytes > 0;
    if (later->length.bytes > (request->is_chunked ? 0 : LENGTH_DIGITS_MAX))
        return false;
    for (size_t i = 0; i < later->length.bytes; i++) {
        const char digit = later->length.at[i];
        if (digit < '0' || digit > '9')
            return false;
        request->body_bytes = 10 * request->body_bytes + (uint64_t)(digit - '0');
    }
    request->has_body = request->is_chunked || request->body_bytes > 0;
    return true;
}

static enum http_method method_of(struct http_text method)
{
    if (http_text_is(method, "GET"))
        return HTTP_GET;
    if (http_text_is(method, "POST"))
        return HTTP_POST;
    return http_text_is(method, "HEAD") ? HTTP_HEAD : HTTP_OTHER;
}

static void take_target(struct http_request *request, struct http_text target)
{
    const char *mark = target.bytes == 0 ? NULL : memchr(target.at, '?', target.bytes);
    request->path = target;
    if (mark != NULL) {
        request->path.bytes = (size_t)(mark - target.at);
        request->query = (struct http_text){mark + 1, target.bytes - request->path.bytes - 1};
    }
}

enum http_result http_read(const char *text, size_t bytes, struct http_request *request,
                           size_t *head_bytes)
{
    static const struct http_text nothing = {"", 0};
    struct phr_header fields[WEB_FIELDS_MAX];
    size_t count = WEB_FIELDS_MAX;
    struct http_text method = nothing, target = nothing;
    struct upgrade upgrade = {.key = nothing};
    struct later later = {nothing, nothing, nothing};
    int minor;
    int length = phr_parse_request(text, bytes, &method.at, &method.bytes, &target.at,
                                   &target.bytes, &minor, fields, &count, 0);
    if (length == -2)
        return HTTP_INCOMPLETE;
    if (length < 0 || minor < 0 || minor > 1)
        return HTTP_MALFORMED;
    *request = (struct http_request){.method = method_of(method),
                                     .query = nothing,
                                     .host = nothing,
                                     .origin = nothing,
                                     .known_tag = nothing,
                                     .socket_key = nothing,
                                     .bearer = nothing,
                                     .idempotency_key = nothing,
                                     .closes = minor == 0};
    take_target(request, target);
    for (size_t i = 0; i < count; i++) {
        struct http_text name = {fields[i].name, fields[i].name_len};
        if (name.at == NULL || memchr(name.at, ' ', name.bytes) != NULL ||
            !take_field(request, &upgrade, &later, name,
                        (struct http_text){fields[i].value, fields[i].value_len}))
            return HTTP_MALFORMED;
    }
    if (!take_later(request, &later) || (minor == 0 && request->is_chunked))
        return HTTP_MALFORMED;
    request->expects &= minor == 1;
    if (upgrade.asked && upgrade.connection && upgrade.version && request->method == HTTP_GET &&
        minor == 1)
        request->socket_key = upgrade.key;
    *head_bytes = (size_t)length;
    return HTTP_READ;
}
