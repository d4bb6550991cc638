/* Unix domain sockets: creation and connection. */
#include <asm-generic/errno.h>
#include <linux/fcntl.h>
#include <linux/poll.h>
#include <stdlib.h>
#include <string.h>

#include "objects/linux/files/file.h"
#include "objects/linux/namespaces/pid_namespace.h"
#include "objects/linux/sockets/defaults.h"
#include "objects/linux/sockets/net_namespace.h"
#include "objects/linux/sockets/unix.h"

struct end *end_of(const struct socket *socket)
{
    return (struct end *)(uintptr_t)socket;
}

void end_release(struct end *end)
{
    if (end != NULL && --end->references == 0)
        free(end);
}

const void *room_of(const struct end *end)
{
    return end == NULL ? NULL : &end->queued;
}

void set_peer(struct end *end, struct end *peer)
{
    struct end *before = end->peer;
    if (peer != NULL)
        peer->references++;
    end->peer = peer;
    if (end->socket.file != NULL)
        file_await(end->socket.file, end->socket.file->awaited, room_of(peer));
    end_release(before);
}

static void unix_opened(struct socket *socket, struct file *file)
{
    file_await(file, file->awaited, room_of(end_of(socket)->peer));
}

static size_t unix_unread(const struct socket *socket)
{
    const struct end *end = end_of(socket);
    if (socket->type == SOCK_STREAM || end->first == NULL)
        return end->unread;
    return end->first->bytes;
}

size_t unix_in_flight(const struct socket *socket)
{
    const struct end *end = end_of(socket);
    return end->peer != NULL && end->peer->peer == end ? end->peer->queued : 0;
}

/* --- Connections ------------------------------------------------------------------------------ */

/* False: there is no memory, and nothing has changed. */
static bool set_credentials(struct socket *socket, struct ucred peer, const uint32_t *ids,
                            uint32_t count)
{
    struct peer_groups *groups = NULL;
    if (count > 0) {
        groups = malloc(sizeof *groups + count * sizeof *ids);
        if (groups == NULL)
            return false;
        groups->count = count;
        memcpy(groups->ids, ids, count * sizeof *ids);
    }
    free(socket->peer_groups);
    socket->peer_groups = groups;
    socket->peer = peer;
    return true;
}

static bool set_own_credentials(struct socket *socket)
{
    const struct group_ids groups = credentials_groups(credentials_current());
    return set_credentials(socket, ucred_current(), groups.ids, groups.count);
}

static bool copy_credentials(struct socket *socket, const struct socket *listener)
{
    const struct peer_groups *groups = listener->peer_groups;
    return groups == NULL ? set_credentials(socket, listener->peer, NULL, 0)
                          : set_credentials(socket, listener->peer, groups->ids, groups->count);
}

static void join(struct socket *one, struct socket *other)
{
    set_peer(end_of(one), end_of(other));
    set_peer(end_of(other), end_of(one));
}

bool unix_sockets_pair(struct socket *one, struct socket *other)
{
    join(one, other);
    return set_own_credentials(one) && set_own_credentials(other);
}

static int64_t unix_listen(struct socket *socket, int backlog)
{
    struct end *end = end_of(socket);
    if (socket->type == SOCK_DGRAM)
        return -EOPNOTSUPP;
    if (end->name.bytes == 0 || end->peer != NULL)
        return -EINVAL;
    if (!set_own_credentials(socket))
        return -ENOMEM;
    end->backlog = defaults_limit_backlog(backlog);
    task_event(end);
    task_event(room_of(end));
    return 0;
}

static int64_t connect_datagrams(struct end *end, const struct address *address)
{
    struct end *other = NULL;
    bool leaves = address->bytes >= sizeof address->family && address->family == AF_UNSPEC;
    int64_t error = leaves ? 0 : find_end(address, &end->socket, &other, NULL);
    if (error != 0)
        return error;
    if (other != NULL && other->peer != NULL && other->peer != end)
        return -EPERM;
    /* Data from the former peer is dropped, and that peer gets an error. */
    bool loses = end->peer != NULL && end->peer != other && end->first != NULL;
    if (loses && end->peer != end && end->peer->peer == end) {
        end->peer->failure = ECONNRESET;
        task_event(end->peer);
    }
    set_peer(end, other);
    if (loses)
        drop_packets(end);
    return 0;
}

void unix_queue_connection(struct end *listener, struct socket *client, struct socket *server)
{
    join(client, server);
    memcpy(server->values, listener->socket.values, sizeof server->values);
    struct end *accepted = end_of(server);
    accepted->name = listener->name;
    if (listener->waiting == NULL)
        listener->waiting = accepted;
    else
        listener->last_waiting->next = accepted;
    listener->last_waiting = accepted;
    listener->waiting_count++;
    task_event(listener);
}

