#include "objects/programs/libeidolon/client.h"

#include <errno.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "objects/programs/libeidolon/decode.h"
#include "objects/programs/libeidolon/encode.h"
#include "objects/programs/libeidolon/error.h"
#include "objects/programs/libeidolon/limits.h"
#include "objects/programs/libeidolon/sockets.h"
#include "objects/programs/libeidolon/token.h"

_Thread_local bool (*client_wait)(int fd, short events, int64_t deadline);
_Thread_local unsigned long client_calls;

static void disconnect(struct eidolon_proxy *proxy)
{
    if (proxy->fd >= 0)
        close(proxy->fd);
    proxy->fd = -1;
    buffer_free(&proxy->in);
    buffer_free(&proxy->out);
}

/* Then a call takes two system calls. */
static bool may_block(int64_t deadline)
{
    return deadline == NO_DEADLINE && client_wait == NULL;
}

static bool wait_for(struct eidolon_proxy *proxy, short events, int64_t deadline,
                     struct eidolon_error *error)
{
    if ((client_wait != NULL ? client_wait : socket_wait)(proxy->fd, events, deadline))
        return true;
    eidolon_fail(error, EIDOLON_LOST, "no reply within %d ms; the method may still run",
                 proxy->timeout_ms);
    strcpy(error->type, "TimeoutError");
    return false;
}

/* The request was not delivered. A server that refuses a connection has left its reason. */
static void explain_broken_pipe(struct eidolon_proxy *proxy, struct eidolon_error *error)
{
    size_t bytes;
    bool is_reply;
    error->code = 0;
    if (buffer_receive(&proxy->in, proxy->fd, MSG_DONTWAIT) > 0 && buffer_line(&proxy->in, &bytes))
        json_decref(decode_reply(proxy->in.data, bytes, proxy->last_id, &is_reply, error));
    if (error->code != EIDOLON_LIMIT && error->code != EIDOLON_DENIED)
        eidolon_fail(error, EIDOLON_REPLACED, "the server closed the connection");
}

static bool send_request(struct eidolon_proxy *proxy, int64_t deadline, struct eidolon_error *error)
{
    struct buffer *out = &proxy->out;
    const int flags = MSG_NOSIGNAL | (may_block(deadline) ? 0 : MSG_DONTWAIT);
    while (buffer_bytes(out) > 0) {
        const ssize_t sent = send(proxy->fd, out->data + out->start, buffer_bytes(out), flags);
        if (sent >= 0) {
            buffer_consume(out, (size_t)sent);
        } else if (errno == EPIPE || errno == ECONNRESET) {
            explain_broken_pipe(proxy, error);
            return false;
        } else if (errno != EAGAIN && errno != EINTR) {
            return FAIL_ERRNO(error, "send", "the request");
        } else if (!wait_for(proxy, POLLOUT, deadline, error)) {
            return false;
        }
    }
    return true;
}

static bool receive_line(struct eidolon_proxy *proxy, int64_t deadline, size_t *bytes,
                         struct eidolon_error *error)
{
    while (!buffer_line(&proxy->in, bytes) && *bytes <= proxy->reply_bytes_max) {
        if (!may_block(deadline) && !wait_for(proxy, POLLIN, deadline, error))
            return false;
        const ssize_t got =
            buffer_receive(&proxy->in, proxy->fd, may_block(deadline) ? 0 : MSG_DONTWAIT);
        if (got == 0 || (got < 0 && errno != EINTR && errno != EAGAIN))
            return FAIL(error, EIDOLON_LOST, "no reply: %s; the method may have run",
                        got == 0 ? "the server closed the connection" : strerror(errno));
    }
    if (proxy->is_callback &&
        !decode_check_bounds(proxy->in.data + proxy->in.start, *bytes, USER_VALUES_MAX, error))
        return FAIL(error, EIDOLON_INVALID_RESULT, "cannot read the reply: %s", error->message);
    return *bytes <= proxy->reply_bytes_max ||
           FAIL(error, EIDOLON_INVALID_RESULT, "the reply exceeds %zu MiB",
                proxy->reply_bytes_max >> 20);
}

json_t *client_exchange(struct eidolon_proxy *proxy, const char *method, json_t *params,
                        int64_t deadline, struct eidolon_error *error)
{
    client_calls++;
    if (!encode_request(&proxy->out, ++proxy->last_id, method, params)) {
        buffer_free(&proxy->out);
        return eidolon_fail(error, EIDOLON_LIMIT,
                            "the request exceeds %zu MiB or %u levels of nesting",
                            MESSAGE_BYTES_MAX >> 20, NESTING_MAX);
    }
    json_t *result = NULL;
    bool is_reply = false;
    size_t bytes;
    if (send_request(proxy, deadline, error) && receive_line(proxy, deadline, &bytes, error)) {
        result =
            decode_reply(proxy->in.data + proxy->in.start, bytes, proxy->last_id, &is_reply, error);
        buffer_consume(&proxy->in, bytes + 1);
    }
    if (!is_reply || (result == NULL && error->code == EIDOLON_REPLACED))
        disconnect(proxy);
    return result;
}

