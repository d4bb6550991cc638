/* The regions of an address space, like Linux's vm_area_struct. They never overlap, and are kept in
 * a sorted list and a balanced tree, so finding a region or a gap takes logarithmic time. */
#ifndef OBJECTS_LINUX_MEMORY_REGIONS_H
#define OBJECTS_LINUX_MEMORY_REGIONS_H

#include <linux/mman.h>
#include <stdbool.h>
#include <stdint.h>

struct inode;

enum at_fork { FORK_COPIES, FORK_LEAVES_OUT, FORK_WIPES };

/* Bits of a region's `flags`. */
#define REGION_LOCKED 1u       /* mlock(2) */
#define REGION_ON_FAULT 2u     /* ... with MLOCK_ONFAULT */
#define REGION_GROWS_DOWN 4u   /* a stack: an access below it extends it */
#define REGION_NO_DUMP 8u      /* MADV_DONTDUMP */
#define REGION_POLICY_SHIFT 11 /* mbind(2): see mempolicy.c */
#define REGION_POLICY (31u << REGION_POLICY_SHIFT)
#define REGION_LOCKS (REGION_LOCKED | REGION_ON_FAULT)

struct region {
    struct region *next;
    uint64_t first, end;
    unsigned prot;
    bool shared; /* MAP_SHARED */
    uint16_t flags;
    struct inode *inode; /* NULL: anonymous memory */
    uint64_t offset;     /* file offset of `first`; 0 if anonymous */
    unsigned refused;    /* PROT_... bits that the file's open mode forbids */
    enum at_fork at_fork;
    /* The tree: children, then the subtree's extent and largest gap. */
    struct region *below, *above;
    uint64_t lowest, highest, gap;
    uint64_t height;
};

struct regions {
    struct region *first, *top;
    uint64_t count;
};

/* The region that contains `at`, else the next above it, like find_vma. NULL: none. */
struct region *regions_find(const struct regions *regions, uint64_t at);
/* The last one that begins before `at`; NULL: none. */
struct region *regions_before(const struct regions *regions, uint64_t at);
/* The highest address with `bytes` unmapped below `end`; 0: none. The caller checks the lower
 * limit. */
uint64_t regions_find_gap(const struct regions *regions, uint64_t end, uint64_t bytes);

/* The region's range must be free. */
void regions_add(struct regions *regions, struct region *region);
void regions_remove(struct regions *regions, struct region *region);
/* Extends the region downwards, at most to the previous one. */
void regions_set_first(struct regions *regions, struct region *region, uint64_t first);
/* Moves the region's end, at most to the next one. */
void regions_set_end(struct regions *regions, struct region *region, uint64_t end);

/* Checks the invariants, for tests. */
void regions_check(const struct regions *regions);

#endif
