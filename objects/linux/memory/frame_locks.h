/* The lock table (include/abi/locks.h): the frames that all nodes keep in RAM.
 *
 * A frame is locked while it has a count of locks, or the mark of SHM_LOCK. The table takes a frame
 * for each 4 MiB that have any, and frees it with the last one. No limit is checked here (mlock.h).
 * Every function is O(1), and neither yields nor moves a page. */
#ifndef OBJECTS_LINUX_MEMORY_FRAME_LOCKS_H
#define OBJECTS_LINUX_MEMORY_FRAME_LOCKS_H

#include <stdbool.h>
#include <stdint.h>

/* Add and remove one lock, and return the new count. `is_mapped`: a program's page, not a page
 * table. 0 from frame_lock: there is no memory, which counts as a failure. */
uint32_t frame_lock(uint64_t frame, bool is_mapped);
uint32_t frame_unlock(uint64_t frame, bool is_mapped);
/* Sets or clears the mark, which can fail likewise. A frame loses it when it becomes free. */
void frame_mark_locked(uint64_t frame, bool is_marked);
bool frame_is_locked(uint64_t frame);

struct frame_locks_use {
    uint32_t frames;   /* all that the nodes have to keep, the table's own included */
    uint32_t mapped;   /* those in locked mappings */
    uint32_t failures; /* so far; it wraps */
};

struct frame_locks_use frame_locks_use(void);

#endif
