/* Socket addresses (struct sockaddr) and their conversion to endpoints. An IPv4-mapped IPv6 address
 * (::ffff:10.0.0.1) becomes an IPv4 endpoint. */
#ifndef OBJECTS_LINUX_SOCKETS_ADDRESS_H
#define OBJECTS_LINUX_SOCKETS_ADDRESS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "objects/linux/sockets/limits.h"
#include "objects/network/endpoint.h"

enum { AF_UNSPEC = 0, AF_UNIX = 1, AF_INET = 2, AF_INET6 = 10, AF_NETLINK = 16 };

struct address {
    uint32_t bytes; /* 0: there is none */
    union {
        uint16_t family;
        uint8_t data[ADDRESS_BYTES_MAX];
    };
};

/* Copy from user memory. -EINVAL: too long; -EFAULT. */
int64_t address_take(struct address *address, uint64_t user_at, uint32_t bytes);
/* Copy to user memory, truncated to `room` bytes. -EINVAL: `room` is negative; -EFAULT. */
int64_t address_give(const struct address *address, uint64_t user_at, uint32_t room);
/* As address_give, with a value-result length at `room_at`, as in getsockname(2). */
int64_t address_copy_out(const struct address *address, uint64_t user_at, uint64_t room_at);

/* -EINVAL: it is too short; -EAFNOSUPPORT: of another family; -ENETUNREACH: of another link. */
int64_t address_endpoint(const struct address *address, int family, struct endpoint *endpoint);
void address_of_endpoint(const struct endpoint *endpoint, int family, struct address *address);

bool endpoint_is_any(const struct endpoint *endpoint);
bool endpoint_is_loopback(const struct endpoint *endpoint);
bool endpoint_is_group(const struct endpoint *endpoint);
/* Whether it is an IPv6 address of link-local scope. */
bool endpoint_is_of_link(const struct endpoint *endpoint);
/* The length of its IP address. */
size_t endpoint_bytes(const struct endpoint *endpoint);

#endif
