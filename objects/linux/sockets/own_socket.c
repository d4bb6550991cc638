#include "objects/linux/sockets/own_socket.h"

#include <asm-generic/errno.h>
#include <linux/poll.h>
#include <linux/stat.h>
#include <stdlib.h>
#include <string.h>

#include "objects/linux/files/file.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/process/shortage.h"
#include "objects/linux/sockets/ip.h"
#include "objects/linux/sockets/unix.h"
#include "objects/network/stream.h"
#include "objects/network/tunables.h"

enum { BACKLOG = 128 };

int64_t own_socket_listen_tcp(struct endpoint *local, uint32_t user, struct socket **listener)
{
    if (user != 0 && local->port != 0 && local->port < tunable_get(TUNABLE_UNPRIVILEGED_PORT_START))
        return -EACCES;
    if (!sockets_admit() || !ip_admits_connection(user != 0, true) ||
        !ip_admits_listener(user != 0 ? user : SHORTAGE_ROOT))
        return -ENOBUFS;
    struct stream *stream = stream_new();
    int family = local->version == ENDPOINT_IP6 ? AF_INET6 : AF_INET;
    struct socket *socket = stream == NULL ? NULL : ip_socket_of_stream(stream, family);
    if (socket == NULL)
        return -ENOBUFS;
    socket->user = user;
    (void)stream_set_option(stream, STREAM_ORDINARY, user != 0);
    (void)stream_set_option(stream, STREAM_REUSE_ADDRESS, 1);
    int64_t error = error_of(stream_bind(stream, local));
    if (error == 0)
        error = error_of(stream_listen(stream, BACKLOG));
    if (error != 0 || socket_add_file(socket, 0) == NULL) {
        stream_close(stream); /* the kind's `close` would run the network's callbacks */
        socket_end(socket);
        free(socket);
        return error != 0 ? error : -ENOBUFS;
    }
    stream_local(stream, local);
    ip_of(socket)->bound = *local;
    ip_of(socket)->is_bound = socket->listens = true;
    *listener = socket;
    return 0;
}

/* With its file. NULL: there is no memory. */
static struct socket *new_unix_socket(void)
{
    struct socket *socket = sockets_admit() ? unix_socket_new(SOCK_STREAM) : NULL;
    if (socket == NULL || socket_add_file(socket, 0) != NULL)
        return socket;
    socket_end(socket);
    free(socket);
    return NULL;
}

struct socket *own_socket_listen_unix(struct inode *inode, const char *path)
{
    struct socket *socket = new_unix_socket();
    if (socket == NULL)
        return NULL;
    struct end *end = end_of(socket);
    socket->user = inode->uid;
    socket->peer = (struct ucred){0, inode->uid, inode->gid};
    socket->listens = true;
    end->backlog = BACKLOG;
    end->name.family = AF_UNIX;
    end->name.bytes = (uint32_t)(UNIX_PATH_FIRST + strlen(path) + 1);
    memcpy(end->name.data + UNIX_PATH_FIRST, path, strlen(path) + 1);
    end->inode = inode;
    inode->bound = end;
    inode->open_count++;
    return socket;
}

int64_t own_socket_connect_unix(const struct inode *inode, uint32_t user, uint32_t group,
                                struct socket **connected)
{
    struct end *listener = S_ISSOCK(inode->mode) ? inode->bound : NULL;
    if (listener == NULL || !listener->socket.listens || listener->socket.type != SOCK_STREAM ||
        (listener->socket.shut & RCV_SHUTDOWN) != 0)
        return -ECONNREFUSED;
    if (listener->socket.peer.uid != user)
        return -EACCES;
    if (listener->waiting_count >= BACKLOG) /* not its own backlog, as we cannot wait */
        return -EAGAIN;
    struct socket *client = new_unix_socket();
    struct socket *server = client != NULL && sockets_admit() ? unix_socket_new(SOCK_STREAM) : NULL;
    if (server == NULL) {
        own_socket_close(client, false);
        return -ENOMEM;
    }
    client->user = server->user = user;
    client->peer = listener->socket.peer;
    server->peer = (struct ucred){0, user, group};
    unix_queue_connection(listener, client, server);
    *connected = client;
    return 0;
}

struct socket *own_socket_accept(struct socket *listener)
{
    struct socket *socket;
    if (!own_socket_is_readable(listener) || kind_of(listener)->accept(listener, &socket) != 0)
        return NULL;
    socket->user = listener->user;
    if (socket->kind == KIND_TCP) {
        (void)stream_set_option(ip_of(socket)->stream, STREAM_ORDINARY, socket->user != 0);
        (void)stream_set_option(ip_of(socket)->stream, STREAM_NO_DELAY, 1);
    }
    if (socket_add_file(socket, 0) != NULL)
        return socket;
    kind_of(socket)->close(socket);
    return NULL;
}

bool own_socket_is_readable(const struct socket *socket)
{
    return (kind_of(socket)->ready(socket) & (POLLIN | POLLERR | POLLHUP)) != 0;
}

int64_t own_socket_receive(struct socket *socket, void *buffer, size_t bytes)
{
    return kind_of(socket)->receive(socket, buffer, bytes, 0, NULL);
}

int64_t own_socket_peek(struct socket *socket, void *buffer, size_t bytes)
{
    return kind_of(socket)->receive(socket, buffer, bytes, MSG_PEEK, NULL);
}

int64_t own_socket_send(struct socket *socket, const void *data, size_t bytes)
{
    if (socket->kind != KIND_UNIX)
        return kind_of(socket)->send(socket, data, bytes, NULL);
    struct ancillary ancillary = {.has_sender = true, .sender = end_of(socket)->peer->socket.peer};
    return unix_send(socket, data, bytes, &ancillary);
}

void own_socket_close(struct socket *socket, bool resets)
{
    if (socket == NULL)
        return;
    if (resets && socket->kind == KIND_TCP)
        (void)stream_set_option(ip_of(socket)->stream, STREAM_RESET_AT_CLOSE, 1);
    file_release(socket->file);
}
