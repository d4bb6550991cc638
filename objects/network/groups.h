/* Multicast groups that mailboxes have joined, each with a source filter (RFC 3678).
 *
 * Owns the memberships. The node reports them to the network (subscription.h); sources are filtered
 * here. Each interface is always in its all-hosts group.
 *
 * Bounds: GROUPS_* in objects/core/limits.h, and FRAME_FILTER_GROUPS_MAX different groups on the
 * wire. Ordinary users leave an eighth of both totals. */
#ifndef OBJECTS_NETWORK_GROUPS_H
#define OBJECTS_NETWORK_GROUPS_H

#include <stdbool.h>

#include "include/frame_filter.h"
#include "objects/network/endpoint.h"

struct mailbox;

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
    struct endpoint group, source; /* ports do not count */
    unsigned link;                 /* 0: the wire to join, any to leave */
};

/* IN_USE: it is a member already; NO_HOST: it is none, or the source is already as requested;
 * INVALID: the request does not fit the membership's filter mode; FULL. */
enum network_status groups_change(const struct mailbox *mailbox,
                                  const struct group_request *request);
void groups_leave_all(const struct mailbox *mailbox);

/* Whether any membership wants what `source` sends to `group` on `link`. */
bool groups_want(const struct endpoint *group, const struct endpoint *source, unsigned link);
/* Whether the mailbox gets it. `otherwise`: the answer if it is no member of that group. */
bool groups_admit(const struct mailbox *mailbox, bool otherwise, const struct endpoint *group,
                  const struct endpoint *source, unsigned link);

bool groups_has_any(const struct mailbox *mailbox);

/* Replaces *group by the next higher group of its version on `link`, and returns how many members
 * that has; 0: there is none. Begin with an address of zeros. */
unsigned groups_next(unsigned link, struct endpoint *group);

/* Adds the groups of the wire to a filter that is all zeros. */
void groups_list(struct frame_filter *filter);

/* Of all mailboxes. */
unsigned groups_membership_count(void);

#endif
