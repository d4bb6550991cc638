/* Network namespaces (network_namespaces(7)) as processes and sockets have them. A namespace is a
 * number of objects/network/netns/netns.h; include/world/container_network.h connects it to the
 * world. */
#ifndef OBJECTS_LINUX_SOCKETS_NET_NAMESPACE_H
#define OBJECTS_LINUX_SOCKETS_NET_NAMESPACE_H

#include <stdint.h>

#include "objects/network/netns/netns.h"

struct process;
struct socket;

/* Creates a namespace in *content, which the caller owns. 0, -ENOSPC or -ENOMEM. */
int64_t net_namespace_new(void **content);
void net_namespace_free(void *content);

/* NETNS_FIRST if `process` is NULL. */
unsigned net_namespace_of(const struct process *process);
unsigned net_namespace_current(void);

/* Moves a new socket from the first namespace to `netns`, which it keeps until socket_end. */
void socket_set_netns(struct socket *socket, unsigned netns);

/* The ioctls of include/world/container_network.h. */
int64_t net_namespace_control(const struct socket *socket, uint32_t request, uint64_t argument);

#endif
