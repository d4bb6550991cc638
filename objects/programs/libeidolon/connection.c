#include "objects/programs/libeidolon/connection.h"

#include <errno.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "objects/programs/libeidolon/encode.h"
#include "objects/programs/libeidolon/limits.h"
#include "objects/programs/libeidolon/list.h"
#include "objects/programs/libeidolon/sockets.h"

/* No events means no entry, since epoll would still report a hangup. */
static bool watch(struct connection *connection, uint32_t events)
{
    if (events == connection->events)
        return true;
    const int operation = events == 0               ? EPOLL_CTL_DEL
                          : connection->events == 0 ? EPOLL_CTL_ADD
                                                    : EPOLL_CTL_MOD;
    struct epoll_event event = {.events = events, .data.ptr = connection};
    if (epoll_ctl(connection->epoll_fd, operation, connection->fd, &event) != 0)
        return false;
    connection->events = events;
    return true;
}

/* Returns false: the connection ends, whether or not its caller has room for the reason. */
static bool send_last_error(int fd, int code, const char *reason)
{
    struct eidolon_error error;
    struct buffer out = {0};
    eidolon_fail(&error, code, "%s", reason);
    if (encode_error(&out, json_null(), &error) && BUFFER_ADD_LITERAL(&out, "\n"))
        (void)send(fd, out.data, out.end, MSG_NOSIGNAL);
    buffer_free(&out);
    return false;
}

void connection_refuse(int fd, const char *reason)
{
    send_last_error(fd, EIDOLON_LIMIT, reason);
    close(fd);
}

void connection_open(struct connection **list, int fd, int epoll_fd, bool by_path)
{
    struct user *user = user_get(socket_peer(fd));
    if (user != NULL &&
        user->connections >= (user->is_owner ? OWNER_CONNECTIONS_MAX : USER_CONNECTIONS_MAX)) {
        connection_refuse(fd, "this user has too many connections to the server; close some");
        return;
    }
    struct connection *made = user == NULL ? NULL : malloc(sizeof *made);
    if (made != NULL)
        *made = (struct connection){
            .fd = fd, .epoll_fd = epoll_fd, .caller = {.user = user, .by_path = by_path}};
    if (made == NULL || !watch(made, EPOLLIN)) {
        free(made);
        user_put(user);
        connection_refuse(fd, "the server is out of memory");
        return;
    }
    user->connections++;
    LIST_PUSH(list, made);
}

static void charge(struct connection *connection)
{
    const size_t bytes = connection->in.capacity + connection->out.capacity;
    connection->caller.user->buffered_bytes += bytes - connection->charged_bytes;
    connection->charged_bytes = bytes;
}

void connection_close(struct connection *connection)
{
    watch(connection, 0); /* a child process may hold the socket too */
    close(connection->fd);
    buffer_free(&connection->in);
    buffer_free(&connection->out);
    charge(connection);
    connection->caller.user->connections--;
    user_put(connection->caller.user);
    LIST_UNLINK(connection);
    free(connection);
}

static bool flush(struct connection *connection)
{
    struct buffer *out = &connection->out;
    if (buffer_bytes(out) == 0)
        return true;
    const ssize_t sent =
        send(connection->fd, out->data + out->start, buffer_bytes(out), MSG_NOSIGNAL);
    if (sent > 0)
        buffer_consume(out, (size_t)sent);
    return sent >= 0 || errno == EAGAIN;
}

static bool receive(struct connection *connection)
{
    const ssize_t got = buffer_receive(&connection->in, connection->fd, 0);
    if (got <= 0 && connection->is_shut_down)
        return false; /* the sender of an incomplete request gets EPIPE, and repeats it */
    if (got == 0 && buffer_bytes(&connection->in) > 0)
        return send_last_error(connection->fd, EIDOLON_INVALID_JSON,
                               "a request ends with a newline");
    return got > 0 || (got < 0 && errno == EAGAIN);
}

static bool check_size(const struct connection *connection, size_t bytes)
{
    const struct caller *caller = &connection->caller;
    const char *reason = NULL;
    if (bytes <= UNOPENED_BYTES_MAX)
        return true;
    if (bytes > MESSAGE_BYTES_MAX)
        reason = "the request exceeds 4 MiB";
    else if (!caller->by_path && caller->token[0] == '\0')
        reason = "a request before rpc.open exceeds 512 bytes";
    else if (!caller->user->is_owner && caller->user->buffered_bytes > USER_BUFFERED_BYTES_MAX)
        reason = "this user's buffered requests and replies exceed 8 MiB";
    return reason == NULL || send_last_error(connection->fd, EIDOLON_LIMIT, reason);
}

static bool advance(struct connection *connection)
{
    struct buffer *in = &connection->in;
    for (bool may_read = true; flush(connection); may_read = false) {
        charge(connection);
        if (buffer_bytes(&connection->out) > 0)
            return watch(connection, EPOLLOUT);
        size_t bytes = 0;
        const bool is_complete = buffer_bytes(in) > 0 && buffer_line(in, &bytes);
        if (!check_size(connection, bytes))
            return false;
        if (!is_complete && !may_read)
            return watch(connection, EPOLLIN);
        if (!is_complete) {
            if (!receive(connection))
                return false;
            continue;
        }
        connection->is_busy = true;
        const enum dispatched outcome =
            dispatch_line(&connection->caller, in->data + in->start, bytes, &connection->out);
        connection->is_busy = false;
        connection->is_deferred = outcome == DISPATCH_LATER;
        if (outcome == DISPATCH_LATER || outcome == DISPATCH_FAILED)
            return connection->is_deferred && watch(connection, 0);
        buffer_consume(in, bytes + 1);
        if (outcome == DISPATCHED_HANDOVER) {
            connection->is_successor = true;
            return watch(connection, EPOLLOUT);
        }
    }
    return false;
}

bool connection_serve(struct connection *connection)
{
    if (connection->is_busy) {
        watch(connection, 0);
    } else if (!advance(connection)) {
        connection_close(connection);
        return false;
    }
    return true;
}
