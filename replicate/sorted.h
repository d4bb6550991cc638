/* Insertion sort, for medians of a few numbers. O(count) per insertion. */
#ifndef EIDOLON_REPLICATE_SORTED_H
#define EIDOLON_REPLICATE_SORTED_H

#include <stdint.h>

/* Insert `value` among the `count` sorted numbers, after its equals. `sorted` must have room. */
static inline void sorted_insert(uint64_t *sorted, uint32_t count, uint64_t value)
{
    while (count > 0 && sorted[count - 1] > value) {
        sorted[count] = sorted[count - 1];
        count--;
    }
    sorted[count] = value;
}

#endif
