/* Netlink sockets (netlink(7)); rtnetlink.c reports links, addresses, routes and neighbours.
 *
 * Requests are answered during the send, one datagram per message. Changes get EPERM, as in a
 * container, except setting up `lo` in a new network namespace. Multicast groups and
 * NETLINK_KOBJECT_UEVENT are silent. sock_diag gets ENOENT, so `ss` falls back to /proc.
 *
 * Messages beyond NETLINK_QUEUED_BYTES_MAX are dropped, and the next read returns ENOBUFS. */
#ifndef OBJECTS_LINUX_SOCKETS_NETLINK_H
#define OBJECTS_LINUX_SOCKETS_NETLINK_H

#include <linux/netlink.h>

#include "objects/linux/sockets/socket.h"

/* -ESOCKTNOSUPPORT, -EPROTONOSUPPORT, -ENOBUFS. */
int64_t netlink_socket_new(int type, int protocol, struct socket **socket);

/* -- within these files -- */

struct netlink_request {
    struct socket *socket;
    struct nlmsghdr head;
    const uint8_t *body; /* `bytes` of it, at any alignment */
    size_t bytes;
    bool wants_all;
};

/* A message of an answer while it is made. */
struct netlink_answer {
    size_t bytes;
    uint8_t data[NETLINK_MESSAGE_BYTES_MAX];
};

void netlink_add(struct netlink_answer *answer, const void *data, size_t bytes);
void netlink_add_attribute(struct netlink_answer *answer, unsigned type, const void *data,
                           size_t bytes);
void netlink_report(const struct netlink_request *request, unsigned type,
                    const struct netlink_answer *answer);

/* Find an attribute after the first `fixed_bytes` of the body. NULL: not found. */
const uint8_t *netlink_attribute(const struct netlink_request *request, size_t fixed_bytes,
                                 unsigned type, size_t *bytes);

/* Whether it is one of RTM_GET... In other requests the bits of NLM_F_DUMP mean something else. */
bool netlink_is_query(const struct netlink_request *request);

/* Queue the reply, without its terminator. Returns 0, or the request's error. */
int netlink_answer_routes(const struct netlink_request *request);

#endif
