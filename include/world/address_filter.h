/* The peers that a control group's IP sockets may exchange packets with: systemd's IPAddressAllow=
 * and IPAddressDeny=, without BPF. The Linux layer and the service manager include this file.
 *
 * A socket belongs to the group in which it was created, and an accepted one to its listener's. The
 * rules of that group and of all above it count together: a peer is refused if one of them denies
 * it and none allows it. Its packets are dropped, and connecting or sending to it gives EPERM. */
#ifndef EIDOLON_ADDRESS_FILTER_H
#define EIDOLON_ADDRESS_FILTER_H

#include <assert.h>
#include <stdint.h>

#define ADDRESS_RULES_MAX 1024u /* of a group: each packet is compared with all */

struct address_rule {
    uint8_t address[16]; /* in network byte order; IPv4 has the first four bytes */
    uint8_t prefix_bits;
    uint8_t is_ipv6, allows; /* 0 or 1 */
    uint8_t reserved;        /* 0 */
};

/* An ioctl on any socket: replaces the group's rules, also for its open sockets. It needs
 * CAP_NET_ADMIN in the first PID namespace. EBADF: no group. EINVAL: it is the root group, or a
 * value is out of range. ENOMEM. */
#define ADDRESS_FILTER_SET 0x89e8
struct address_filter_request {
    int32_t cgroup; /* a file descriptor of its directory */
    uint32_t count;
    uint64_t rules; /* the address of `count` rules */
};

static_assert(sizeof(struct address_rule) == 20, "programs rely on it");
static_assert(sizeof(struct address_filter_request) == 16, "programs rely on it");

#endif
