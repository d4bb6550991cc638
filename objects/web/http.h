/* Parser for the HTTP/1.1 request headers (RFC 9112) that port_web.c needs. No state, no
 * allocation: results point into the input. */
#ifndef OBJECTS_WEB_HTTP_H
#define OBJECTS_WEB_HTTP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct http_text {
    const char *at;
    size_t bytes;
};

enum http_method { HTTP_GET, HTTP_HEAD, HTTP_OTHER };

/* Absent fields are empty. */
struct http_request {
    enum http_method method;
    struct http_text path, query; /* before and after `?` */
    struct http_text host, origin, known_tag;
    struct http_text socket_key; /* Sec-WebSocket-Key; empty unless the upgrade is valid */
    bool has_body;
    bool closes; /* Connection: close */
};

enum http_result { HTTP_READ, HTTP_INCOMPLETE, HTTP_MALFORMED };

/* Parse the request line and headers at the start of `text`; `*head_bytes` is their length. */
enum http_result http_read(const char *text, size_t bytes, struct http_request *request,
                           size_t *head_bytes);

bool http_text_is(struct http_text text, const char *word);

/* Return the value of a query parameter; empty if absent. Values are not unescaped, as ours need no
 * escapes. */
struct http_text http_parameter(struct http_text query, const char *name);

#endif
