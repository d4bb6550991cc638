/* How much memory of each kind an address space has mapped, and how much of it is resident. */
#ifndef OBJECTS_LINUX_PROCFS_FOOTPRINT_H
#define OBJECTS_LINUX_PROCFS_FOOTPRINT_H

#include <stdint.h>

struct process;
struct region;
struct space;

/* Shared memory is what has no name: a shared anonymous mapping, a segment, a memfd. */
enum page_kind { PAGES_ANONYMOUS, PAGES_OF_FILE, PAGES_OF_SHMEM, PAGE_KINDS };

/* In bytes, by kind. */
struct resident {
    uint64_t all[PAGE_KINDS];
    uint64_t shared[PAGE_KINDS];       /* mapped more than once */
    uint64_t proportional[PAGE_KINDS]; /* each page divided by its mappings */
    uint64_t locked;                   /* proportional, too */
};

/* Adds the region's pages from `at`, charging each to *budget. Returns the address reached. */
uint64_t resident_add(struct resident *sum, const struct space *space, const struct region *region,
                      uint64_t at, int64_t *budget);

/* In bytes. */
struct footprint {
    uint64_t data, stack, program, libraries, tables, locked;
    uint64_t code_first, code_end, data_first, data_end; /* addresses of the program's own */
    uint64_t resident[PAGE_KINDS];
};

/* Zeros for a zombie. Mapped files beyond `budget` pages count as anonymous. */
struct footprint footprint_of(const struct process *process, int64_t budget);

#endif
