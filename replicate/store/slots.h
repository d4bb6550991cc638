/* Which slots of a page store are in use. Slots count from 1. No I/O.
 *
 * A slot is *owned* if a map names it; that bitmap is on the disk. It is *taken* if it may not be
 * written: the owned ones, the blocks outside the maps, and *retired* ones, which the durable
 * superblock still needs. A *chunk* is the slots of one block of the bitmap.
 *
 * For discards (store_discard.h), a *region* of slots is *freed* when one of them becomes free.
 * slots_age makes it *due*, until it is freed again or swept. */
#ifndef EIDOLON_REPLICATE_SLOTS_H
#define EIDOLON_REPLICATE_SLOTS_H

#include "include/machine.h"
#include "replicate/store/ledger_format.h"

enum { SLOTS_PER_REGION = LEDGER_BLOCK_SLOTS / 64 };

struct chunk {
    uint64_t freed, due; /* a bit for each region */
    uint64_t retired;    /* the regions that have retired slots */
    uint32_t taken;
    bool changed;    /* its owned bits differ from the disk's */
    bool fragmented; /* it has no free group */
};

struct slots {
    uint64_t *owned, *taken;
    struct chunk *chunks;
    uint32_t chunks_max;
    uint32_t count, owned_count, taken_count, retired_count;
    uint32_t lowest_free, lowest_group; /* bit numbers: nothing is free below */
    bool has_freed;                     /* a region, since slots_age */
};

/* False: no memory. */
MUST_CHECK bool slots_create(struct slots *slots, const struct machine *machine,
                             uint32_t count_max);
/* Reset to `count` free slots. */
void slots_clear(struct slots *slots, uint32_t count);
/* The owned bits of a chunk: a block. */
const uint64_t *slots_chunk(const struct slots *slots, uint32_t chunk);
/* Set those of a chunk that is all free. False: they name a slot that does not exist. */
MUST_CHECK bool slots_load_chunk(struct slots *slots, uint32_t chunk, const uint8_t *block);

/* Both are false for a slot that does not exist. */
bool slots_is_owned(const struct slots *slots, uint32_t slot);
bool slots_is_free(const struct slots *slots, uint32_t slot);
/* The best slot to start a run of writes. At least one must be free. */
uint32_t slots_choose(struct slots *slots);

/* These change nothing if the slot is in that state already. */
void slots_take(struct slots *slots, uint32_t slot);
void slots_own(struct slots *slots, uint32_t slot);
void slots_free(struct slots *slots, uint32_t slot);
void slots_retire(struct slots *slots, uint32_t slot);
/* A superblock with this bitmap is durable, so retired slots are free. Other slots that are not
 * owned may become free too: take those in use again. */
void slots_settle(struct slots *slots);

/* Mark all regions of the first `chunk_count` chunks as freed. The count may be too large. */
void slots_mark_freed(struct slots *slots, uint32_t chunk_count);
/* The number of chunks up to the last one that has, or is about to have, a freed or due region. */
uint32_t slots_unswept_chunks(const struct slots *slots);
void slots_age(struct slots *slots);
/* Both are about the slot's region. */
bool slots_is_due(const struct slots *slots, uint32_t slot);
void slots_end_due(struct slots *slots, uint32_t slot);
/* The first slot from `slot` on whose region is due, or 0. */
uint32_t slots_next_due(const struct slots *slots, uint32_t slot);

void slots_check(const struct slots *slots);

#endif
