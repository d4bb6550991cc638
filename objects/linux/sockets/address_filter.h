/* Enforces the address rules of control groups (include/world/address_filter.h). */
#ifndef OBJECTS_LINUX_SOCKETS_ADDRESS_FILTER_H
#define OBJECTS_LINUX_SOCKETS_ADDRESS_FILTER_H

#include "objects/linux/sockets/socket.h"

struct endpoint;

/* ADDRESS_FILTER_SET. */
int64_t address_filter_set(uint64_t argument);

/* A new IP socket joins the group of `listener`, or if that is NULL the caller's. */
void address_filter_join(struct socket *socket, const struct socket *listener);
void address_filter_leave(struct socket *socket);

/* Whether any rule applies to it. */
bool address_filter_applies(const struct socket *socket);
/* O(rules). */
bool address_filter_admits(const struct socket *socket, const struct endpoint *peer);

#endif
