/* Multicast memberships of datagram sockets, each with a source filter (RFC 3678).
 *
 * The node reports them to the network (subscription.h); sources are filtered here. Each interface
 * is always in its all-hosts group.
 *
 * Limits: GROUPS_* in objects/core/limits.h, and FRAME_FILTER_GROUPS_MAX distinct groups on the
 * NIC. groups_admit_join enforces both totals. */
#ifndef OBJECTS_NETWORK_GROUPS_H
#define OBJECTS_NETWORK_GROUPS_H

#include <stdbool.h>

#include "include/abi/frame_filter.h"
#include "objects/network/endpoint.h"

struct dgram_socket;

enum group_change {
    GROUP_JOIN,
    GROUP_LEAVE,
    GROUP_JOIN_SOURCE,
    GROUP_LEAVE_SOURCE,
    GROUP_BLOCK_SOURCE,
    GROUP_UNBLOCK_SOURCE
};

struct group_request {
    enum group_change change;
    struct endpoint group, source; /* ports are ignored */
    unsigned link;                 /* 0: the NIC when joining, any when leaving */
};

/* IN_USE: already a member; NO_HOST: not a member, or the source is already as requested; INVALID:
 * the request does not fit the membership's filter mode; FULL. */
enum network_status groups_change(const struct dgram_socket *dgram,
                                  const struct group_request *request);
void groups_leave_all(const struct dgram_socket *dgram);

/* Whether any membership wants what `source` sends to `group` on `link`. */
bool groups_want(const struct endpoint *group, const struct endpoint *source, unsigned link);
/* Whether the socket's source filter passes it. Returns `otherwise` for a non-member. */
bool groups_admit(const struct dgram_socket *dgram, bool otherwise, const struct endpoint *group,
                  const struct endpoint *source, unsigned link);

bool groups_has_any(const struct dgram_socket *dgram);

/* Replaces *group by the next higher group of its version on `link`, and returns how many members
 * that has; 0: there is none. Begin with an address of zeros. */
unsigned groups_next(unsigned link, struct endpoint *group);

/* Adds the NIC's groups to a zeroed filter. */
void groups_list(struct frame_filter *filter);

struct groups_use {
    unsigned memberships;
    unsigned groups; /* of the NIC; each counts for its oldest member */
};

/* Of one socket; NULL: of all. */
struct groups_use groups_use_of(const struct dgram_socket *dgram);
/* Defined by the Linux layer: whether the caller may have one more membership. */
bool groups_admit_join(bool is_new_on_wire);

#endif
