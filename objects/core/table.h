/* A table that begins as a static array and grows by entries from the heap.
 *
 * Entries never move and are never freed, so a pointer to an unused one stays valid. The owner keeps
 * pointers to the added ones. Each of those has its index in front of it. */
#ifndef OBJECTS_CORE_TABLE_H
#define OBJECTS_CORE_TABLE_H

#include <stdint.h>
#include <stdlib.h>

/* Allocates a zeroed entry, aligned to 8 bytes. NULL: no memory. */
static inline void *table_new_entry(unsigned index, size_t bytes)
{
    uint64_t *block = calloc(1, sizeof *block + bytes);
    if (block == NULL)
        return NULL;
    *block = index;
    return block + 1;
}

/* The index of an entry, in the static `array` or from table_new_entry. */
#define TABLE_INDEX(array, entry)                            \
    ((uintptr_t)(entry) - (uintptr_t)(array) < sizeof(array) \
         ? (unsigned)((entry) - (array))                     \
         : (unsigned)((const uint64_t *)(const void *)(entry))[-1])

#endif
