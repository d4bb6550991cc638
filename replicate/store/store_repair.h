/* Damage in a page store: finding it, and repairing blocks in place.
 *
 * A block that does not verify, or that the disk cannot read, is listed here. The caller supplies
 * what the repair wants, from wherever it finds that, or gives up: then the block is *lost*. It
 * keeps its slot, and is read again until it verifies or no image has it.
 *
 * A page is sealed again with the nonce of its reference. A map node is rebuilt from the outlines
 * and pages below it (store_rebuild.c). Either way every image that shares the block is repaired. */
#ifndef EIDOLON_REPLICATE_STORE_REPAIR_H
#define EIDOLON_REPLICATE_STORE_REPAIR_H

#include "replicate/store/store_transfer.h"

/* What a repair wants next: a page, or the outline of a map node. */
struct store_damage {
    uint32_t slot;                        /* of the damaged block */
    bool of_map;                          /* that is a map node */
    bool is_local;                        /* ... or a record, of which no peer has a copy */
    uint32_t level;                       /* of what is wanted; 0: a page */
    uint32_t page;                        /* that page, or the first one below that node */
    struct page_sums sums;                /* of a page */
    uint8_t summary[STORE_SUMMARY_BYTES]; /* of an outline */
};

/* Damaged pages come first, the oldest first. False: nothing is wanted now. */
bool store_damage_next(const struct store *store, struct store_damage *out);
bool store_damage_same(const struct store_damage *one, const struct store_damage *other);
/* `content` is a block: the page, or a struct store_outline at its start. OK: it is taken.
 * BUSY: call again soon; a map node also waits for store_reread_step to confirm its damage.
 * STALE: it is not wanted any more. CORRUPT: it is something else. */
MUST_CHECK enum status store_repair(struct store *store, const struct store_damage *damage,
                                    const uint8_t *content);
/* Read a listed block again, if one is due. Returns its slot if it has verified, and is no longer
 * listed; else 0. Call it at each tick. */
uint32_t store_reread_step(struct store *store);
/* Has the block been read again often enough to be given up? */
bool store_damage_lasts(struct store *store, const struct store_damage *damage);
/* Mark the block as lost. `is_certain`: all nodes are connected, and none has another version of a
 * map node. Returns whether the loss is new. */
bool store_damage_give_up(struct store *store, const struct store_damage *damage, bool is_certain);
/* Retry the repair of all lost blocks. */
void store_damage_retry(struct store *store);

/* The next two are false without `awaits_repairs`. */
/* May a read of `page` that has failed succeed after a repair that is to come, or under way? */
bool store_repairs(const struct store *store, uint32_t page);
/* The same for a read of any map. */
bool store_repairs_map(const struct store *store);

struct store_damage_facts {
    uint32_t lost;         /* blocks that are lost now */
    bool lost_before;      /* some are only counted, until a scrub has found them */
    bool checkpoint_lacks; /* one of them is a map node that the checkpoint needs */
    bool peers_may_have;   /* ... and that loss is not certain */
    bool may_return;       /* such a node has not been read again often enough */
    uint32_t rebuilt;      /* map nodes, since store_create */
    uint32_t rebuilt_slot; /* of the last one */
};
void store_damage_facts(const struct store *store, struct store_damage_facts *out);

/* Look for that content in all images, for a peer. NOT_FOUND. BUSY: call again with the same
 * *cursor, which begins at 0. */
MUST_CHECK enum status store_find_content(struct store *store, uint32_t page,
                                          const struct page_sums *sums, uint32_t *cursor,
                                          uint8_t *content);
/* The same for the outline that `wanted` names. CORRUPT instead of NOT_FOUND: the checkpoint's node
 * at that place is damaged. */
MUST_CHECK enum status store_find_outline(struct store *store, const struct store_damage *wanted,
                                          uint32_t *cursor, uint8_t *content);
/* Put `outline` into `content` if it is the wanted one. */
bool store_offer_outline(const struct store *store, const struct store_damage *wanted,
                         const struct store_outline *outline, uint8_t *content);
/* A page of the pin that is lost for certain, as a sealed page without its content. A peer stores it
 * as a damaged block, which a later repair can still heal. False: it is no such page. */
MUST_CHECK bool store_pinned_lost_page(struct store *store, uint32_t page, struct sealed_page *out);
/* Is this map node of the pin lost? A peer then gets it as an outline without children, and holds
 * it as lost, too. `needs_certainty`: as `is_certain` above. */
bool store_pinned_lost_node(struct store *store, uint32_t level, uint32_t index,
                            bool needs_certainty);
/* The restore point that keeps the bitmap of slots from being rebuilt, as its map cannot be read.
 * Checkpoints wait until it can, or is forgotten. 0: none. */
uint32_t store_survey_awaits(const struct store *store);
/* What is wrong with the checkpoint's map, which no repair in place can fix; NULL: nothing. */
const char *store_broken(const struct store *store);

/* Verify the next few blocks of a pass over all images. Its position is kept with each checkpoint.
 * OK; BUSY: call again soon; EMPTY: a pass has ended, and `now_ms` is noted as its time. */
MUST_CHECK enum status store_scrub_step(struct store *store, uint64_t now_ms);
/* The next step begins a new pass, which reads lost blocks again. */
void store_scrub_restart(struct store *store);
struct store_scrub_facts {
    uint64_t ended_ms;     /* of the last whole pass, since 1970; 0: never */
    uint32_t done, blocks; /* of this pass */
};
void store_scrub_facts(const struct store *store, struct store_scrub_facts *out);

#endif
