/* The image of a world on this node, its page states, and its difference from epoch to epoch.
 *
 * Owns: the state of each page, the dirty list, the shadows, hash and check of each page, and the digest. The frames themselves belong
 * to the machine (page_frame). *Captured content* of a page is what the last closed-and-captured (host) or applied (standby) epoch
 * says it is: the frame of a CLEAN page, the shadow of a DIRTY or FROZEN one.
 *
 * Page states: ABSENT, CLEAN (read-only, equal to its captured content) -> DIRTY (writable, on the dirty list) -> FROZEN (read-only, belongs to
 * the epoch just closed, not captured yet) -> CLEAN. A write to a FROZEN page captures that one page first.
 * A *hot* page stays writable from epoch to epoch; its dirty bits tell whether it was written.
 * The shadow of a page that an epoch has changed is kept until the commit, to undo that epoch.
 *
 * The image is a cache of its source (docs/storage.md). Any call that can give a page a frame can
 * evict others, except those that are unsaved, DIRTY, FROZEN, held or reserved. Such calls fail as
 * image_fetch does. No cost depends on the world's size.
 *
 * Promises: no allocation after init; freeze is O(dirty); silent stores never enter a delta; all-zero pages count as absent in delta
 * and digest (ONE-STORY does not see who touched a page). Applying a delta twice is harmless.
 * Called by replicate/world (host side) and replicate/node (standby side), from the event loop only. */
#ifndef EIDOLON_REPLICATE_IMAGE_H
#define EIDOLON_REPLICATE_IMAGE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "include/disk/hash64.h"
#include "include/machine.h"
#include "include/status.h"
#include "replicate/limits.h"
#include "replicate/world/image/page_source.h"

struct image;

/* The hash of a page's content (not NULL, not all zero: that one is 0 by definition). Never 0. */
static inline uint64_t image_hash_content(uint32_t page, const uint8_t *content)
{
    uint64_t hash = hash64(page, content, REPLICATE_PAGE_BYTES);
    return hash != 0 ? hash : 1;
}

struct delta_writer; /* replicate/world/image/delta.h */

/* Called just before the captured content of `page` changes, with that content (4096 bytes; NULL: absent or all zero). The
 * checkpoint copies the page out if it still needs it. Also NULL for a saved page that was never
 * read, which no checkpoint needs. */
typedef void image_before_change_fn(void *context, uint32_t page, const uint8_t *captured);

/* Rights of a page while clean/read-only and while dirty come from the world's segments. Returns PAGE_NONE outside every
 * segment. */
typedef enum page_rights image_segment_rights_fn(void *context, uint32_t page);

struct image_config {
    const struct machine *machine;      /* borrowed for the image's life */
    image_before_change_fn *before_change;
    image_segment_rights_fn *segment_rights;
    void *context;
    struct page_source source;          /* zeros: there is no checkpoint, and nothing is evicted */
};

/* Reserve everything and start with an empty image (every page absent, digest 0). NO_MEMORY: the machine has not that much. */
MUST_CHECK enum status image_create(struct image **out, const struct image_config *config);

/* -- paging -- */

/* The image is now what its source has, without before_change. Saved pages keep their frames unless
 * they are `stale`; NULL: all are. O(frames). */
void image_restart(struct image *image, const struct image_sums *sums,
                   const struct stale_pages *stale);
/* Make the content of `page` known: it gets a frame unless it is zeros. BUSY, CORRUPT, IO_ERROR: as
 * the source. NO_MEMORY: no frame can be freed before a checkpoint. */
MUST_CHECK enum status image_fetch(struct image *image, uint32_t page);
/* Is it known? Only then do image_captured, image_page_hash and image_page_check tell anything. */
bool image_knows(const struct image *image, uint32_t page);
/* The pages whose captured content has changed since the last durable checkpoint began, in any
 * order. All are known, and stay so. Returns their count, at most UNSAVED_PAGES_MAX. */
uint32_t image_list_unsaved(const struct image *image, uint32_t *pages);
/* Called by the store: a checkpoint of those pages begins; it has ended. If it is `saved`, the source
 * has them as they were at its beginning. */
void image_checkpoint_begun(struct image *image);
void image_checkpoint_ended(struct image *image, bool saved);

/* As image_fetch, with `ahead` for the source. A page of zeros takes no room, and may stay unknown. */
MUST_CHECK enum status image_prefetch(struct image *image, uint32_t page, uint32_t ahead);
/* The page at which the last call failed with a status of the source. */
uint32_t image_missed(const struct image *image);
/* Do the cached pages add up to the source's count and digest? Then all others are zeros. */
bool image_is_complete(const struct image *image);
/* As the source's `next`; EMPTY also if the image is complete. */
MUST_CHECK enum status image_next_stored(struct image *image, uint32_t from, uint32_t *page);
/* Fetch it and keep it until image_restart drops it. Writing to it needs no room. */
MUST_CHECK enum status image_hold(struct image *image, uint32_t page, uint32_t ahead);
/* The same until image_release, an undo or the next delta; at most DIRTY_PAGES_MAX pages. */
MUST_CHECK enum status image_reserve(struct image *image, uint32_t page);
void image_release(struct image *image);

