#include "objects/web/port_web.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "objects/core/gates.h"
#include "objects/core/limits.h"
#include "objects/session/port.h"
#include "objects/web/access.h"
#include "objects/web/handlers.h"
#include "objects/web/http.h"
#include "objects/web/provided.h"
#include "objects/web/state.h"

#define ANSWER_BYTES_MAX 900u
#define PIECE_BYTES 4096u

/* A connection's state. */
struct client {
    struct socket *socket; /* it has become a WebSocket's */
    void *content;         /* of the asset that is being sent; NULL: none is */
    size_t at, left;
    bool closes; /* behind it */
};

struct web *web;

/* What every answer says: the page is nobody else's, and runs no script but its own. */
static const char rules[] =
    "Cache-Control: no-cache\r\n"
    "Content-Security-Policy: default-src 'self'; style-src 'self' 'unsafe-inline'; "
    "img-src 'self' data: blob:; frame-ancestors 'none'; base-uri 'none'; form-action 'none'\r\n"
    "Referrer-Policy: no-referrer\r\nX-Content-Type-Options: nosniff\r\n";

/* --- Answers ---------------------------------------------------------------------------------- */

__attribute__((format(printf, 2, 3))) static void answer(struct connection *connection,
                                                         const char *format, ...)
{
    char text[ANSWER_BYTES_MAX];
    va_list arguments;
    va_start(arguments, format);
    int bytes = vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    if (bytes < 0 || (size_t)bytes >= sizeof text ||
        !connection_write_whole(connection, text, (size_t)bytes))
        connection_close(connection);
}

static void refuse(struct connection *connection, const char *status, const char *sentence)
{
    answer(connection,
           "HTTP/1.1 %s\r\n%sConnection: close\r\nContent-Type: text/plain; charset=utf-8\r\n"
           "Content-Length: %u\r\n\r\n%s\n",
           status, rules, (unsigned)strlen(sentence) + 1, sentence);
    connection_close(connection);
}

/* Is the request for the screen of a user whom it names? */
static bool names_screen(const struct http_request *request, char user[SCREEN_USER_BYTES_MAX + 1])
{
    struct http_text name = http_parameter(request->query, "user");
    if (!http_text_is(request->path, handler_screen.path) ||
        !screen_user_is_valid(name.at, name.bytes))
        return false;
    (void)snprintf(user, SCREEN_USER_BYTES_MAX + 1, "%.*s", (int)name.bytes, name.at);
    return true;
}

static void give_key(struct connection *connection, const struct http_request *request)
{
    char key[ACCESS_KEY_BYTES + 1];
    char text[sizeof "{\"key\":\"\",\"user\":\"\"}" + ACCESS_KEY_BYTES + SCREEN_USER_BYTES_MAX];
    const char *scope = access_take_link(http_parameter(request->query, "link"), key);
    if (scope == NULL) {
        refuse(connection, "403 Forbidden", "This link is used or expired; " WEB_STRANGER_ADVICE);
        return;
    }
    int bytes = snprintf(text, sizeof text, "{\"key\":\"%s\",\"user\":\"%s\"}", key, scope);
    answer(connection,
           "HTTP/1.1 200 OK\r\n%sCache-Control: no-store\r\nContent-Type: application/json\r\n"
           "Content-Length: %d\r\n\r\n%s",
           rules, bytes, text);
}

static void serve_asset(struct connection *connection, const struct http_request *request)
{
    struct client *client = connection_state(connection);
    struct asset asset;
    if (!asset_open(request->path, &asset)) {
        refuse(connection, "404 Not Found", "There is no such page here.");
        return;
    }
    bool known = http_text_is(request->known_tag, asset.tag);
    answer(connection,
           "HTTP/1.1 %s\r\n%sETag: %s\r\nContent-Type: %s\r\nContent-Encoding: gzip\r\n"
           "Content-Length: %u\r\n\r\n",
           known ? "304 Not Modified" : "200 OK", rules, asset.tag, asset.type,
           (unsigned)asset.bytes);
    client->content = asset.content;
    client->at = 0;
    client->left = !known && request->method == HTTP_GET ? (size_t)asset.bytes : 0;
    client->closes = request->closes;
}

/* --- Requests --------------------------------------------------------------------------------- */

/* A browser without a valid key hears why, which an answer without a WebSocket could not say. */
static void begin_stranger(struct socket *socket, struct http_text query)
{
    (void)query;
    socket_close(socket, WEB_CLOSED_STRANGER, WEB_STRANGER_ADVICE);
}

static void forget_stranger(struct socket *socket)
{
    (void)socket;
}

KEPT(174)
static const struct socket_handler handler_stranger = {.begin = begin_stranger,
                                                       .gone = forget_stranger};

static bool is_admitted(const struct http_request *request)
{
    char user[SCREEN_USER_BYTES_MAX + 1];
    return access_is_known(http_parameter(request->query, "key"), ACCESS_DESKTOP) ||
           (names_screen(request, user) &&
            access_is_known(http_parameter(request->query, "screen_key"), user));
}

