/* The page store: a node's on-disk checkpoint of the standby image, and the superblocks.
 *
 * Owns: both superblocks, the slots behind store_offset, the map (a tree of sealed nodes from page number to slot, hash, nonce and tag;
 * replicate/store/store_format.h).
 *
 * Promises: a checkpoint is complete or not there (NO-TEAR): pages into free slots, changed map nodes into free slots, flush, superblock, flush;
 * only then are old slots free. No sealed byte is used before its tag, held by its parent up to the superblock, is verified (VERIFY). Work is
 * in bounded steps at a bounded rate; at most STORE_REQUESTS_MAX + 2 writes and STORE_READS_MAX reads are outstanding (BOUND). A pinned checkpoint's slots are not freed.
 * Blocks are sealed with the cluster's key without a node's name, so that a sealed page can be sent to and stored by another node as it is. */
#ifndef EIDOLON_REPLICATE_STORE_H
#define EIDOLON_REPLICATE_STORE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "crypto/seal.h"
#include "include/disk/format.h"
#include "include/machine.h"
#include "include/status.h"
#include "replicate/world/image/image.h"
#include "replicate/world/image/world_record.h"

struct store;

enum { STORE_BLOCK_BYTES = 4096, STORE_CACHED_NODES_MIN = 48 };

/* What a checkpoint stands for. */
struct checkpoint {
    uint64_t raft_index, raft_term;   /* last entry covered */
    uint64_t configuration_index;
    uint32_t member_count;
    struct disk_member members[DISK_MEMBERS_MAX];
    uint64_t epoch;
    uint64_t digest;
    struct world_record record;       /* life NONE when epoch is 0 */
};

/* A sealed page as it stands in a slot and travels to a peer. */
struct sealed_page {
    uint32_t page;
    uint32_t is_lost; /* 1: no node has the content, and `cipher` is zeros */
    uint64_t hash;                    /* image_page_hash of the content */
    uint8_t nonce[24];
    uint8_t tag[16];
    uint8_t cipher[STORE_BLOCK_BYTES];
};

enum store_disk { STORE_DISK_OK, STORE_DISK_BLANK, STORE_DISK_CORRUPT, STORE_DISK_FOREIGN, STORE_DISK_SMALL, STORE_DISK_FAILED };

struct store_config {
    const struct machine *machine;
    const struct seal_keys *keys;
    uint8_t cluster_id[16];
    uint32_t node_number;
    uint32_t world_pages_max;
    bool synchronous;                 /* reads use block_read and are never BUSY; nothing is paced */
    bool awaits_repairs;              /* the caller repairs or gives up each damaged page (store_repair.h) */
    uint32_t cached_nodes;            /* of maps, at least STORE_CACHED_NODES_MIN; 0: by the world's size */
    uint32_t round_pages;             /* of one round of an install or import, at least 128; 0: the most */
};

MUST_CHECK enum status store_create(struct store **out, const struct store_config *config);

/* Read superblocks, record, table and the root of the map. Synchronous, at boot. *disk says what was found; for CORRUPT and FOREIGN `reason`
 * says what exactly. Returns OK whenever *disk could be told. */
MUST_CHECK enum status store_open(struct store *store, enum store_disk *disk, char reason[REASON_BYTES_MAX]);
/* Make this disk a stranger's under a new incarnation (blank, or given up as corrupt): both superblocks anew, `joining` = 1, empty checkpoint, no votes.
 * Synchronous write and flush, at boot or on removal. */
MUST_CHECK enum status store_adopt(struct store *store, uint64_t incarnation);
/* The same, but the next install builds on the pages that can still be read. Open the store again. */
MUST_CHECK enum status store_rejoin(struct store *store, uint64_t incarnation);
/* Is all that ever happened to this disk that it was blank and asked to join? */
bool store_only_joined(const struct store *store);
/* Make this disk, which has no state, one of a new cluster of `nodes` nodes, as `eidolon create` does. `incarnations`: that of node 1 first; borrowed.
 * As store_adopt otherwise. */
MUST_CHECK enum status store_begin(struct store *store, const uint64_t *incarnations, unsigned nodes);
/* Raise both superblocks to DISK_VERSION if they are older, so that no kernel takes what it cannot
 * decrypt for damage. Call it before the log or the store is written. Synchronous.
 * BUSY: a commit is writing them. IO_ERROR: the store has failed. */
