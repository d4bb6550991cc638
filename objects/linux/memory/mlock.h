/* Locked memory, as in mlock(2). A lock faults its pages in, counts against RLIMIT_MEMLOCK, and
 * keeps madvise(2) from discarding them. The node may still evict them. */
#ifndef OBJECTS_LINUX_MEMORY_MLOCK_H
#define OBJECTS_LINUX_MEMORY_MLOCK_H

#include <stdbool.h>
#include <stdint.h>

struct space;

/* How many bytes of the range are locked. O(regions in it). */
uint64_t mlock_bytes(const struct space *space, uint64_t at, uint64_t end);
/* Whether the current process may lock memory at all, and whether it may lock `bytes` more. */
bool mlock_is_permitted(void);
bool mlock_has_room(uint64_t bytes);
/* Faults in the locked pages of the range. Yields. False: a fault failed. */
bool mlock_populate(struct space *space, uint64_t at, uint64_t end);

#endif
