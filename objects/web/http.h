/* Parser for the heads of HTTP/1 requests (RFC 9112), for port_web.c and for Python's entrance. No
 * state, no allocation: results point into the input. */
#ifndef OBJECTS_WEB_HTTP_H
#define OBJECTS_WEB_HTTP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct http_text {
    const char *at;
    size_t bytes;
};

enum http_method { HTTP_GET, HTTP_HEAD, HTTP_POST, HTTP_OTHER };

/* Absent fields are empty. */
struct http_request {
    enum http_method method;
    struct http_text path, query; /* before and after `?` */
    struct http_text host, origin, known_tag;
    struct http_text socket_key; /* Sec-WebSocket-Key; empty unless the upgrade is valid */
    struct http_text bearer;     /* the token of Authorization */
    struct http_text idempotency_key;
    uint64_t body_bytes; /* Content-Length */
    bool is_chunked;
    bool has_body;
    bool expects; /* Expect: 100-continue */
    bool closes;  /* Connection: close, or HTTP/1.0 */
};

enum http_result { HTTP_READ, HTTP_INCOMPLETE, HTTP_MALFORMED };

/* Parse the request line and headers at the start of `text`; `*head_bytes` is their length.
 * MALFORMED also if a proxy could disagree about where the body ends. */
enum http_result http_read(const char *text, size_t bytes, struct http_request *request,
                           size_t *head_bytes);

bool http_text_is(struct http_text text, const char *word);

/* Return the value of a query parameter; empty if absent. Values are not unescaped, as ours need no
 * escapes. */
struct http_text http_parameter(struct http_text query, const char *name);

#endif