MUST_CHECK enum status store_finalize(struct store *store);
/* The same with the version that promises a roster. It lasts as long as the incarnation. */
MUST_CHECK enum status store_mark_roster(struct store *store);

const struct disk_superblock *store_superblock(const struct store *store);
const struct checkpoint *store_checkpoint(const struct store *store);

/* -- the pages of an image --
 * An image in memory holds changes to a *base*: the checkpoint that it was loaded from, or its own
 * last one. An install or a rewind changes the checkpoint, but not the base. */
/* The pages of the base. Valid for ever. */
struct page_source store_source(struct store *store);
/* The pages of the base that the checkpoint does not share, for an image_restart in the same step of
 * the loop. *out is borrowed; NULL: they are too many, or cannot be told. BUSY: call again. */
MUST_CHECK enum status store_list_stale(struct store *store, const struct stale_pages **out);
/* The checkpoint becomes the base; *out is for image_restart. BUSY: call again soon; only a checkpoint
 * without checks is read for this. CORRUPT, IO_ERROR. */
MUST_CHECK enum status store_rebase(struct store *store, struct image_sums *out);
/* The image has passed an installed checkpoint by applying the log. That agrees with the base in all
 * pages but the unsaved ones, and takes its place, so that the disk need not hold both. */
void store_base_overtaken(struct store *store);
/* The list of warm pages that later checkpoints keep; copied. At most WARM_PAGES_MAX. */
void store_set_warm(struct store *store, const uint32_t *pages, uint32_t count);
/* The one on the disk, or the last one set; borrowed. BUSY: not read yet (store_upkeep_step). */
MUST_CHECK enum status store_warm(const struct store *store, const uint32_t **pages, uint32_t *count);

/* -- upkeep: the bitmap is read or rebuilt, dropped images are freed, restore points measured -- */
/* A bounded part, paced as a checkpoint is. After store_open nothing can begin before some steps. */
void store_upkeep_step(struct store *store);
/* When that could do something, machine time; UINT64_MAX: nothing is left. */
uint64_t store_upkeep_deadline_ns(const struct store *store);

/* -- making a checkpoint of an image -- */
/* The captured content of the image now is the checkpoint's. BUSY: one is under way, or an install is. NO_SPACE: too few free slots (a pin holds
 * them: store_unpin). IO_ERROR: the disk failed before. From here on until the end the image's before_change must be forwarded to store_page_changing.
 * With `checkpoint` NULL it is a *spill*: the pages go into the image's source, so that their
 * frames can be evicted, but the checkpoint stays, and a restart forgets them. */
MUST_CHECK enum status store_checkpoint_begin(struct store *store, struct image *image, const struct checkpoint *checkpoint);
/* Do a bounded amount of work, paced to a share of the time; submits writes. OK: more to do (call again at store_deadline_ns). EMPTY: ended, durable:
 * store_checkpoint() is the new one. Otherwise it has ended and the old checkpoint is intact: IO_ERROR: the disk failed. CORRUPT: memory flipped (each page
 * is scrubbed before it enters). FULL: more than STORE_COPIES_MAX pages changed before they were written: begin again when it is calmer. */
MUST_CHECK enum status store_checkpoint_step(struct store *store);
bool store_checkpointing(const struct store *store);
/* From now on checkpoints take half of the time instead of a fifth, or not any more. */
void store_hurry(struct store *store, bool hurry);
/* image's hook: always forwarded. Copies the page out if the checkpoint under way still needs it. Never fails: if there is no room for the copy,
 * the checkpoint ends (FULL). */
void store_page_changing(void *store, uint32_t page, const uint8_t *captured);

/* The disk failed while a superblock was written or the whole map was read: nothing more is written until the next boot. */
bool store_failed(const struct store *store);
/* When store_checkpoint_step or store_install_step, whichever is under way, could do something: machine time in ns, in the past if now; UINT64_MAX:
 * nothing is under way, or it waits for a superblock or a flush. */
uint64_t store_deadline_ns(const struct store *store);
/* Handed to the disk since store_create: pages, map nodes, superblocks. */
uint64_t store_written_bytes(const struct store *store);
/* Blocks read, and map nodes looked at, since store_create: they show what an operation costs. */
uint64_t store_read_blocks(const struct store *store);
/* Jobs that other cores have done for checkpoints. */
uint64_t store_jobs_count(const struct store *store);
uint64_t store_node_visits(const struct store *store);
/* The invariants that need no read. O(slots in use / 64). */
void store_check(const struct store *store);

#endif
