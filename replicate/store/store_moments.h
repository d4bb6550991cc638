/* The moments on a node's disk: the part of the page store (replicate/store/store.h) that keeps
 * them.
 *
 * Owns the *table*: the list of moments as of the checkpoint, and for each one where its image
 * stands, if this disk has it. An image is the map of a former checkpoint, so it shares all that has
 * not changed since, and keeping it writes nothing but the table.
 *
 * Promises: table and checkpoint become durable together, by one superblock. Without moments there is
 * no table, and the disk is of version 2. An image that does not verify is forgotten and harms nothing
 * else.
 *
 * To read a moment, as the command does: store_open; store_moments; store_moment_load until it is not
 * BUSY; store_moment_pin; then store_pinned and store_pinned_source. */
#ifndef EIDOLON_REPLICATE_STORE_MOMENTS_H
#define EIDOLON_REPLICATE_STORE_MOMENTS_H

#include "replicate/store/store_transfer.h"
#include "replicate/world/moment_list.h"

/* -- the table -- */
/* The list as of store_checkpoint. Borrowed; it changes with the checkpoint. */
const struct moment_list *store_moments(const struct store *store);
/* The same of store_pinned, if that is a checkpoint. */
const struct moment_list *store_pinned_moments(const struct store *store);
/* The list of the checkpoints and installs that begin from now on; copied. A moment of it whose epoch
 * and digest are the checkpoint's gets that for its image. */
void store_tell_moments(struct store *store, const struct moment_list *list);
/* Is the whole image of this moment durable here? */
bool store_moment_held(const struct store *store, uint32_t number);
/* Grows whenever an image comes or goes. */
uint64_t store_moments_changes(const struct store *store);
/* This disk does without its image from now on; upkeep frees what it took. */
void store_moment_forget(struct store *store, uint32_t number);
/* For a checkpoint that finds no room. True: slots are being freed without the loss of a restore
 * point, so try again soon. Forgets an image that is incomplete or no longer listed. */
bool store_reclaim(struct store *store);
/* Nothing is under way, and it is known which slots are free: something may begin. */
bool store_idle(const struct store *store);
/* Could the checkpoint under way end with FULL, if one more epoch changed the image now? */
bool store_copies_short(const struct store *store);

/* -- room -- */
/* Would a checkpoint of `image` fit now, and a rewind after it, and leave `spare` free slots? The
 * store must be idle. O(unsaved pages). */
bool store_checkpoint_fits(struct store *store, const struct image *image, uint32_t spare);
/* Slots that should stay free for the next checkpoint. */
uint32_t store_headroom_slots(const struct store *store);
/* Slots that moments take beside the checkpoint, and how many there are for them: all that neither
 * the checkpoint nor its headroom needs. */
uint32_t store_moments_slots(const struct store *store);
uint32_t store_moments_slots_max(const struct store *store);
/* Those of one, which neither the checkpoint nor the next moment has, as upkeep measured. */
uint32_t store_moment_slots(const struct store *store, uint32_t number);

/* -- using an image --
 * It takes the place of a checkpoint under way: so it is for one user at a time, `who`
 * (any address), and for a short while. Each use ends by _unload, _pin or _go_back. */
/* A bounded step. OK: it is loaded. BUSY: not yet, or the store does something else; call again soon.
 * NOT_FOUND: this disk does not have it. CORRUPT: it does not verify or cannot be read, and is
 * forgotten. */
MUST_CHECK enum status store_moment_load(struct store *store, const void *who, uint32_t number);
/* Nothing if `who` loads none. */
void store_moment_unload(struct store *store, const void *who);
/* The loaded moment takes the place of store_pin's checkpoint. It has no members and no index. */
void store_moment_pin(struct store *store);
/* A bounded step of reading those pages of the loaded moment that the checkpoint lacks, up to
 * MOMENTS_VERIFIED_MAX. OK: all verify. BUSY and CORRUPT: as store_moment_load. */
MUST_CHECK enum status store_moment_verify(struct store *store);
/* Begin a checkpoint that has the loaded moment's pages, as `rewind` says, at the place of the log
 * and with the members that `place` has; store_checkpoint_step goes on with it. No page is written.
 * BUSY: call again soon. NO_SPACE, IO_ERROR: as store_checkpoint_begin; the moment is unloaded. */
MUST_CHECK enum status store_moment_go_back(struct store *store, const struct checkpoint *place,
                                            const struct moment_rewind *rewind);

/* -- taking an image from a peer -- */
/* As store_install_begin, for the moment `number`; the checkpoint stays as it is. What it or the
 * nearest image has is not missing. STALE: the list has no such moment, or it is held. A step ends
 * with NO_SPACE if too little would be left for a checkpoint. */
MUST_CHECK enum status store_moment_install(struct store *store, uint32_t number,
                                            const struct checkpoint *moment,
                                            const struct store_outlines *outlines);

#endif
