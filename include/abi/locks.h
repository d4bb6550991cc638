/* The world ABI, version 2: pages that all nodes keep in RAM, as for mlock(2).
 *
 * The world lists them in the *lock table*, a radix tree in its own memory. So the table is
 * replicated, stored and rewound like any other state, and each node reads its own copy. A node
 * keeps up to ABI_PAGING_LOCKS_MAX pages (include/abi/paging.h), those of the table included, and
 * reports if there are more.
 *
 * A page's number is its place divided by ABI_PAGE_BYTES. Its upper bits select a link in the root
 * and one in the page that this names. Its lower bits select a uint32_t in the leaf: the page is
 * locked if that is not 0. */
#ifndef EIDOLON_ABI_LOCKS_H
#define EIDOLON_ABI_LOCKS_H

#include "include/abi/abi.h"

/* Written by the world. */
#define ABI_LOCKS_ADDRESS (ABI_RING_STATE_ADDRESS + 0x900)
struct abi_locks {
    uint32_t root;    /* a page; 0: nothing is locked */
    uint32_t changes; /* changes after a page was locked or unlocked */
};

struct abi_locks_link {
    uint32_t page; /* 0: nothing below it is locked */
    uint32_t used; /* for the world alone */
};

#define ABI_LOCKS_LINKS 512u       /* in a page */
#define ABI_LOCKS_LEAF_PAGES 1024u /* that a leaf covers */
#define ABI_LOCKS_LEVELS 2u        /* of links */

/* The pages that one link covers. Level 0 is the root. */
static inline uint32_t abi_locks_span(unsigned level)
{
    return level == 0 ? ABI_LOCKS_LINKS * ABI_LOCKS_LEAF_PAGES : ABI_LOCKS_LEAF_PAGES;
}

static inline uint32_t abi_locks_index(uint32_t page, unsigned level)
{
    return page / abi_locks_span(level) % ABI_LOCKS_LINKS;
}

static_assert(ABI_LOCKS_LINKS * sizeof(struct abi_locks_link) == ABI_PAGE_BYTES, "a page of links");
static_assert(ABI_LOCKS_LEAF_PAGES * sizeof(uint32_t) == ABI_PAGE_BYTES, "a leaf is a page");
static_assert(ABI_WORLD_BYTES_MAX <=
                  ABI_PAGE_BYTES * ABI_LOCKS_LEAF_PAGES * ABI_LOCKS_LINKS * ABI_LOCKS_LINKS,
              "the table covers the largest world");

#endif
