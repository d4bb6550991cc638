/* lwIP's heap, for data in flight and unread data.
 *
 * Allocating and freeing are O(1), as thousands of connections mean thousands of blocks. Adjacent
 * free blocks are always coalesced.
 *
 * When only the reserve of its static NETWORK_HEAP_BYTES is left, blocks come from malloc, up to
 * pools_heap_bytes_max. Called by lwIP's mem.c (lwip/lwipopts.h) and by pools.c. */
#ifndef OBJECTS_NETWORK_HEAP_H
#define OBJECTS_NETWORK_HEAP_H

#include <stddef.h>

/* As malloc(3). NULL: no free block is large enough. */
void *heap_take(size_t bytes);
/* As calloc(3). */
void *heap_take_zeros(size_t count, size_t bytes);
void heap_give_back(void *memory);

/* Bytes in use, including per-block overhead. */
size_t heap_used(void);
/* Less than NETWORK_HEAP_RESERVE_BYTES only if the heap could not grow. */
size_t heap_static_left(void);

#endif
