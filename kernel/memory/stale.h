/* Pending TLB invalidations: pages that lost a permission since ring 3 last ran. On overflow the
 * whole TLB is flushed. Under emulation, one invalidation costs 0.2 us, and refilling an empty TLB
 * about 50 us. */
#ifndef EIDOLON_KERNEL_STALE_H
#define EIDOLON_KERNEL_STALE_H

#include <stdbool.h>
#include <stdint.h>

enum { STALE_ADDRESSES_MAX = 64 };

struct stale {
    uint64_t addresses[STALE_ADDRESSES_MAX];
    uint32_t count; /* STALE_ADDRESSES_MAX + 1: flush all */
};

static inline void stale_add(struct stale *stale, uint64_t address)
{
    if (stale->count < STALE_ADDRESSES_MAX) {
        stale->addresses[stale->count] = address;
    }
    stale->count += stale->count <= STALE_ADDRESSES_MAX;
}

static inline void stale_add_all(struct stale *stale)
{
    stale->count = STALE_ADDRESSES_MAX + 1;
}

#endif