static int64_t unix_connect(struct socket *socket, const struct address *address)
{
    struct end *end = end_of(socket), *listener;
    unix_autobind(socket);
    if (socket->type == SOCK_DGRAM)
        return connect_datagrams(end, address);
    struct address object_name = {.bytes = 0};
    int64_t error = find_end(address, socket, &listener, &object_name);
    if (error != 0)
        return error;
    if (!listener->socket.listens || (listener->socket.shut & RCV_SHUTDOWN) != 0)
        return -ECONNREFUSED;
    if (end->peer != NULL || socket->listens)
        return socket->listens ? -EINVAL : -EISCONN;
    if (listener->waiting_count > listener->backlog) {
        file_await(socket->file, socket->file->awaited, room_of(listener));
        return -EAGAIN;
    }
    struct socket *other = sockets_admit() ? unix_socket_new(socket->type) : NULL;
    if (other == NULL)
        return -ENOMEM;
    if (!set_own_credentials(other) || !copy_credentials(socket, &listener->socket)) {
        unix_kind.close(other);
        return -ENOMEM;
    }
    socket_set_netns(other, listener->socket.netns);
    unix_queue_connection(listener, socket, other);
    if (object_name.bytes != 0)
        end_of(other)->name = object_name;
    return 0;
}

static int64_t unix_accept(struct socket *socket, struct socket **accepted)
{
    struct end *listener = end_of(socket), *end = listener->waiting;
    if (!socket->listens)
        return socket->type == SOCK_DGRAM ? -EOPNOTSUPP : -EINVAL;
    if (end == NULL)
        return (socket->shut & RCV_SHUTDOWN) != 0 && (socket->file->flags & O_NONBLOCK) == 0
                   ? -EINVAL
                   : -EAGAIN;
    if (!sockets_admit())
        return -ENFILE;
    listener->waiting = end->next;
    listener->waiting_count--;
    end->next = NULL;
    end->socket.user = credentials_current()->uids[EFFECTIVE]; /* it was the client's so far */
    end->socket.is_confined = pid_namespace_confines_caller();
    *accepted = &end->socket;
    task_event(room_of(listener));
    return 0;
}

static int64_t unix_shutdown(struct socket *socket, int directions)
{
    struct end *end = end_of(socket);
    socket->shut |= (unsigned)directions;
    if (end->peer != NULL && socket->type != SOCK_DGRAM) {
        end->peer->socket.shut |= ((directions & RCV_SHUTDOWN) != 0 ? SEND_SHUTDOWN : 0u) |
                                  ((directions & SEND_SHUTDOWN) != 0 ? RCV_SHUTDOWN : 0u);
        task_event(end->peer);
    }
    task_event(end);
    task_event(room_of(end));
    if (end->peer != NULL && (directions & SEND_SHUTDOWN) != 0)
        task_event(room_of(end->peer));
    return 0;
}

static int64_t unix_set(struct socket *socket, int level, int option, int value)
{
    (void)value;
    if (level == SOL_SOCKET && option == SO_SNDBUF && end_of(socket)->peer != NULL)
        task_event(room_of(end_of(socket)->peer));
    return 0;
}

static unsigned unix_ready(const struct socket *socket)
{
    const struct end *end = end_of(socket);
    const struct end *to = end->peer;
    bool connected = to != NULL || socket->type == SOCK_DGRAM || socket->listens;
    bool writable = to == NULL ? !socket->listens : has_room(to, socket);
    return (end->first != NULL || end->waiting != NULL ? POLLIN | POLLRDNORM : 0) |
           (socket->urgent != NULL ? POLLPRI : 0) | (end->failure != 0 ? POLLERR : 0) |
           ((socket->shut & RCV_SHUTDOWN) != 0 ? POLLIN | POLLRDNORM | POLLRDHUP : 0) |
           (socket->shut == (RCV_SHUTDOWN | SEND_SHUTDOWN) || !connected ? POLLHUP : 0) |
           (writable ? POLLOUT | POLLWRNORM | POLLWRBAND : 0);
}

static void unix_close(struct socket *socket)
{
    struct end *end = end_of(socket), *peer = end->peer;
    bool unread = (socket->type == SOCK_STREAM ? end->unread > 0 : end->first != NULL) ||
                  socket->file == NULL;
    end->closed = true;
    socket_end(socket);
    drop_name(end);
    while (end->waiting != NULL) {
        struct end *other = end->waiting;
        end->waiting = other->next;
        unix_close(&other->socket);
    }
    drop_packets(end);
    if (peer != NULL && socket->type != SOCK_DGRAM) {
        peer->socket.shut = RCV_SHUTDOWN | SEND_SHUTDOWN;
        peer->failure = unread ? ECONNRESET : peer->failure;
        task_event(peer);
    }
    task_event(end);
    task_event(room_of(end));
    socket->file = NULL;
    set_peer(end, NULL);
    end_release(end);
    end_lost_sockets();
}

const struct socket_operations unix_kind = {.bind = unix_bind,
                                            .listen = unix_listen,
                                            .connect = unix_connect,
                                            .accept = unix_accept,
                                            .send = unix_send,
                                            .receive = unix_receive,
                                            .receive_urgent = unix_receive_urgent,
                                            .is_at_mark = unix_is_at_mark,
                                            .shutdown = unix_shutdown,
                                            .name = unix_name,
                                            .ready = unix_ready,
                                            .unread = unix_unread,
                                            .message_max = unix_message_max,
                                            .set = unix_set,
                                            .take_failure = unix_take_failure,
                                            .close = unix_close,
                                            .opened = unix_opened};

struct socket *unix_socket_new(int type)
{
    struct end *end = calloc(1, sizeof *end);
    if (end == NULL)
        return NULL;
    socket_init(&end->socket, KIND_UNIX, AF_UNIX, type, 0);
    end->references = 1;
    return &end->socket;
}
