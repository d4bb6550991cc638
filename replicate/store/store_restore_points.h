/* Restore points (`moment` in identifiers) in the page store (replicate/store/store.h).
 *
 * Owns the *table*: the list of restore points as of the checkpoint, and the location of each image
 * that this disk has. An image is the map of a former checkpoint. It shares all unchanged blocks,
 * so keeping it writes only the table.
 *
 * Guarantees: one superblock makes table and checkpoint durable together. Without restore points
 * there is no table, and the disk has version 2. An image that cannot be read keeps its slots,
 * and affects nothing else.
 *
 * To read one, as the command does: store_open; store_moments; store_moment_load until it is not
 * BUSY; store_moment_pin; then store_pinned and store_pinned_source. */
#ifndef REPLICATE_STORE_STORE_RESTORE_POINTS_H
#define REPLICATE_STORE_STORE_RESTORE_POINTS_H

#include "replicate/store/store_transfer.h"
#include "replicate/world/restore_point_list.h"

/* -- the table -- */
/* The list as of store_checkpoint. Borrowed; it changes with the checkpoint. */
const struct moment_list *store_moments(const struct store *store);
/* The list as of store_pinned, if that is a checkpoint. */
const struct moment_list *store_pinned_moments(const struct store *store);
/* Set the list (copied) for later checkpoints and installs. A checkpoint becomes the image of a
 * restore point with the same epoch and digest. */
void store_tell_moments(struct store *store, const struct moment_list *list);
/* Whether the restore point's whole image is durable here. */
bool store_keeps_point(const struct store *store, uint32_t number);
/* ... and not *damaged*: its record is lost, or a map node that cannot be rebuilt, such as its
 * root. A damaged one can be installed again. */
bool store_moment_held(const struct store *store, uint32_t number);
/* A counter that grows whenever an image is added, removed, damaged or readable again. */
uint64_t store_moments_changes(const struct store *store);
/* Drop the image from this disk; upkeep frees its slots. */
void store_moment_forget(struct store *store, uint32_t number);
/* For a checkpoint that finds no room. True: slots are being freed without the loss of a restore
 * point, so try again soon. Forgets an image that is incomplete or no longer listed. */
bool store_reclaim(struct store *store);
/* Whether a job may begin: none is running, and the free slots are known. */
bool store_idle(const struct store *store);
/* Could the checkpoint under way end with FULL, if one more epoch changed the image now? */
bool store_copies_short(const struct store *store);

/* -- room -- */
/* Would a checkpoint of `image` fit now, and a rewind after it, and leave `spare` free slots? The
 * store must be idle. O(unsaved pages). */
bool store_checkpoint_fits(struct store *store, const struct image *image, uint32_t spare);
/* Slots that should stay free for the next checkpoint. */
uint32_t store_headroom_slots(const struct store *store);
/* The slots that only restore points use, and their limit: all that neither the checkpoint nor its
 * headroom needs. */
uint32_t store_points_slots(const struct store *store);
uint32_t store_points_slots_max(const struct store *store);
/* The slots that it shares with neither the checkpoint nor the next one, as upkeep measured. */
uint32_t store_moment_slots(const struct store *store, uint32_t number);

/* -- using an image --
 * A loaded image blocks checkpoints, so hold it briefly. There is one user at a time, identified by
 * `who` (any address). Each use ends with _unload, _pin or _go_back. */
/* A bounded step. OK: it is loaded. BUSY: not yet, or the store does something else; call again soon.
 * NOT_FOUND: this disk does not have it. CORRUPT: it does not verify or cannot be read. */
MUST_CHECK enum status store_moment_load(struct store *store, const void *who, uint32_t number);
/* Does nothing unless `who` is the current user. */
void store_moment_unload(struct store *store, const void *who);
/* Pin the loaded image instead of store_pin's checkpoint. It has no Raft members or index. */
void store_moment_pin(struct store *store);
/* A bounded step of verifying the loaded image's pages that the checkpoint lacks, up to
 * MOMENTS_VERIFIED_MAX. OK: all verify. BUSY and CORRUPT: as store_moment_load. */
MUST_CHECK enum status store_moment_verify(struct store *store);
/* The same for one page and the map nodes above it, even if the checkpoint shares them.
 * `content`, unless NULL, gets the page. */
MUST_CHECK enum status store_point_read_page(struct store *store, uint32_t page, uint8_t *content);
/* Rewind: begin a checkpoint of the loaded image, as `rewind` specifies, with the log position and
 * members of `place`. store_checkpoint_step continues it. No page is written.
 * BUSY: call again soon. NO_SPACE, IO_ERROR: as store_checkpoint_begin; the image is unloaded. */
MUST_CHECK enum status store_moment_go_back(struct store *store, const struct checkpoint *place,
                                            const struct moment_rewind *rewind);

/* -- taking an image from a peer -- */
/* As store_install_begin, for restore point `number`; the checkpoint is unchanged. Pages that it or
 * the nearest image has are not fetched. STALE: `number` is not listed, or already held. A step
 * fails with NO_SPACE if too little would be left for a checkpoint. */
MUST_CHECK enum status store_moment_install(struct store *store, uint32_t number,
                                            const struct checkpoint *moment,
                                            const struct store_outlines *outlines);

#endif
