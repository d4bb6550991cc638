/* The Linux layer's own heap. The linker redirects malloc, calloc, realloc and free here.
 *
 * A block comes from the C library's arena, reserved at first boot (budget.h). When that is full,
 * it comes from free frames, which are released with their last block. Root has a reserve of both:
 * the end of the arena, and the last frames (frames.h). */
#ifndef OBJECTS_LINUX_MEMORY_OWN_HEAP_H
#define OBJECTS_LINUX_MEMORY_OWN_HEAP_H

#include <stdbool.h>
#include <stdint.h>

/* For sbrk: may the caller take `more_bytes` of an arena that has `left_bytes` of `all_bytes`? */
bool own_heap_may_extend(uint64_t more_bytes, uint64_t left_bytes, uint64_t all_bytes);

/* Current allocations. `blocks` omits those made by releases before 0.10.0. */
struct own_heap_use {
    uint64_t blocks, bytes;
};

struct own_heap_use own_heap_use(void);
/* After an update from such a release: counts `arena_bytes` and all heap frames as allocated. */
void own_heap_assume_used(uint64_t arena_bytes);

/* The number of frames that the heap uses beyond its arena. */
uint64_t own_heap_frames(void);

#endif