/* Could all pages in use be resident, with some frames to spare? */
bool image_fits(const struct image *image);
/* Pages that can be fetched without an eviction. */
uint32_t image_free_frames(const struct image *image);
/* Saved pages that may still change or be reserved: now, and if none had. */
uint32_t image_room(const struct image *image);
uint32_t image_room_max(const struct image *image);
/* How much the unsaved pages call for a checkpoint; each level includes the lower ones. */
enum image_pressure { IMAGE_CALM, IMAGE_WANTS_CHECKPOINT, IMAGE_URGENT, IMAGE_THROTTLED };
enum image_pressure image_pressure(const struct image *image);
/* Is the page saved, not locked, and not written since it was read? Only those are throttled. */
bool image_is_first_write(const struct image *image, uint32_t page);

/* Can the page be touched without an eviction, a read or a checkpoint? */
bool image_can_grant(const struct image *image, uint32_t page, bool write);
/* An eviction needs stopped cores (include/machine_cores.h). If one is late, the call that needed
 * the frame is BUSY, and the eviction is owed until image_finish_eviction. */
bool image_owes_eviction(const struct image *image);
void image_finish_eviction(struct image *image);

/* Learn from the machine which pages were used. Each eviction does so, too. */
void image_sweep(struct image *image);
/* Treat a cached page as one that is used again and again; `is_own`: by the world's own code. */
void image_favour(struct image *image, uint32_t page, bool is_own);
/* Such pages, the most recently used first. Returns their count. O(count_max). */
uint32_t image_list_warm(const struct image *image, uint32_t *pages, uint32_t count_max);

struct image_facts {
    uint32_t used;                      /* pages that are not zeros */
    uint32_t frames, resident, unsaved;
    uint64_t reads, evictions;          /* pages, since image_create */
    uint32_t borrowed;                  /* frames that are shadows now */
    uint64_t dropped_frames;            /* they failed verification, and the source had the page */
    uint64_t unseen_writes;             /* hot pages that changed although no dirty bit was set */
};
void image_facts(const struct image *image, struct image_facts *out);

/* -- content -- */

/* Captured content of `page`, or NULL if absent. Borrowed until the next call that changes the image. */
const uint8_t *image_captured(const struct image *image, uint32_t page);
/* Hash of the captured content: image_hash_content, or 0 for an absent or all-zero page. O(1). */
uint64_t image_page_hash(const struct image *image, uint32_t page);
/* The same for its page_check, which tells contents apart that have the same hash. O(1). */
uint32_t image_page_check(const struct image *image, uint32_t page);
/* Sum of all page hashes modulo 2^64. O(1). The world record is not in it: the caller adds world_record_hash. */
uint64_t image_digest(const struct image *image);
/* Sum of all page checks. O(1). */
uint64_t image_checks(const struct image *image);
/* Recompute the check of `page` from its captured content and compare. CORRUPT: a bit flipped in
 * memory. */
MUST_CHECK enum status image_scrub_page(const struct image *image, uint32_t page);
/* The same for the frame after *cursor, which begins at 0 and advances. A damaged frame is dropped
 * if the source has its page; otherwise image_is_damaged. EMPTY: the pass is over; *cursor is 0.
 * BUSY: a core is late; call again. */
MUST_CHECK enum status image_scrub_step(struct image *image, uint32_t *cursor);
/* Has a page failed verification that cannot be read again? Then no further delta may be submitted,
 * and the node has to restart. The capture verifies each shadow, and so does an undo. */
bool image_is_damaged(const struct image *image);

/* -- host: the open epoch -- */

/* The world (or the kernel on its behalf) is about to write to `page`; its segment allows it. Makes it present, shadowed, DIRTY, writable.
 * FULL: image_write_room is 0: close the epoch, or wait for a commit. NO_MEMORY: no frame left. */
MUST_CHECK enum status image_touch_write(struct image *image, uint32_t page);
/* The world reads a page: give it a frame. NO_MEMORY: no frame left. */
MUST_CHECK enum status image_touch_read(struct image *image, uint32_t page);
/* Copy bytes into the image with dirty marking; offset counts from ABI_WORLD_BASE; may cross pages. All or nothing.
 * INVALID: out of range. FULL, NO_MEMORY: as above, nothing written; but some of the pages may be
 * DIRTY. */
MUST_CHECK enum status image_write(struct image *image, uint64_t offset, const void *data, size_t bytes);
/* Copy the current content out; absent pages read as zero. INVALID: out of range.
 * BUSY: a page has to be fetched first. */
