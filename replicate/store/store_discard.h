/* Discards free slots, so that a sparse disk file shrinks and an SSD can erase them.
 *
 *  1. Only a free slot is discarded: one that the next commit could overwrite as well.
 *  2. Nothing is discarded while a superblock on the disk may name free slots. That is so until the
 *     next commit if the superblocks differed at the start, and after a survey.
 *  3. A write waits for a discard of its slots. They count as free meanwhile, so a discard never
 *     costs a restore point.
 *  4. One discard is under way at a time, for at most a tenth of the time.
 *
 * A *sweep* passes upward over the regions (slots.h) in which nothing was freed for a period. */
#ifndef EIDOLON_REPLICATE_STORE_DISCARD_H
#define EIDOLON_REPLICATE_STORE_DISCARD_H

#include "replicate/store/store.h"

struct discard_policy {
    uint32_t period_ms;     /* slots that a busy world reuses within it are not discarded */
    uint32_t run_slots_min; /* smaller holes would only fragment the file */
    /* The lowest freed slots stay allocated: small checkpoints then need no room on the host. */
    uint32_t reserve_slots;
};

#define DISCARD_POLICY_DEFAULT \
    ((struct discard_policy){.period_ms = 5000, .run_slots_min = 16, .reserve_slots = 4096})

void store_discard_set_policy(struct store *store, struct discard_policy policy);
/* Do a bounded part of a sweep, if one is due. */
void store_discard_step(struct store *store);
/* When that is, in machine time. UINT64_MAX: nothing is left, or the disk has a request. */
uint64_t store_discard_deadline_ns(const struct store *store);

#endif
