/* Reverse mapping: keeps the mappings of a cloned file coherent when its pages change frames.
 *
 * Each function searches the regions of all spaces, and never waits. Pages that a private mapping
 * has copied are left alone. */
#ifndef OBJECTS_LINUX_MEMORY_RMAP_H
#define OBJECTS_LINUX_MEMORY_RMAP_H

#include <stdint.h>

struct inode;

/* Unmaps the file's pages [first, end); the next access faults. */
void rmap_unmap(const struct inode *inode, uint64_t first, uint64_t end);
/* Likewise, but locked pages stay mapped, and only their next write faults. */
void rmap_protect(const struct inode *inode, uint64_t first, uint64_t end);
/* Mappings of page `first + i`, before `end`, that show the frame `old[i]` (0: none) show the
 * file's current frame instead. They stay present, because the current system call may have a
 * pointer to one. The search ends early once it has found `count_max`. */
void rmap_replace(const struct inode *inode, uint64_t first, uint64_t end, const uint64_t *old,
                  uint64_t count_max);

#endif
