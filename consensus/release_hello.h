/* What a node says of its release and its machine, in `flags` of the hello (consensus/peers.h).
 * That is signed, and precedes all messages.
 *
 *   bits  0 to  7   used by the group (consensus/group_internal.h)
 *   bits  8 to 31   release: patch, minor, major, a byte each
 *   bits 32 to 63   capabilities; unknown ones are ignored
 *
 * A peer that is older than the previous release gets no link, and its refusals are ignored. A
 * newer one decides by itself. So a new message needs only a test of its receiver's release, until
 * the next one.
 *
 * A capability describes a machine. One that a world comes to depend on is used only while every
 * voter is connected and has it (node_capabilities), because an absent node may return without it.
 *
 * Data that persists in the log, a checkpoint or a world needs its own version number. An older
 * node that finds it then refuses to join and leaves its disk unchanged. */
#ifndef EIDOLON_CONSENSUS_RELEASE_HELLO_H
#define EIDOLON_CONSENSUS_RELEASE_HELLO_H

#include <stdbool.h>
#include <stdint.h>

#include "include/release.h"

/* Numbers are part of the protocol: a bit is never given a second meaning. */
enum {
    CAPABILITY_PROGRAMS = 1u << 4,   /* its processor can run worlds of ABI 2 */
    CAPABILITY_AVX = 1u << 6,        /* and of ABI 3; only in a cluster created for them */
    CAPABILITY_DEDICATED = 1u << 10, /* its machine is dedicated (include/machine.h) */
    CAPABILITY_AES = 1u << 22,       /* its processor has AES-NI */
    /* has the memory and the log for deltas of EPOCH_PAGES_LARGE, and of EPOCH_PAGES_WIDE pages */
    CAPABILITY_LARGE_EPOCHS = 1u << 24,
    CAPABILITY_WIDE_EPOCHS = 1u << 25,
};
/* Always sent, never tested. The previous release withholds messages from a peer without them. Bit
 * 21 also makes it finalize its disk before it accepts a link, so it may be sent any format. */
#define CAPABILITIES_CONSTANT 0x3c3113afu

struct release_hello {
    uint8_t major, minor, patch;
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
    return (struct release_hello){RELEASE_MAJOR, RELEASE_MINOR, RELEASE_PATCH,
                                  CAPABILITIES_CONSTANT};
}

static inline bool release_hello_is_too_old(uint64_t flags)
{
    const struct release_hello told = release_hello_of(flags);
    return (told.major << 8 | told.minor) < (RELEASE_PREVIOUS_MAJOR << 8 | RELEASE_PREVIOUS_MINOR);
}

#endif
