/* What the files of the image share: image.c (content, writes), image_capture.c (closing an epoch),
 * image_shadows.c (old content, undo), image_follower.c (deltas), image_cache.c (entries,
 * eviction), image_paging.c (source, checkpoints), image_jobs.c, image_locks.c, image_check.c. */
#ifndef EIDOLON_REPLICATE_IMAGE_PRIVATE_H
#define EIDOLON_REPLICATE_IMAGE_PRIVATE_H

#include "include/abi/locks.h"
#include "include/machine_cores.h"
#include "replicate/world/image/delta.h"
#include "replicate/world/image/image.h"
#include "replicate/world/image/lookahead.h"
#include "replicate/world/image/page_check.h"

/* ABSENT (zeros) and STORED (only the sums are here) have no frame. */
enum page_state { PAGE_ABSENT, PAGE_STORED, PAGE_CLEAN, PAGE_DIRTY, PAGE_FROZEN };

enum page_heat {
    HEAT_SPARE, /* has no content that is worth keeping */
    HEAT_NEW,
    HEAT_SEEN,  /* used in one period between sweeps */
    HEAT_AGAIN, /* ... in several */
    HEAT_OWN,   /* ... by the world's own code */
};

/* Each entry is in one queue, oldest first. Eviction takes from the first four. */
enum page_queue {
    QUEUE_SPARE,
    QUEUE_ONCE,
    QUEUE_AGAIN,
    QUEUE_OWN,
    QUEUE_LOCKED, /* evicted only as a last resort */
    QUEUE_PINNED, /* saved, but DIRTY, FROZEN or reserved */
    QUEUE_UNSAVED,
    QUEUE_HELD,
    QUEUE_HELD_UNSAVED,
    QUEUE_FREE,
    QUEUES,
};

/* Entries are numbered from 1, so that memory that was never used stays zeros. */
#define ENTRY_NONE 0u

struct page {
    uint64_t hash;
    uint8_t *frame, *shadow;
    uint32_t number;
    uint32_t chain;          /* the next entry of its bucket */
    uint32_t previous, next; /* in its queue */
    uint32_t check;          /* page_check; 0 as `hash` */
    uint32_t generation;     /* of its last change; 0: the source has it */
    uint16_t written;        /* `freezes` at the end of the last epoch that wrote to it */
    uint8_t state, queue, heat;
    uint8_t swept;  /* the low bits of `sweeps` at its last use */
    uint8_t rights; /* of its segment */
    bool is_held : 1, is_reserved : 1;
    bool was_written : 1; /* since it was read or discarded */
    bool is_touched : 1;  /* known to be written since its last capture */
    bool is_hot : 1;      /* FROZEN, but writable: its capture makes it DIRTY again */
    bool is_locked : 1;
    bool lock_parity : 1; /* of the last pass that met it */
    bool is_verified : 1; /* its shadow has matched its sums */
};

struct queue {
    uint32_t oldest, newest, count;
};

/* A page as it was before a closed epoch. Without a shadow it was zeros, or is in the source. */
struct old_page {
    uint8_t *shadow;
    union {
        uint64_t lines; /* with a shadow: it has these, one after the other */
        uint64_t hash;  /* without one */
    };
    uint32_t check, number;
    uint16_t freeze;  /* `freezes` of that epoch */
    bool owns_shadow; /* later ones of that epoch may have their lines in it, too */
};

/* Of the delta that is being applied. */
enum apply_stage { APPLY_NONE, APPLY_LOADING, APPLY_SCRUBBING, APPLY_CHANGING };

/* An item of the delta that is being applied. */
struct change {
    struct page_item item;
    struct page *entry;
    bool gets_frame;
};

/* replicate/world/image/image_locks.h */
struct image_locks {
    struct abi_locks table;
    uint32_t count, zeros; /* locked entries; those of them whose hash is 0 */
    uint32_t excess;
    uint64_t evictions;
    bool needs_pass, is_in_pass;
    /* Of the current pass: */
    bool parity;
    uint32_t next, swept; /* the next page of the table; then the last entry that was looked at */
    uint32_t unmet;       /* locked entries with the other parity */
    uint32_t refused;     /* pages, at the bound */
};

