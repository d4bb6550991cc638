/* Addresses at which the processor may still believe what was true before: those of pages that lost
 * a right since ring 3 ran last. Past some, all are looked up anew: under emulation one costs 0.2 us,
 * and a processor that knows none some 50 us afterwards. */
#ifndef EIDOLON_KERNEL_STALE_H
#define EIDOLON_KERNEL_STALE_H

#include <stdbool.h>
#include <stdint.h>

enum { STALE_ADDRESSES_MAX = 64 };

struct stale {
    uint64_t addresses[STALE_ADDRESSES_MAX];
    uint32_t count; /* one more than fit: all */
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
