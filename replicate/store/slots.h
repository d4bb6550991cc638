/* Which slots of a page store are in use. Slots count from 1. No I/O.
 *
 * A slot is *owned* if a map names it; that bitmap is on the disk. It is *taken* if it may not be
 * written: the owned ones, the blocks outside the maps, and *retired* ones, which the durable
 * superblock still needs. A *chunk* is the slots of one block of the bitmap. */
#ifndef EIDOLON_REPLICATE_SLOTS_H
#define EIDOLON_REPLICATE_SLOTS_H

#include "include/machine.h"
#include "replicate/store/ledger_format.h"

struct chunk {
    uint32_t taken;
    bool changed;    /* its owned bits differ from the disk's */
    bool retired;    /* it has retired slots */
    bool fragmented; /* it has no free group */
};

struct slots {
    uint64_t *owned, *taken;
    struct chunk *chunks;
    uint32_t chunks_max;
    uint32_t count, owned_count, taken_count, retired_count;
    uint32_t lowest_free, lowest_group; /* bit numbers: nothing is free below */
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

void slots_check(const struct slots *slots);

#endif