struct image {
    const struct machine *machine;
    struct image_config config;
    uint32_t pages_max;
    uint16_t freezes, commits; /* they wrap */
    uint64_t digest, checks;  /* sums of hashes and of checks */
    uint32_t used;            /* pages that are not zeros */
    uint32_t uncached;        /* those of them without an entry, */
    uint64_t uncached_digest; /* ... and their share of the digest */

    struct page *entries;
    uint32_t entries_max, entries_made;
    uint32_t *buckets;
    uint32_t bucket_bits;
    struct queue queues[QUEUES];
    uint32_t frames;
    uint32_t sweeps, added_since_sweep;
    uint32_t missed;
    uint64_t reads, evictions;
    struct image_locks locks;

    uint32_t generation; /* of changes now; the checkpoint under way has all others */
    bool is_starved;     /* a change was refused, and no checkpoint has ended since */
    bool owes_eviction;

    struct page *reserved[EPOCH_PAGES_WIDE];
    uint32_t reserved_count;
    struct change changes[EPOCH_PAGES_WIDE];
    uint32_t change_count, change_next; /* the stage has dealt with those before the next */
    enum apply_stage stage;
    bool is_torn;

    struct page *dirty[EPOCH_PAGES_WIDE];
    uint32_t dirty_count, dirty_max;
    struct page *frozen[EPOCH_PAGES_WIDE];
    uint32_t frozen_count, frozen_next, frozen_left, hot_left;
    struct delta_writer *delta; /* of the frozen epoch */
    struct lookahead *ahead;    /* over `frozen` */
    uint64_t unseen_writes, dropped_frames;
    bool is_damaged;

    uint8_t *own_shadows;
    uint8_t *free_shadows[SHADOW_PAGES_OWN];
    uint32_t free_count, borrowed;
    struct old_page old_pages[UNDO_PAGES_MAX]; /* a ring, oldest first */
    uint32_t old_first, old_count;
    uint8_t *old_lines;      /* where the frozen epoch puts the next ones, */
    uint32_t old_lines_left; /* ... and how many fit there */

    _Alignas(64) uint8_t scratch[REPLICATE_PAGE_BYTES];
};

/* Neighbouring pages have neighbouring buckets, which saves TLB misses. */
static inline uint32_t *image_bucket(const struct image *image, uint32_t page)
{
    const uint32_t mixed = page + (page >> image->bucket_bits) * 0x9e3779b1u;
    return &image->buckets[mixed & ((1u << image->bucket_bits) - 1)];
}

/* NULL: it has none. */
static inline struct page *image_entry(const struct image *image, uint32_t page)
{
    for (uint32_t at = *image_bucket(image, page); at != ENTRY_NONE;
         at = image->entries[at].chain) {
        if (image->entries[at].number == page) {
            return &image->entries[at];
        }
    }
    return NULL;
}

static inline bool image_has_source(const struct image *image)
{
    return image->config.source.read != NULL;
}

/* Is its captured content only in the source? Also true after a discard that did not read it. */
static inline bool image_entry_is_unread(const struct page *entry)
{
    return entry->hash != 0 && entry->state != PAGE_CLEAN && entry->shadow == NULL;
}

/* Must its capture verify its shadow? A bit that flips in a verified one only makes the delta
 * longer, and an undo or a checkpoint would notice it. But it must not pass for an unseen write. */
static inline bool image_shadow_is_in_doubt(const struct page *entry)
{
    return entry->shadow != NULL && !(entry->is_verified && entry->is_touched);
}

/* Overlaps the page's TLB miss with other work, and starts the processor's own prefetcher. More
 * lines gain nothing. `content` may be NULL. */
static inline void page_prefetch(const uint8_t *content)
{
    __builtin_prefetch(content, 0, 2);
    __builtin_prefetch((const void *)((uintptr_t)content + REPLICATE_LINE_BYTES), 0, 2);
}

/* Does changing it take one of image_room? `entry` may be NULL. */
static inline bool image_entry_needs_room(const struct page *entry)
{
    return entry == NULL || entry->queue < QUEUE_PINNED;
}

/* -- image.c -- */

