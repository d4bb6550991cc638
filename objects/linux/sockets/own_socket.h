/* Stream sockets that the world holds on a user's behalf, without a process.
 *
 * Programs connect to them as to any other, and /proc/net lists them. Nothing here waits. Call these
 * from the scheduler's poll. All but the two that listen may run the network's callbacks. */
#ifndef OBJECTS_LINUX_SOCKETS_OWN_SOCKET_H
#define OBJECTS_LINUX_SOCKETS_OWN_SOCKET_H

#include "objects/linux/sockets/socket.h"

struct inode;

/* A port of 0 in `local` becomes the chosen one. `*listener` is returned. 0; -EACCES: a privileged
 * port; -EADDRINUSE; -ENOBUFS, also where only root's reserve is left. */
int64_t own_socket_listen_tcp(struct endpoint *local, uint32_t user, struct socket **listener);
/* Listen on a new S_IFSOCK inode, as its owner. `path` fits an address. NULL: out of memory. */
struct socket *own_socket_listen_unix(struct inode *inode, const char *path);

/* Connect as `user` to that user's listener at `inode`. The caller owns `*connected`. 0;
 * -ECONNREFUSED; -EACCES: another user listens; -EAGAIN: the backlog is full; -ENOMEM. */
int64_t own_socket_connect_unix(const struct inode *inode, uint32_t user, uint32_t group,
                                struct socket **connected);

/* The caller owns the result. NULL: no pending connection, or out of memory. */
struct socket *own_socket_accept(struct socket *listener);

/* Whether a receive or an accept would return something. Writes no memory. */
bool own_socket_is_readable(const struct socket *socket);
/* As recv(2) and send(2) on a non-blocking socket. A Unix socket discards the bytes that it
 * receives if `buffer` is NULL. */
int64_t own_socket_receive(struct socket *socket, void *buffer, size_t bytes);
int64_t own_socket_peek(struct socket *socket, void *buffer, size_t bytes);
int64_t own_socket_send(struct socket *socket, const void *data, size_t bytes);

/* `resets`: a peer of TCP is to see that data was lost. `socket` may be NULL. */
void own_socket_close(struct socket *socket, bool resets);

#endif
