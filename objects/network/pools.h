/* Extends lwIP's static pools of sockets, segments and received frames into the heap (heap.h),
 * so that they scale with the world. `pool` is a memp_t. */
#ifndef OBJECTS_NETWORK_POOLS_H
#define OBJECTS_NETWORK_POOLS_H

#include <stdbool.h>
#include <stddef.h>

/* For memp_malloc, when the static pool is empty. NULL: it is at its limit, or the heap is full. */
void *pools_allocate(unsigned pool);
/* For memp_free. False: the element is of the static pool. */
bool pools_free(unsigned pool, void *element);

/* The element's index in the static pool. SIZE_MAX: it is in the heap. */
size_t pools_static_slot(unsigned pool, const void *element);

/* In elements. */
size_t pools_used(unsigned pool);
size_t pools_limit(unsigned pool);

/* The heap bytes that sockets share, and the total including per-socket guarantees. */
size_t pools_shared_bytes(void);
size_t pools_heap_bytes_max(void);

/* Defined by the Linux layer: the world's memory is nearly used up. */
bool pools_world_is_full(void);

#endif
