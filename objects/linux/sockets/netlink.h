/* Sockets by which programs ask Linux's kernel about the network (netlink(7), rtnetlink(7)). netlink.c
 * has the sockets, rtnetlink.c the answers about links, addresses, routes and neighbours.
 *
 * Each request is answered while it is sent, and each message of an answer is a datagram. One that
 * would change something gets EPERM, as in a container, unless it sets up `lo` of a new network
 * namespace. Groups can be joined, and tell nothing.
 * Questions about sockets get ENOENT, as from a kernel without those modules: `ss` reads /proc then.
 * NETLINK_KOBJECT_UEVENT is silent, because no device ever comes or goes.
 *
 * Bound: NETLINK_QUEUED_BYTES_MAX wait in a socket. More is lost, and the next read says ENOBUFS. */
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

/* Of those behind the first `fixed_bytes` of the body. NULL: there is none of that type. */
const uint8_t *netlink_attribute(const struct netlink_request *request, size_t fixed_bytes,
                                 unsigned type, size_t *bytes);

/* Whether it is one of RTM_GET... In other requests the bits of NLM_F_DUMP mean something else. */
bool netlink_is_query(const struct netlink_request *request);

/* Tell all but the end. 0, or the error that the request gets instead. */
int netlink_answer_routes(const struct netlink_request *request);

#endif
