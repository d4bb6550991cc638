/* Addresses of sockets, as programs have them: a family, and what the family says.
 *
 * A socket of IPv6 has those of IPv4 written in the longer way (::ffff:10.0.0.1); as endpoints they are
 * of IPv4. */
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

/* From a program, which says how long it is. -EINVAL: longer than any; -EFAULT. */
int64_t address_take(struct address *address, uint64_t user_at, uint32_t bytes);
/* To a program that has room for `room` bytes: as much as fits. -EINVAL: less than none; -EFAULT. */
int64_t address_give(const struct address *address, uint64_t user_at, uint32_t room);
/* Likewise; the room stands at `room_at`, and the address's whole length stands there then. */
int64_t address_copy_out(const struct address *address, uint64_t user_at, uint64_t room_at);

/* -EINVAL: it is too short; -EAFNOSUPPORT: of another family; -ENETUNREACH: of another link. */
int64_t address_endpoint(const struct address *address, int family, struct endpoint *endpoint);
void address_of_endpoint(const struct endpoint *endpoint, int family, struct address *address);

bool endpoint_is_any(const struct endpoint *endpoint);
bool endpoint_is_loopback(const struct endpoint *endpoint);
bool endpoint_is_group(const struct endpoint *endpoint);
/* Of IPv6: it means something on one link only. */
bool endpoint_is_of_link(const struct endpoint *endpoint);
/* Of its address. */
size_t endpoint_bytes(const struct endpoint *endpoint);

#endif