MUST_CHECK enum status image_read(const struct image *image, uint64_t offset, void *data, size_t bytes);
/* Does the page hold nothing but zeros now? Reads only the map. */
MUST_CHECK enum status image_is_zero(struct image *image, uint32_t page, bool *is_zero);
/* Zeros in place of what it holds, with dirty marking. Reads only the map. As image_touch_write. */
MUST_CHECK enum status image_make_zero(struct image *image, uint32_t page);
/* Those of the open epoch, with the hot ones. */
uint32_t image_dirty_pages(const struct image *image);
bool image_is_dirty(const struct image *image, uint32_t page);
/* The bound on image_dirty_pages: up to EPOCH_PAGES_WIDE, and at first DIRTY_PAGES_MAX. */
void image_limit_dirty(struct image *image, uint32_t pages);
/* So many more pages can become DIRTY, by that bound and by the shadows that are left. */
uint32_t image_write_room(const struct image *image);
/* Are shadows and frames plentiful enough for EPOCH_STEP_PAGES more? */
bool image_has_spare(const struct image *image);
/* The size of the open epoch's delta, from EPOCH_SAMPLES samples. */
size_t image_estimate_delta(const struct image *image);

/* The bytes from `offset` to the end of its page, to be changed in place. NULL: it is not DIRTY. */
void *image_dirty_bytes(struct image *image, uint64_t offset);

/* Which pages stay hot at a freeze: up to `pages` that one of the `epochs` epochs before has written. */
struct image_hot {
    uint32_t pages, epochs;
};

/* False: the last capture has not ended, or too many changed pages wait for their commits. */
bool image_can_freeze(const struct image *image);
/* Close the epoch: DIRTY pages become FROZEN, and read-only unless they are hot. Captured pages are
 * appended to `delta`, which is borrowed until the capture ends. O(dirty). */
void image_freeze(struct image *image, struct delta_writer *delta, struct image_hot hot);
/* Is a capture of more than DIRTY_PAGES_MAX pages under way? */
bool image_capture_is_large(const struct image *image);
/* The world must not run during such a capture, nor while a FROZEN page is writable. */
bool image_capture_excludes_world(const struct image *image);
/* Capture up to `pages_max` frozen pages. True: none is left. (A write to a FROZEN page may have captured some already.) */
bool image_capture_step(struct image *image, uint32_t pages_max);
/* Jobs that other cores have done for captures. */
uint64_t image_jobs_count(const struct image *image);
/* The oldest closed epoch is captured and committed: its shadows become free. */
void image_commit(struct image *image);

/* -- host: step-down -- */

/* Take back the open epoch and what is FROZEN but not captured; pages first touched in it vanish. */
void image_undo_open(struct image *image);
/* After that: take back all that was captured and not committed. No checkpoint may have begun since
 * its freeze. Reads nothing. */
void image_undo_closed(struct image *image);

/* -- standby -- */

/* Apply the page items of a delta (struct delta: items, item_bytes), checked entirely before anything changes. No DIRTY or FROZEN page may exist.
 * TRUNCATED/INVALID: malformed, nothing changed. NO_MEMORY: no frame left; see image_is_torn. */
MUST_CHECK enum status image_apply(struct image *image, const uint8_t *items, size_t bytes);
/* The same in three stages. BUSY: call the stages again with the same items, or image_release; those
 * that have ended return OK at once. This one checks the items, and fetches and reserves their pages. */
MUST_CHECK enum status image_prepare(struct image *image, const uint8_t *items, size_t bytes);
/* As image_scrub_page for those pages, DIRTY_PAGES_MAX at a time. STALE: a damaged frame was
 * dropped, as the source has its page; begin again. */
MUST_CHECK enum status image_scrub_prepared(struct image *image);
/* Changes DIRTY_PAGES_MAX pages at a time. */
MUST_CHECK enum status image_apply_prepared(struct image *image);
/* Has it applied only a part of a delta? It must then be neither a checkpoint nor run. */
bool image_is_torn(const struct image *image);
/* The items that it has just applied were only a part: it is torn until the next ones end. */
void image_tear(struct image *image);
/* Put a whole page (content verified by the caller). NULL: it becomes absent. */
MUST_CHECK enum status image_put_page(struct image *image, uint32_t page, const uint8_t *content);
/* Every page becomes absent, whatever its state, also in the source; digest 0. */
void image_clear(struct image *image);
/* Set the machine's rights of every present page from its segment (after the segments changed). No DIRTY or FROZEN page may exist. */
void image_refresh_rights(struct image *image);
/* Number of present (non-zero or touched) pages. */
uint32_t image_present_pages(const struct image *image);

/* All invariants: lists, states, hashes against contents (O(frames)). For tests and the simulator. */
void image_check(const struct image *image);

#endif