static void begin_socket(struct connection *connection, const struct http_request *request)
{
    static const struct socket_handler *const handlers[] = {&handler_terminal, &handler_browser,
                                                            &handler_screen};
    struct client *client = connection_state(connection);
    const struct socket_handler *handler = NULL;
    for (size_t i = 0; i < sizeof handlers / sizeof handlers[0]; i++)
        handler = http_text_is(request->path, handlers[i]->path) ? handlers[i] : handler;
    if (handler == NULL || request->origin.bytes == 0) {
        refuse(connection, "403 Forbidden", "No page of the desktop asks for this.");
        return;
    }
    if (connection_exceeds_bound(connection)) {
        refuse(connection, "503 Service Unavailable", PORT_IS_FULL);
        return;
    }
    connection_expect(connection, 0);
    client->socket =
        socket_begin(connection, is_admitted(request) ? handler : &handler_stranger, request);
}

static void serve(struct connection *connection, const struct http_request *request)
{
    if (!access_is_local(request)) {
        refuse(connection, "403 Forbidden",
               "The desktop is for its own page, at 127.0.0.1 or localhost: eidolon desktop DIR");
    } else if (request->method > HTTP_HEAD || request->has_body) {
        refuse(connection, "405 Method Not Allowed", "Only GET is known here.");
    } else if (request->socket_key.bytes > 0) {
        begin_socket(connection, request);
    } else if (request->method == HTTP_GET && http_text_is(request->path, "/key")) {
        give_key(connection, request);
    } else {
        serve_asset(connection, request);
    }
}

/* Take the next request, if it is whole. */
static bool take_request(struct connection *connection)
{
    char text[WEB_HEAD_BYTES_MAX];
    struct http_request request;
    size_t head_bytes, bytes = connection_peek(connection, 0, text, sizeof text);
    enum http_result result =
        bytes == 0 ? HTTP_INCOMPLETE : http_read(text, bytes, &request, &head_bytes);
    if (result == HTTP_MALFORMED || (result == HTTP_INCOMPLETE && bytes == sizeof text)) {
        refuse(connection, "400 Bad Request", "This is no request that a browser sends.");
        return false;
    }
    if (result == HTTP_INCOMPLETE)
        return false;
    connection_take(connection, head_bytes);
    serve(connection, &request);
    return true;
}

/* --- Connection callbacks --------------------------------------------------------------------- */

static void drop_content(struct client *client)
{
    if (client->content != NULL)
        asset_close(client->content);
    client->content = NULL;
}

/* As much as TCP takes. False: some is left. */
static bool send_content(struct connection *connection)
{
    struct client *client = connection_state(connection);
    uint8_t piece[PIECE_BYTES];
    while (client->left > 0) {
        size_t bytes = client->left < sizeof piece ? client->left : sizeof piece;
        if (asset_read(client->content, client->at, piece, bytes) < bytes)
            connection_close(connection); /* its length was promised */
        size_t sent = connection_write(connection, piece, bytes);
        client->at += sent;
        client->left -= sent;
        if (sent < bytes)
            return false;
    }
    drop_content(client);
    return true;
}

/* The next request waits for the end of the content. */
static void carry(struct connection *connection)
{
    struct client *client = connection_state(connection);
    bool more = true;
    while (more && client->socket == NULL && send_content(connection)) {
        if (client->closes)
            connection_close(connection);
        more = !client->closes && take_request(connection);
    }
    connection_send(connection);
}

static void begin(struct connection *connection, struct words words)
{
    (void)words;
    connection_expect(connection, WEB_IDLE_MS);
}

static void arrived(struct connection *connection)
{
    struct client *client = connection_state(connection);
    if (client->socket != NULL)
        socket_arrived(client->socket);
    else if (connection_peer_closed(connection))
        connection_close(connection);
    else
        carry(connection);
}

static void writable(struct connection *connection)
{
    struct client *client = connection_state(connection);
    if (client->socket != NULL)
        socket_writable(client->socket);
    else
        carry(connection);
}

static void say(struct connection *connection, const char *sentence)
{
    struct client *client = connection_state(connection);
    if (client->socket != NULL)
        socket_close(client->socket, WEB_CLOSED_REFUSED, sentence);
}

static void gone(struct connection *connection)
{
    struct client *client = connection_state(connection);
    drop_content(client);
    if (client->socket != NULL)
        socket_forget(client->socket);
}

/* A stranger's WebSocket is closed at once. */
static bool is_expendable(struct connection *connection)
{
    const struct client *client = connection_state(connection);
    return client->socket == NULL;
}

const struct port_service port_web = {.begin = begin,
                                      .arrived = arrived,
                                      .writable = writable,
                                      .expired = connection_close,
                                      .say = say,
                                      .gone = gone,
                                      .is_expendable = is_expendable};

bool port_web_open(void)
{
    web->listens = web->listens || port_try_open(WEB_PORT, &port_web);
    return web->listens;
}
