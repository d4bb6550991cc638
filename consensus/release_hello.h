/* Version and capability negotiation, so that one cluster can mix releases.
 *
 * It uses `flags` of the hello (consensus/peers.h), which is signed and precedes all messages. So
 * no node is sent a message that it does not understand.
 *
 *   bits  0 to  7   used by the group (consensus/group_internal.h)
 *   bits  8 to 31   release: patch, minor, major, a byte each
 *   bits 32 to 63   capabilities
 *
 * Release 0.1 reads only the lowest two bits and sends the rest as 0. Unknown bits are ignored.
 *
 * A CAPABILITY IS USED ONLY WHILE EVERY VOTER IS CONNECTED AND HAS ADVERTISED IT
 * (node_capabilities), because an absent node may return with another release. Its use ends as soon
 * as an older node connects. A message without lasting effect needs only its receiver's capability
 * (node_peer_capabilities).
 *
 * Data that persists in the log, a checkpoint or a world also needs its own version number. An
 * older node that finds it later then logs an error, refuses to join and leaves its disk unchanged,
 * instead of misreading it. Formats that cannot be taken back wait for the owner
 * (replicate/node/node_finalize.h). */
#ifndef EIDOLON_CONSENSUS_RELEASE_HELLO_H
#define EIDOLON_CONSENSUS_RELEASE_HELLO_H

#include <stdint.h>

#include "include/release.h"

/* Numbers are part of the protocol: a bit is never given a second meaning. */
enum {
    CAPABILITY_RELEASES = 1u << 0,    /* advertises its release and capabilities */
    CAPABILITY_DISK_HEALTH = 1u << 1, /* understands NODE_MESSAGE_DISK_HEALTH */
    CAPABILITY_CLOCKS = 1u << 2,      /* understands NODE_MESSAGE_CLOCK */
    CAPABILITY_PAGE_CHECKS = 1u << 3, /* understands CATCHUP_CHECKS; contradictions have checks */
    /* runs worlds of ABI 2, which have programs; advertised if the processor allows it */
    CAPABILITY_PROGRAMS = 1u << 4,
    /* supports restore points (replicate/node/keeper/keeper.h): log entries, messages, disk version 3 */
    CAPABILITY_MOMENTS = 1u << 5,
    CAPABILITY_AVX = 1u << 6, /* runs ABI 3 worlds; only in a cluster created for them */
    /* pages its world: understands outlines, repairs and lists of warm pages, and has room for
     * worlds of any size */
    CAPABILITY_PAGING = 1u << 7,
    /* has the memory and the log for deltas of EPOCH_PAGES_LARGE, and of EPOCH_PAGES_WIDE pages */
    CAPABILITY_LARGE_EPOCHS = 1u << 24,
    CAPABILITY_WIDE_EPOCHS = 1u << 25,
    CAPABILITY_FEATURES = 1u << 12,    /* understands NODE_MESSAGE_FEATURES, and sends it */
    CAPABILITY_LINK_REPORTS = 1u << 8, /* sends and echoes NODE_MESSAGE_LINK_REPORT */
    CAPABILITY_WALL_STATE = 1u << 16,  /* understands `wall_state` in a clock note */
    CAPABILITY_FINALIZE = 1u << 20,    /* can be finalized (replicate/node/node_finalize.h) */
    CAPABILITY_FINALIZED = 1u << 21,   /* its disk is finalized */
    CAPABILITY_AES = 1u << 22,         /* its processor has AES-NI */
    CAPABILITY_RETENTION = 1u << 26,   /* reads lists of RETENTION_LIST_VERSION */
    CAPABILITY_DIGESTS = 1u << 27,     /* understands NODE_MESSAGE_DIGEST */
    CAPABILITY_OUTAGES = 1u << 28,     /* understands NODE_MESSAGE_AVAILABLE */
    CAPABILITY_ROSTER = 1u << 29,      /* stores and follows rosters (include/roster.h) */
    CAPABILITY_FRAMES = 1u << 9,       /* understands NODE_MESSAGE_FRAME */
    CAPABILITY_DEDICATED = 1u << 10,   /* its machine is dedicated (include/machine.h) */
};
#define CAPABILITIES_OWN                                                \
    ((uint32_t)CAPABILITY_RELEASES | (uint32_t)CAPABILITY_DISK_HEALTH | \
     (uint32_t)CAPABILITY_CLOCKS | (uint32_t)CAPABILITY_PAGE_CHECKS |   \
     (uint32_t)CAPABILITY_MOMENTS | (uint32_t)CAPABILITY_PAGING |       \
     (uint32_t)CAPABILITY_LINK_REPORTS | (uint32_t)CAPABILITY_FINALIZE)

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
