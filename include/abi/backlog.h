/* The world ABI: how far replication is behind the world's writes, and whom the world throttles. */
#ifndef EIDOLON_ABI_BACKLOG_H
#define EIDOLON_ABI_BACKLOG_H

#include <stdint.h>

#include "include/abi/abi.h"

/* Returns a packed struct abi_backlog, so that asking dirties no page; -ABI_ENOSYS on an older
 * kernel. */
#define ABI_CALL_BACKLOG 28
/* Returns the size of all deltas so far, in KiB. It jumps at a resume. Came with the call above. */
#define ABI_CALL_DELTA_KIB 29

/* A uint64_t that the world writes: until that time of its clock, epochs must stay small, because
 * something waits for each. 0, as in worlds before release 0.12: always. */
#define ABI_SMALL_EPOCHS_ADDRESS (ABI_RING_STATE_ADDRESS + 0xc00)

#define ABI_BACKLOG_FAULTS_MASK 0xffffu
#define ABI_BACKLOG_IN_FLIGHT_MASK 0xfu

struct abi_backlog {
    uint32_t faults;    /* writes to clean pages. Wraps at its mask, and jumps at a resume */
    uint32_t in_flight; /* epochs that are closed and not committed */
    uint64_t committed; /* the last committed epoch */
};

static inline uint64_t abi_backlog_pack(struct abi_backlog backlog)
{
    return backlog.committed << 20 | backlog.in_flight << 16 |
           (backlog.faults & ABI_BACKLOG_FAULTS_MASK);
}

static inline struct abi_backlog abi_backlog_unpack(uint64_t packed)
{
    return (struct abi_backlog){.faults = packed & ABI_BACKLOG_FAULTS_MASK,
                                .in_flight = packed >> 16 & ABI_BACKLOG_IN_FLIGHT_MASK,
                                .committed = packed >> 20};
}

/* The content of abi_notices.reserved. Zeros: no process is throttled. */
struct abi_throttled {
    uint32_t pid;
    char name[12]; /* ends with a zero if it is shorter */
};

static_assert(sizeof(struct abi_throttled) == sizeof((struct abi_notices *)0)->reserved, "it fits");

#endif
