/* Socket filters: classic BPF programs that drop or shorten what a socket receives (socket(7)).
 *
 * A program sees a packet from its UDP, TCP or ICMP header on. It can drop a TCP segment
 * but not shorten it. Bound: FILTER_INSTRUCTIONS_MAX, of which root keeps an eighth. */
#ifndef OBJECTS_LINUX_SOCKETS_FILTER_H
#define OBJECTS_LINUX_SOCKETS_FILTER_H

#include "objects/linux/sockets/socket.h"

/* Makes the network call filter_ask_owner for it. False: as -EOPNOTSUPP below. */
bool filter_begin(const struct socket *socket);

/* `value` has `bytes`, and should be a struct sock_fprog. -EINVAL, -EFAULT, -ENOMEM; -EPERM: it is
 * locked; -EOPNOTSUPP: a TCP socket that an earlier release has made. */
int64_t filter_attach(struct socket *socket, const void *value, uint32_t bytes);
/* -ENOENT, -EPERM. */
int64_t filter_detach(struct socket *socket);
/* SO_GET_FILTER: `room` and the result at `room_at` count instructions. */
int64_t filter_give(const struct socket *socket, uint64_t to, uint32_t room, uint64_t room_at);

void filter_inherit(struct socket *accepted, const struct socket *listener);
void filter_release(struct socket *socket);

/* For a message without an IP header. False: it is dropped. Else *bytes may have become less. */
bool filter_passes(const struct socket *socket, const void *data, size_t *bytes);

#endif
