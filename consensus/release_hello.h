/* What nodes tell each other of their releases, so that nodes of different ones can be a cluster.
 *
 * It stands in `flags` of the hello (consensus/peers.h): signed, and known to both sides before the
 * first message. So nothing that is sent can be new to who gets it.
 *
 *   bits 0 to 7     the group's own (consensus/group_internal.h)
 *   bits 8 to 31    release: patch, minor, major, a byte each
 *   bits 32 to 63   capabilities
 *
 * Release 0.1 looks at the lowest two bits alone and leaves all others 0. A later release may set
 * bits that are unknown here: they mean nothing, and nobody is refused for them.
 *
 * A CAPABILITY IS USED ONLY WHILE EVERY NODE OF THE CLUSTER IS LINKED AND HAS TOLD IT
 * (node_capabilities). One that is away may come back with another release, so while it is, nobody
 * has anything new; nor has anybody from the moment on in which an older node is there.
 * A message to one node that leaves nothing behind needs that node's capability alone
 * (node_peer_capabilities).
 * What stays behind in the log, in a checkpoint or in a world needs a version number of its own
 * besides: an older node that comes later and finds it stands aside with a sentence and leaves its
 * disk as it is, instead of taking it for something else. */
#ifndef EIDOLON_CONSENSUS_RELEASE_HELLO_H
#define EIDOLON_CONSENSUS_RELEASE_HELLO_H

#include <stdint.h>

#include "include/release.h"

/* Numbers are part of the protocol: a bit is never given a second meaning. */
enum {
    CAPABILITY_RELEASES = 1u << 0, /* tells its release, and so whether it has any of the others */
    CAPABILITY_DISK_HEALTH = 1u << 1, /* understands NODE_MESSAGE_DISK_HEALTH */
    CAPABILITY_CLOCKS = 1u << 2,      /* understands NODE_MESSAGE_CLOCK */
    CAPABILITY_PAGE_CHECKS = 1u << 3, /* understands CATCHUP_CHECKS; contradictions have checks */
    /* runs worlds of ABI 2, with programs beside their own code: told by a node whose processor can */
    CAPABILITY_PROGRAMS = 1u << 4,
    /* keeps moments (replicate/node/keeper.h): their list in the log, their messages, disks of
     * version 3 */
    CAPABILITY_MOMENTS = 1u << 5,
    CAPABILITY_AVX = 1u << 6, /* runs worlds of ABI 3: told only in a cluster created for them */
    /* pages its world: understands outlines, repairs and lists of warm pages, and has room for
     * worlds of any size */
    CAPABILITY_PAGING = 1u << 7,
    CAPABILITY_FEATURES = 1u << 12,    /* understands NODE_MESSAGE_FEATURES, and sends it */
    CAPABILITY_LINK_REPORTS = 1u << 8, /* sends and echoes NODE_MESSAGE_LINK_REPORT */
    CAPABILITY_WALL_STATE = 1u << 16,  /* understands `wall_state` in a clock note */
};
#define CAPABILITIES_OWN                                                \
    ((uint32_t)CAPABILITY_RELEASES | (uint32_t)CAPABILITY_DISK_HEALTH | \
     (uint32_t)CAPABILITY_CLOCKS | (uint32_t)CAPABILITY_PAGE_CHECKS |   \
     (uint32_t)CAPABILITY_MOMENTS | (uint32_t)CAPABILITY_PAGING |       \
     (uint32_t)CAPABILITY_LINK_REPORTS)

struct release_hello {
    uint8_t major, minor, patch; /* all 0: release 0.1 */
    uint32_t capabilities;
};

static inline uint64_t release_hello_flags(const struct release_hello *hello)
{
    return (uint64_t)hello->patch << 8 | (uint64_t)hello->minor << 16 |
           (uint64_t)hello->major << 24 | (uint64_t)hello->capabilities << 32;
}

static inline struct release_hello release_hello_of(uint64_t flags)
{
    return (struct release_hello){
        .major = (uint8_t)(flags >> 24),
        .minor = (uint8_t)(flags >> 16),
        .patch = (uint8_t)(flags >> 8),
        .capabilities = (uint32_t)(flags >> 32),
    };
}

static inline struct release_hello release_hello_own(void)
{
    return (struct release_hello){RELEASE_MAJOR, RELEASE_MINOR, RELEASE_PATCH, CAPABILITIES_OWN};
}

#endif
