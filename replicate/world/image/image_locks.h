/* Keeps the pages of the world's lock table (include/abi/locks.h) in the image, on any node.
 *
 * After each change, a *pass* walks the table, reads and locks its pages, and then unlocks the
 * entries that it has not met. Eviction consults the table too, for pages that no pass has met yet.
 * At the bound, pages that are locked already keep their locks.
 *
 * The table is not trusted. No content makes a step longer, or takes frames that an epoch or a read
 * needs: locked pages are evicted if too few others can be. Called from the event loop only. */
#ifndef EIDOLON_REPLICATE_IMAGE_LOCKS_H
#define EIDOLON_REPLICATE_IMAGE_LOCKS_H

#include "include/abi/locks.h"
#include "replicate/world/image/image.h"

/* The bound, in pages: half of the pool, or all of one that holds the world's whole size. */
uint32_t image_locks_max(const struct image *image);

/* Pass on what the world has at ABI_LOCKS_ADDRESS now. O(1). */
void image_locks_note(struct image *image, struct abi_locks table);
/* Is a pass under way or needed? */
bool image_locks_have_work(const struct image *image);
/* Continues that work for one leaf and FETCH_STEP_PAGES reads at most. True: it waits for the
 * source. A page that cannot be read is left to a miss. */
bool image_locks_step(struct image *image);

struct image_locks_facts {
    uint32_t locked;    /* pages */
    uint32_t excess;    /* pages that the last pass has found beyond the bound */
    uint64_t evictions; /* of locked pages, since image_create */
};
struct image_locks_facts image_locks_facts(const struct image *image);

#endif
