/* Unique ids, the lowest free one first, as from Linux's IDA. Unlike a counter, they never wrap onto
 * one that is in use. Ids up to `base` belong to the caller: they are neither given nor freed. */
#ifndef OBJECTS_LINUX_LIB_IDA_H
#define OBJECTS_LINUX_LIB_IDA_H

#include <stdint.h>

#define IDA_IDS 32768u

/* Zeros: all are free. */
struct ida {
    uint64_t used[IDA_IDS / 64];
};

/* 0: all are in use. */
static inline uint32_t ida_alloc(struct ida *ida, uint32_t base)
{
    for (uint32_t word = 0; word < IDA_IDS / 64; word++) {
        if (ida->used[word] == UINT64_MAX)
            continue;
        const uint32_t bit = (uint32_t)__builtin_ctzll(~ida->used[word]);
        ida->used[word] |= 1ull << bit;
        return base + 1 + word * 64 + bit;
    }
    return 0;
}

static inline void ida_free(struct ida *ida, uint32_t base, uint32_t id)
{
    const uint32_t index = id - base - 1;
    if (index < IDA_IDS)
        ida->used[index / 64] &= ~(1ull << index % 64);
}

#endif