static bool connect_path(struct eidolon_proxy *proxy, const char *path, int64_t deadline,
                         struct eidolon_error *error)
{
    proxy->fd = socket_connect(path, may_block(deadline));
    /* The name may have passed to a new server between the lookup and the connection. */
    if (proxy->fd < 0 && errno == ECONNREFUSED)
        proxy->fd = socket_connect(path, may_block(deadline));
    if (proxy->fd < 0 && errno == ECONNREFUSED)
        return FAIL(error, EIDOLON_GONE, "%s is not an object, or its server has ended", path);
    return proxy->fd >= 0 || FAIL_ERRNO(error, "connect to", path);
}

static bool connect_token(struct eidolon_proxy *proxy, int64_t deadline,
                          struct eidolon_error *error)
{
    uid_t uid;
    char *path;
    const int bytes = (int)token_server_bytes(proxy->object, &uid);
    if (asprintf(&path, "%s/%.*s", token_directory(), bytes, proxy->object) < 0)
        return FAIL_MEMORY(error);
    const bool is_connected = connect_path(proxy, path, deadline, error);
    free(path);
    if (!is_connected && error->code != EIDOLON_GONE)
        return false;
    if (!is_connected || socket_peer(proxy->fd) != uid)
        return FAIL(error, EIDOLON_GONE, "the server of this reference has ended");
    json_t *params = json_pack("[s]", proxy->object);
    json_t *result = client_exchange(proxy, "rpc.open", params, deadline, error);
    const bool is_open = result != NULL;
    json_decref(params);
    json_decref(result);
    return is_open;
}

static bool reconnect(struct eidolon_proxy *proxy, int64_t deadline, struct eidolon_error *error)
{
    if (!token_is_valid(proxy->object))
        return connect_path(proxy, proxy->object, deadline, error);
    for (unsigned attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
        if (connect_token(proxy, deadline, error))
            return true;
        disconnect(proxy);
        if (error->code != EIDOLON_REPLACED)
            break;
    }
    return false;
}

static bool is_token_of_other_user(const char *object)
{
    uid_t uid = 0;
    return token_is_valid(object) && token_server_bytes(object, &uid) != 0 && uid != 0 &&
           uid != geteuid();
}

struct eidolon_proxy *eidolon_connect(const char *object, int timeout_ms,
                                      struct eidolon_error *error)
{
    if (object == NULL) {
        eidolon_fail(error, EIDOLON_INVALID_PARAMS, "expected the path or the token of an object");
        return NULL;
    }
    struct eidolon_proxy *proxy = calloc(1, sizeof *proxy + strlen(object) + 1);
    if (proxy == NULL) {
        (void)FAIL_MEMORY(error);
        return NULL;
    }
    proxy->fd = -1;
    proxy->is_callback = client_wait != NULL && is_token_of_other_user(object);
    if (proxy->is_callback && deadline_after(timeout_ms) == NO_DEADLINE)
        timeout_ms = CALLBACK_TIMEOUT_MS;
    proxy->timeout_ms = timeout_ms;
    proxy->reply_bytes_max = MESSAGE_BYTES_MAX;
    strcpy(proxy->object, object);
    if (reconnect(proxy, deadline_after(timeout_ms), error))
        return proxy;
    free(proxy);
    return NULL;
}

struct eidolon_proxy *eidolon_open(const json_t *reference, int timeout_ms,
                                   struct eidolon_error *error)
{
    const char *token = decode_name(json_object_get(reference, "$ref"));
    if (json_object_size(reference) == 1 && token_is_valid(token))
        return eidolon_connect(token, timeout_ms, error);
    eidolon_fail(error, EIDOLON_INVALID_PARAMS, "expected a reference, {\"$ref\": TOKEN}");
    return NULL;
}

static json_t *call_current_server(struct eidolon_proxy *proxy, const char *method, json_t *params,
                                   struct eidolon_error *error)
{
    const int64_t deadline = deadline_after(proxy->timeout_ms);
    for (unsigned attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
        if (proxy->fd < 0 && !reconnect(proxy, deadline, error))
            break;
        json_t *result = client_exchange(proxy, method, params, deadline, error);
        if (result != NULL || error->code != EIDOLON_REPLACED)
            return result;
    }
    return NULL;
}

static void free_proxy(struct eidolon_proxy *proxy)
{
    disconnect(proxy);
    free(proxy);
}

json_t *eidolon_call(struct eidolon_proxy *proxy, const char *method, json_t *params,
                     struct eidolon_error *error)
{
    json_t *result = NULL;
    if (params != NULL && !json_is_array(params) && !json_is_object(params)) {
        eidolon_fail(error, EIDOLON_INVALID_PARAMS, "params must be an array or an object");
    } else if (proxy->is_busy) { /* on its connection, this call would wait for the outer one */
        struct eidolon_proxy *second = eidolon_connect(proxy->object, proxy->timeout_ms, error);
        if (second != NULL) {
            result = call_current_server(second, method, params, error);
            free_proxy(second);
        }
    } else {
        proxy->is_busy = true;
        result = call_current_server(proxy, method, params, error);
        proxy->is_busy = false;
        if (proxy->is_closed)
            free_proxy(proxy);
    }
    json_decref(params);
    return result;
}

void eidolon_close(struct eidolon_proxy *proxy)
{
    if (proxy != NULL && proxy->is_busy)
        proxy->is_closed = true;
    else if (proxy != NULL)
        free_proxy(proxy);
}
