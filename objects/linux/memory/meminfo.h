/* Memory statistics for sysinfo(2), /proc/meminfo and similar files.
 *
 * A world that fits in its node's RAM is a machine of its own size, with its files in a tmpfs. For
 * a larger one, memory is the node's cache, files are on a disk, and the rest of what programs may
 * use is swap. The node reports only a total of resident pages; programs' count first. */
#ifndef OBJECTS_LINUX_MEMORY_MEMINFO_H
#define OBJECTS_LINUX_MEMORY_MEMINFO_H

#include <stdint.h>

/* In bytes. */
struct meminfo {
    uint64_t total, free, available;
    uint64_t programs; /* resident, with their page tables */
    uint64_t cached;   /* resident file content, */
    uint64_t shared;   /* ... and how much of it cannot be evicted */
    uint64_t swap_total, swap_free;
};

struct meminfo meminfo_read(void);

#endif