void image_set_state(struct image *image, struct page *entry, enum page_state state);
/* Set the machine's rights from segment and state: the world may write only to DIRTY pages. */
void image_protect_page(struct image *image, const struct page *entry);
void image_flush_rights(struct image *image);
/* As image_captured. */
const uint8_t *image_entry_captured(const struct page *entry);
void image_set_sums(struct image *image, struct page *entry, uint64_t hash, uint32_t check);
/* `content` NULL: zeros. */
struct page_sums image_sums_of(uint32_t page, const uint8_t *content);
/* The captured content has changed, and has these sums. The page is unsaved. */
void image_note_content(struct image *image, struct page *entry, struct page_sums sums);

/* -- image_capture.c -- */

/* The FROZEN page becomes CLEAN, or DIRTY if it stays hot. */
void image_capture_page(struct image *image, struct page *entry);

/* -- image_jobs.c -- */

struct comparison {
    struct page_items item; /* none: the page has not changed */
    struct page_sums sums;
    uint32_t shadow_check;
};

MUST_CHECK enum status image_jobs_create(struct image *image);
/* What a job has found for frozen[index], which is still FROZEN. NULL: nothing. */
const struct comparison *image_jobs_result(struct image *image, uint32_t index);

/* -- image_shadows.c -- */

MUST_CHECK enum status image_shadows_create(struct image *image);
/* Copy the frame of a DIRTY or FROZEN page into a new shadow; one must be free. It may evict. */
void image_shadow_take(struct image *image, struct page *entry);
/* Free its shadow, if any. */
void image_shadow_drop(struct image *image, struct page *entry);
/* The capture is about to change these `lines` of the page: its sums and its old content are kept
 * for an undo. Afterwards it has no shadow, or if it is hot perhaps one that equals its frame. */
void image_shadow_retire(struct image *image, struct page *entry, uint64_t lines);

/* -- image_cache.c -- */

MUST_CHECK enum status image_cache_create(struct image *image);
/* The most entries. Each counts as a frame, so an entry can always get one. */
uint32_t image_capacity(const struct image *image);
/* Evict if no frame is free. False: none can go. */
bool image_make_room(struct image *image);
/* An ABSENT or STORED entry for a page that has none. It may evict others. NULL: none can go. */
struct page *image_add_entry(struct image *image, uint32_t page, const struct page_sums *sums);
/* Forget an entry that is neither DIRTY, FROZEN nor reserved. The caller flushes the rights. */
void image_remove_entry(struct image *image, struct page *entry);
/* ABSENT, STORED -> CLEAN, with a frame of zeros. NO_MEMORY. */
MUST_CHECK enum status image_add_frame(struct image *image, struct page *entry);
/* CLEAN -> ABSENT or STORED, by its hash; nothing if it has no frame. */
void image_remove_frame(struct image *image, struct page *entry);
enum page_queue image_queue_for(const struct page *entry);
/* Call after each change of what image_queue_for depends on. */
void image_requeue(struct image *image, struct page *entry);
/* It was used. If also in an earlier period, it gets `heat`. */
void image_note_use(struct image *image, struct page *entry, enum page_heat heat);

/* -- image_locks.c -- */

/* Locks it if the resident part of the table lists it and the bound allows. Returns is_locked. */
bool image_lock_if_listed(struct image *image, struct page *entry);
/* It must be locked. */
void image_unlock_entry(struct image *image, struct page *entry);

/* -- image_paging.c. Statuses as image_fetch. -- */

/* The sums of a page that has no entry. */
MUST_CHECK enum status image_find(struct image *image, uint32_t page, struct page_sums *out);
/* Its entry, which may be STORED. */
MUST_CHECK enum status image_load_sums(struct image *image, uint32_t page, struct page **out);
/* Its entry, which is not STORED. */
MUST_CHECK enum status image_load(struct image *image, uint32_t page, uint32_t ahead,
                                  struct page **out);
/* May so many more pages be pinned? If not, a checkpoint is wanted. */
bool image_admits(struct image *image, uint32_t pages);
/* Can the pool do without one more frame? */
bool image_may_borrow(const struct image *image);
void image_reserve_entry(struct image *image, struct page *entry);
/* Its frame is damaged: drop that, if the source has the page. */
bool image_drop_damaged(struct image *image, struct page *entry);

#endif
