/* Counts, for each frame, the additional file pages that share it (ioctl_ficlone(2)).
 *
 * The reference count (memory/frames.h) cannot serve, because it includes mappings. The counts take
 * memory only near cloned frames. Only pages.c uses them. */
#ifndef OBJECTS_LINUX_FILES_CLONE_COUNTS_H
#define OBJECTS_LINUX_FILES_CLONE_COUNTS_H

#include <stdbool.h>
#include <stdint.h>

unsigned clone_counts_get(uint64_t frame);
/* The count must be below PAGE_CLONES_MAX. False: there is no memory. */
bool clone_counts_increment(uint64_t frame);
/* False: it was 0, and stays so. */
bool clone_counts_decrement(uint64_t frame);

#endif
