/* What the files that implement space.h share: space.c, mappings.c, page_fault.c and fork.c. */
#ifndef OBJECTS_LINUX_MEMORY_SPACE_INTERNAL_H
#define OBJECTS_LINUX_MEMORY_SPACE_INTERNAL_H

#include "include/abi/overlap.h"
#include "objects/linux/memory/space.h"
#include "objects/linux/memory/tables.h"

#define LOWEST 0x10000ull /* vm.mmap_min_addr */
/* For a space whose `mmap_base` is 0. Those of earlier releases have their program and their stack
 * from here on. */
#define MMAP_BASE_DEFAULT 0x200000000000ull

struct space {
    struct space *next;
    struct tables tables;
    struct regions regions;
    uint64_t bytes; /* total size of the regions */
    uint64_t users; /* processes */
    uint64_t was_cleared;
    uint64_t future_locks;
    uint64_t writable_code; /* see writable_code.c */
    uint64_t mmap_base;
};

/* Merges the region that ends at `at` with the one that begins there, if they are alike. */
void space_merge_regions(struct space *space, uint64_t at);
/* Frees the region and its pages. */
void space_remove_region(struct space *space, struct region *region);

/* Whether it is small enough to copy or free without yielding. */
bool space_is_small(const struct space *space);

#endif
