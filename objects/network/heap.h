/* lwIP's heap: what is under way, and what programs have not read yet.
 *
 * It finds room, and takes it back, in a fixed number of steps, however many pieces are in use: with
 * thousands of connections there are thousands. Free neighbours are always put together.
 *
 * When only the reserve of its static NETWORK_HEAP_BYTES is left, pieces come from malloc, up to
 * pools_heap_bytes_max. Called by lwIP's mem.c (lwip/lwipopts.h) and by pools.c. */
#ifndef OBJECTS_NETWORK_HEAP_H
#define OBJECTS_NETWORK_HEAP_H

#include <stddef.h>

/* NULL: there is no room for so much in one piece. */
void *heap_take(size_t bytes);
/* Likewise for `count` times as much, all zeros. */
void *heap_take_zeros(size_t count, size_t bytes);
void heap_give_back(void *memory);

/* In bytes, with what each piece costs besides. */
size_t heap_used(void);
/* Less than NETWORK_HEAP_RESERVE_BYTES only if the heap could not grow. */
size_t heap_static_left(void);

#endif
