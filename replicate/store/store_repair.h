/* Damage in a page store: finding it, and repairing pages in place.
 *
 * Every read of a page that does not verify is noted here. A repair seals the same content with the
 * nonce of the page's reference, so the block is again what every image that shares it expects. */
#ifndef EIDOLON_REPLICATE_STORE_REPAIR_H
#define EIDOLON_REPLICATE_STORE_REPAIR_H

#include "replicate/store/store.h"

struct store_damage {
    uint32_t page, slot;
    struct page_sums sums;
};

/* The oldest damaged page whose repair has neither begun nor been given up. False: none. */
bool store_damage_next(const struct store *store, struct store_damage *out);
/* OK: the write has begun. BUSY: call again soon. STALE: the slot is no longer in use.
 * CORRUPT: `content` is not that page's. */
MUST_CHECK enum status store_repair(struct store *store, const struct store_damage *damage,
                                    const uint8_t *content);
/* Nobody has that content. */
void store_damage_give_up(struct store *store, const struct store_damage *damage);
/* Pages that were given up count as damaged again when they are read next. */
void store_damage_retry(struct store *store);
/* Is a repair of `page` still to come, or under way? Only with `awaits_repairs`. */
bool store_repairs(const struct store *store, uint32_t page);
/* Look for that content in all images, for a peer. NOT_FOUND. BUSY: call again with the same
 * *cursor, which begins at 0. */
MUST_CHECK enum status store_find_content(struct store *store, uint32_t page,
                                          const struct page_sums *sums, uint32_t *cursor,
                                          uint8_t *content);
/* What is wrong with the checkpoint's map, which no repair of a page can fix; NULL: nothing. */
const char *store_broken(const struct store *store);

/* Verify the next few blocks of a pass over all images. Its position is kept with each checkpoint.
 * OK; BUSY: call again soon; EMPTY: a pass has ended, and `now_ms` is noted as its time. */
MUST_CHECK enum status store_scrub_step(struct store *store, uint64_t now_ms);
/* The next step begins a new pass. */
void store_scrub_restart(struct store *store);
struct store_scrub_facts {
    uint64_t ended_ms;     /* of the last whole pass, since 1970; 0: never */
    uint32_t done, blocks; /* of this pass */
};
void store_scrub_facts(const struct store *store, struct store_scrub_facts *out);

#endif
