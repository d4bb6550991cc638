/* What the files of replicate/store share.
 *
 * The *base* backs the image in memory, the *pin* is held for a reader, the *part* is an unfinished
 * install, and the *work* is what the current job builds on. To *seal* is to encrypt with AEAD.
 *
 * Invariants:
 *  1. The *holders* are the checkpoint, the base, the pin, the part, the work, the images of the
 *     table, and the dropped images. Once the ledger is read, each slot that one of them names is owned.
 *  2. A new map has only fresh blocks, and blocks of holders that are not dropped. So a block that
 *     only one dropped image has is never needed again.
 *  3. A holder that is replaced becomes a dropped image, and only the walk of a dropped image frees
 *     slots. Its nodes are retired instead, because a restart repeats the walk.
 *  4. Superblock, table and ledger become durable together. That ledger lists as dropped every holder
 *     that a restart would lose. No slot is freed between its sealing and its commit.
 *
 * One job is under way at a time:
 *
 *   phase       does                                   next
 *   IDLE                                               LOAD, PAGES, PULL, NODES
 *   LOAD        reads a restore point's record         LOADED
 *   LOADED      nothing                                IDLE, NODES
 *   PAGES       seals the unsaved pages of an image    NODES
 *   PULL        takes one round of pages from outside  NODES
 *   NODES       merges them into the work's map        TABLE
 *   TABLE       seals the table                        LEDGER
 *   LEDGER      seals the ledger and the record        SETTLE
 *   SETTLE      waits for the writes                   COPIES
 *   COPIES      writes the copies of the top blocks    FLUSH
 *   FLUSH       makes all durable                      SUPERBLOCK
 *   SUPERBLOCK  writes the superblock                  SEAL
 *   SEAL        makes it durable                       IDLE, or PULL for the next round
 *
 * The last two come twice, so that either superblock may be damaged later.
 * A failure in any phase leads to IDLE, and frees the slots of that commit. */
#ifndef EIDOLON_REPLICATE_STORE_PRIVATE_H
#define EIDOLON_REPLICATE_STORE_PRIVATE_H

#include "replicate/store/map.h"
#include "replicate/store/slots.h"
#include "replicate/store/store_discard.h"
#include "replicate/store/store_inspect.h"
#include "replicate/store/store_repair.h"
#include "replicate/store/store_restore_points.h"
#include "replicate/world/image/lookahead.h"

enum store_phase {
    PHASE_IDLE,
    PHASE_LOAD,
    PHASE_LOADED,
    PHASE_PAGES,
    PHASE_PULL,
    PHASE_NODES,
    PHASE_TABLE,
    PHASE_LEDGER,
    PHASE_SETTLE,
    PHASE_COPIES,
    PHASE_FLUSH,
    PHASE_SUPERBLOCK,
    PHASE_SEAL,
};

/* UPKEEP writes only table and ledger. It and REBUILD are stepped by store_upkeep_step. */
enum store_job {
    JOB_NONE,
    JOB_CHECKPOINT,
    JOB_REWIND,
    JOB_INSTALL,
    JOB_RESTORE_POINT,
    JOB_UPKEEP,
    JOB_REBUILD,
};

/* The order is part of the disk format. */
enum store_copy { COPY_RECORD, COPY_ROOT, COPY_TABLE, COPY_BLOCKS = COPY_TABLE + TABLE_BLOCKS };

enum {
    RECORD_LEVEL = STORE_LEVELS_MAX + 1,
    HOLDERS_NAMED = STORE_ROLE_RESTORE_POINT,
    HOLDERS_MAX = HOLDERS_NAMED + MOMENTS_MAX + DROPPED_MAX,
    /* With more dropped images nothing begins: all other holders must still fit the list. */
    DROPPED_CROWDED = DROPPED_MAX - MOMENTS_MAX - 4 * HOLDERS_NAMED,
};

/* Background work takes a share of the time, and polls while it waits for the disk. */
struct pace {
    uint64_t next_ns;
    bool waits;
    uint64_t completions; /* of the store's requests, when it began to wait */
};

struct commit {
    bool is_part; /* the image is not whole yet */
    struct disk_block_reference record, restore_point_record;
    struct stored_image part;
    uint64_t part_index;
    struct disk_superblock superblock;
    bool both_superblocks;        /* the second of them is under way */
    struct block_request request; /* copies, flush, superblock */
    enum status status;           /* of that; BUSY: under way */
    struct pace pace;
};

/* A checkpoint of an image. */
struct saving {
    struct image *image;
    bool is_spill;
    bool base_replaced; /* since it began */
    uint32_t next;      /* index of the next change */
    uint32_t *spare;    /* for sorting; then, for each change, whether its page was copied */
    uint32_t *copied;   /* a ring of the changes whose pages changed before they were sealed */
    uint8_t *copies;
    uint32_t put, taken;
    bool overflowed;
    struct lookahead *ahead; /* over the changes */
};

struct intake {
    struct store_outlines outlines;
    uint32_t point;  /* JOB_RESTORE_POINT: its number */
    bool loads;      /* the image to build upon */
    uint32_t cursor; /* all pages below are compared */
    uint32_t added;  /* pages of this round that the work lacks altogether */
    bool lacks_sums; /* of pages below an unreadable node, so the work's totals are wrong */
    bool is_cut_short;
    bool awaits_outline;
    struct compared {
        bool known;
        uint32_t index;
        uint64_t present, differing, equal; /* children; those of `equal` may be compared anyway */
        uint8_t summaries[STORE_FANOUT][STORE_SUMMARY_BYTES]; /* the peer's */
    } levels[STORE_LEVELS_MAX];
};

/* A walk that adds something up. */
struct tally {
    struct walk walk;
    uint32_t cursor;
    struct totals totals;
};

struct load {
    const void *who;
    uint32_t number;
    enum { LOAD_RECORD, LOAD_ADDED, LOAD_REMOVED, LOAD_DONE } stage;
    struct table_image image;
    struct checkpoint checkpoint;
    struct tally tally;
};

/* The table, and what memory adds to each row. */
struct rows {
    struct table table;
    struct disk_block_reference blocks[TABLE_BLOCKS];
    struct tree trees[MOMENTS_MAX];
    struct measure measures[MOMENTS_MAX];
    bool forgotten[MOMENTS_MAX]; /* a holder until the next commit, but not used */
};

struct store_past {
    struct rows rows, next;
    bool differs; /* the next commit writes the table in any case */
    struct moment_list told, pinned, next_list;
    uint32_t blocks_sealed;
    uint64_t changes;
    uint32_t slots;
    struct load load;
};

struct ledger {
    enum { LEDGER_READY, LEDGER_LOADING, LEDGER_SURVEYING } state;
    uint32_t block_count;
    uint32_t block; /* the next one to read, or behind the next one to seal */
    struct disk_block_reference *references, *next_references;
    bool index_changed[LEDGER_DROPPED];
    struct tree listed[DROPPED_MAX]; /* as dropped, on the disk */
    uint32_t listed_count;
    uint32_t warm[WARM_PAGES_MAX];
    uint32_t warm_count, warm_stored; /* in memory, on the disk */
    bool warm_changed, seals_warm;
    bool leaks;
};

struct upkeep {
    struct pace pace;
    struct walk release;
    bool commit_wanted, survey_wanted;
    bool salvages;     /* the survey is of a part that store_rejoin has left */
    uint32_t verified; /* ... whose pages below this have been read */
    struct tally survey;
    uint32_t surveyed;  /* holders done */
    uint32_t awaited;   /* as store_survey_awaits */
    struct tally trial; /* reads the maps before a survey */
    uint32_t tried;     /* holders done */
    struct tally measuring;
    uint64_t measuring_changes; /* store_moments_changes when that began */
    uint64_t measured_version;  /* of the holders */
};

struct repairs {
    struct damaged_block {
        uint32_t level; /* 0: a page; RECORD_LEVEL: the record of a restore point */
        uint32_t page;  /* of a map node: the first below it */
        enum { DAMAGE_NEW, DAMAGE_WRITTEN, DAMAGE_LOST } state;
        bool was_lost, is_certain;
        bool in_checkpoint;                    /* a read of the checkpoint or base met this node */
        struct store_page_reference reference; /* of a map node: without sums */
        uint8_t summary[STORE_SUMMARY_BYTES];  /* of a map node; zeros: it cannot be rebuilt */
        uint32_t root_slot;                    /* then: of the last map in which a read met it */
        uint32_t rereads;                      /* that have failed */
        bool is_unreadable;                    /* the last of them gave an error, not wrong bytes */
        uint64_t reread_ns;                    /* when the next one is due */
    } blocks[STORE_DAMAGED_MAX];
    uint32_t count;
    uint32_t lost_before; /* lost blocks that may not be listed: a scrub finds them */
    uint32_t lost_taken;  /* blocks that came without content, since the last complete install */
    uint32_t rebuilt, rebuilt_slot;
    /* A ring of the first pages below map nodes that could not be read. Other maps may share them. */
    uint32_t node_pages[STORE_DAMAGED_MAX];
    uint32_t nodes_noted;
    struct block_request request;
    struct disk_block_reference written; /* slot 0: no write is under way */
    /* A ring of the last blocks that were rewritten. They stand in for sectors that stay unreadable. */
    struct disk_block_reference rewritten[STORE_REWRITTEN_MAX];
    union store_node *buffers;
    uint32_t next_buffer;
};

struct rebuild {
    uint32_t slot; /* of the damaged node */
    struct store_damage wanted;
    enum { REBUILD_PULL, REBUILD_HAS_ALL, REBUILD_GRAFT, REBUILD_FLUSH } stage;
    struct store_outline path[STORE_LEVELS_MAX]; /* above the page at hand; level 0: none yet */
};

struct discard {
    struct discard_policy policy;
    struct block_request request;
    bool is_under_way;
    bool awaits_commit; /* a superblock on the disk may name free slots */
    bool is_in_reserve; /* the cursor's region */
    uint32_t cursor;    /* the sweep's next slot; 0: there is no sweep */
    uint32_t reserved;  /* slots that the sweep has spared */
    uint32_t failures;  /* in a row */
    uint64_t submitted_ns, next_ns;
};

struct store {
    struct store_config config;
    const struct machine *machine;
    uint32_t pages_max, levels;
    uint32_t slots_max, round_pages;

    struct disk_superblock superblock; /* the current one */
    uint32_t superblock_block;         /* where it is: 0 or 1 */
    uint64_t sequence_seen;            /* the highest of any superblock */
    bool failed;                       /* store_failed */
    char broken[REASON_BYTES_MAX];
    struct checkpoint checkpoint, next_checkpoint, pinned_checkpoint;

    struct stored_image current, base, pin, part, work, next;
    bool has_pin, pin_lost;
    uint64_t part_index; /* 0: the part goes with the next commit */
    struct tree dropped[DROPPED_MAX];
    uint32_t dropped_count;
    uint64_t holders_version; /* grows whenever a holder is added or removed */

    enum store_phase phase;
    enum store_job job;
    bool hurry;
    struct changes changes;
    struct merge merge;
    struct commit commit;
    struct saving saving;
    struct intake intake;
    struct store_past past;
    struct tally checks; /* of a checkpoint whose record lacks their sum */
    struct stale_search {
        struct tree base, current; /* as they were when it began */
        struct walk walk;
        uint32_t cursor;
        enum status status; /* BUSY: under way. EMPTY: `found` is complete */
        struct stale_pages found;
        /* Since the last rebase. The image may have awaited one then, and not be of this base. */
        bool was_overtaken;
    } stale;

    struct slots slots;
    struct ledger ledger;
    struct upkeep upkeep;
    struct discard discard;
    struct repairs repairs;
    struct rebuild rebuild;
    struct scrub_position scrub;
    struct scrubbing {
        struct walk walk;
        uint32_t end, nodes; /* of the visit at hand, and how many of its nodes are done */
        bool record_read;    /* of the restore point at hand */
    } scrubbing;

    struct store_read reads[STORE_READS_MAX];
    struct writes writes;
    struct map_cache cache;
    union store_node above_root;
    union store_node *copies; /* COPY_BLOCKS, sealed */
    uint8_t *control_buffer;  /* four blocks */
    uint8_t *scratch;         /* a block */
    uint64_t written_bytes, read_blocks, node_visits, completions;
};

static inline bool store_has_slot(const struct store *store, uint32_t slot)
{
    return slot - 1 < store->slots.count;
}

/* --- store.c --- */
uint64_t store_now_ns(const struct store *store);
/* `out` points to a pointer. False: no memory. */
MUST_CHECK bool store_reserve(struct store *store, void *out, size_t count, size_t bytes);

/* --- store_record.c --- */
/* Read the record, the table and the root that the superblock names. `reason` explains CORRUPT,
 * IO_ERROR, UNKNOWN_VERSION and FOREIGN. */
MUST_CHECK enum status record_load(struct store *store, char reason[REASON_BYTES_MAX]);
/* False: no room now. */
MUST_CHECK bool record_seal(struct store *store);
/* The sum of the pages' hashes that the checkpoint's digest implies. */
uint64_t record_page_hashes(const struct checkpoint *checkpoint);

/* --- store_copies.c --- */
/* Make the copy of a block of this commit. */
void copies_seal(struct store *store, enum store_copy which, const struct seal_context *context,
                 const struct disk_block_reference *reference, const void *plain);
/* Copy the root and the table. OK, BUSY. */
MUST_CHECK enum status copies_complete(struct store *store);
uint64_t copies_next_offset(const struct store *store);
/* As reads_open_waiting, but a damaged block is repaired from its copy. */
MUST_CHECK enum status copies_open(struct store *store, enum store_copy which,
                                   const struct seal_context *context,
                                   const struct disk_block_reference *reference, void *plain);

/* --- store_holders.c --- */
/* The maps of all holders that are not empty, but `except`. Returns their count. */
uint32_t holders_list(const struct store *store, const struct tree *except,
                      const struct tree *out[HOLDERS_MAX]);
bool holders_is_dropped(const struct store *store, const struct tree *tree);
/* Queue a map that a holder has given up for release. */
void holders_drop(struct store *store, struct tree tree);
/* `image` NULL: the empty one. */
void holders_set(struct store *store, struct stored_image *holder,
                 const struct stored_image *image);
/* Is this the map of the checkpoint or of the base? */
bool holders_is_needed(const struct store *store, const struct tree *tree);
/* This map cannot be read. If it is the part's, drop that: a peer has its content. */
void holders_drop_if_part(struct store *store, const struct tree *tree);
/* Take, or retire, the slots of store_heads. */
void holders_take_heads(struct store *store);
void holders_retire_heads(struct store *store);

/* --- store_pages.c --- */
/* As struct page_source, for any map. */
MUST_CHECK enum status pages_read(struct store *store, const struct tree *tree, uint32_t page,
                                  uint32_t ahead, uint8_t *content, struct page_sums *out);
/* Verify the first pages of a visit, by one read. *cursor moves to the next one, or to the one that
 * failed, and *count grows. EMPTY: all have verified, and *cursor is still within the visit. */
MUST_CHECK enum status pages_verify(struct store *store, const struct visit *visit,
                                    uint32_t *cursor, uint32_t *count);

/* --- store_commit.c --- */
bool pace_allows(const struct store *store, const struct pace *pace, uint64_t *now_ns);
/* A step has ended with `status`. It may take one part in `share` of the time. */
void pace_note(const struct store *store, struct pace *pace, uint64_t begun_ns, uint32_t share,
               enum status status);
uint64_t pace_deadline_ns(const struct store *store, const struct pace *pace);
/* Begin a job, or its next round, without changes. */
void commit_open(struct store *store, enum store_job job, enum store_phase phase);
/* Would the commit of these changes leave `spare` free slots, and room for an upkeep's? */
bool commit_fits(const struct store *store, uint32_t spare);
uint32_t commit_head_slots(const struct store *store);
/* Enter phase NODES. */
void commit_begin(struct store *store, bool is_part);
bool commit_replaces_checkpoint(const struct store *store);
/* The checkpoint that the next superblock has. */
const struct checkpoint *commit_checkpoint(const struct store *store);
/* OK, BUSY: more to do. EMPTY: durable. INVALID: the pages lack the digest. CORRUPT, IO_ERROR. */
MUST_CHECK enum status commit_step(struct store *store);
/* Enter phase IDLE, and undo whatever is not durable. */
void commit_close(struct store *store);
/* The fields of a superblock that do not come from a checkpoint. */
void superblock_base(const struct store *store, struct disk_superblock *out);

/* --- store_checkpoint.c --- */
/* As commit_close, and notifies the checkpointed image. */
void checkpoint_end(struct store *store, bool durable);
/* Has the page of this change yet to be taken from the image? */
bool checkpoint_is_in_image(const struct store *store, uint32_t at);

/* --- store_jobs.c --- */
MUST_CHECK bool store_jobs_create(struct store *store);
/* As changes_seal, with a job's result. There must be room. False: there is no result. */
MUST_CHECK bool store_jobs_write(struct store *store, uint32_t at);

/* --- store_ledger.c --- */
MUST_CHECK bool ledger_create(struct store *store);
/* Mark all slots as free. */
void ledger_clear(struct store *store);
/* Begin to read the ledger with this header. False: the header is invalid. */
MUST_CHECK bool ledger_open(struct store *store, const struct ledger_header *header);
/* OK, BUSY; CORRUPT, IO_ERROR: it needs a survey. */
MUST_CHECK enum status ledger_load_step(struct store *store);
uint32_t ledger_slots_max(const struct store *store);
void ledger_seal_begin(struct store *store);
/* OK, BUSY: more to do. EMPTY. */
MUST_CHECK enum status ledger_seal_step(struct store *store);
void ledger_describe(const struct store *store, struct ledger_header *out);
void ledger_adopt(struct store *store);

/* --- store_survey.c: rebuilding the bitmap by a walk of all maps --- */
void survey_begin(struct store *store);
/* A survey discards the bitmap first, and no node can be rebuilt without that. So one that can wait
 * begins only when all maps have been read. OK, BUSY. */
MUST_CHECK enum status survey_try_step(struct store *store);
/* OK, BUSY. */
MUST_CHECK enum status survey_step(struct store *store);

/* --- store_salvage.c --- */
/* Seal into scratch the record block that leads to the old map. Slot 0: there is none. */
struct disk_block_reference salvage_seal(struct store *store);
/* Write scratch, and wait. IO_ERROR. */
MUST_CHECK enum status salvage_write(struct store *store, uint32_t slot);
void salvage_open(struct store *store, const struct ledger_header *header);
/* Read some pages of the visit. EMPTY: all have verified. OK, BUSY: more to do. CORRUPT, IO_ERROR. */
MUST_CHECK enum status salvage_verify(struct store *store, const struct visit *visit);
/* Take the node of that level above `page` out of the part. False: nothing of it is left. */
MUST_CHECK bool salvage_prune(struct store *store, uint32_t damaged_level, uint32_t page);

/* --- store_upkeep.c --- */
/* One visit. OK, BUSY; EMPTY: the totals are complete. Otherwise a map cannot be read. */
MUST_CHECK enum status tally_step(struct store *store, struct tally *tally,
                                  const struct walk_scope *scope);
bool upkeep_allows_commit(const struct store *store);
/* Will slots become free without the loss of a restore point? Begins what is needed for that. */
bool upkeep_makes_room(struct store *store);
/* Is a survey needed now, which will begin if the store stays idle? */
bool upkeep_awaits_survey(const struct store *store);

/* --- store_discard.c --- */
/* Is one of `count` slots from `slot` on being discarded? */
bool discard_overlaps(const struct store *store, uint32_t slot, uint32_t count);

/* --- store_table.c --- */
void table_clear(struct store *store);
/* CORRUPT, IO_ERROR, UNKNOWN_VERSION: with `reason`. */
MUST_CHECK enum status table_load(struct store *store, char reason[REASON_BYTES_MAX]);
/* The row of that restore point if this disk has a part of it at least, else MOMENTS_MAX. */
uint32_t table_row(const struct store *store, uint32_t number);
/* The first such row from `row` on, or MOMENTS_MAX. */
uint32_t table_next_row(const struct store *store, uint32_t row);
/* Forget a restore point whose verified blocks contradict each other, and say so. */
void table_reject(struct store *store, uint32_t number);
/* Read its record into scratch. OK, BUSY. CORRUPT: the block is listed as damaged. */
MUST_CHECK enum status table_read_record(struct store *store, const struct table_image *image);
/* Before a survey: forgotten images go, although the disk still names them. */
void table_purge(struct store *store);
/* False: no room now. */
MUST_CHECK bool table_seal_step(struct store *store);
void table_adopt(struct store *store);

/* --- store_load.c: a restore point becomes the work --- */
void load_begin(struct store *store, const void *who, uint32_t row);
/* OK, BUSY: more to do. EMPTY. CORRUPT: it cannot be read. */
MUST_CHECK enum status load_step(struct store *store);

/* --- store_compare.c --- */
/* Add what differs between the peer's image and the work to the changes. OK, BUSY: more to do.
 * EMPTY: the round is full, or all is compared. INVALID: the peer's; CORRUPT, IO_ERROR: ours. */
MUST_CHECK enum status compare_step(struct store *store);
bool compare_is_over(const struct store *store);

/* --- store_install.c --- */
bool install_is_running(const struct store *store);
/* Validate a checkpoint to be installed. INVALID, UNSUPPORTED. */
MUST_CHECK enum status install_check(const struct store *store,
                                     const struct checkpoint *checkpoint);

/* --- store_repair.c --- */
void repairs_note(struct store *store, uint32_t page, const struct store_page_reference *reference);
/* A read of `tree` has failed with `status` at the node that `reference` and `summary` describe.
 * Returns the status for the reader. */
enum status repairs_note_node(struct store *store, const struct tree *tree, uint32_t level,
                              uint32_t index, const struct disk_block_reference *reference,
                              const uint8_t summary[STORE_SUMMARY_BYTES], enum status status);
void repairs_note_record(struct store *store, const struct disk_block_reference *reference);
/* Is a block of this image lost that no repair in place can bring back? */
bool repairs_need_image(const struct store *store, const struct table_image *image);
bool repairs_list_nodes(const struct store *store);
/* The children of a node below which damage has been seen, in any map. */
uint64_t repairs_below(const struct store *store, uint32_t level, uint32_t index);
void repairs_note_place(struct store *store, uint32_t page);
/* NULL: no damage of the slot is known. */
struct damaged_block *repairs_find(struct store *store, uint32_t slot);
void repairs_forget(struct store *store, uint32_t slot);
/* Lost blocks will be read again. Only their count stays, until a scrub ends. */
void repairs_forget_lost(struct store *store);
/* The checkpoint is another one: it needs no listed node until a read shows that. */
void repairs_leave_checkpoint(struct store *store);
/* Seal a block with the nonce that it had. False: `plain` is another content. The nonce is then
 * used twice, so the result must be discarded. */
bool repairs_seal_again(const struct store *store, const struct seal_context *context,
                        const struct disk_block_reference *reference, const void *plain,
                        union store_node *buffer);
/* As store_damage_give_up. */
bool repairs_lose(struct store *store, uint32_t slot, bool is_certain);
/* Write a node again: as it was if `node` is that, else as a substitute. OK, BUSY. */
MUST_CHECK enum status repairs_rewrite_node(struct store *store, uint32_t level, uint32_t index,
                                            const struct disk_block_reference *reference,
                                            const union store_node *node);
/* The sealed block as a repair wrote it lately, borrowed until the next repair; or NULL. */
const uint8_t *repairs_rewritten(const struct store *store,
                                 const struct disk_block_reference *reference);

/* --- store_reread.c --- */
void reread_schedule(const struct store *store, struct damaged_block *entry);
/* Has the block been read again often enough to be overwritten with other bytes? */
bool reread_confirms_damage(const struct damaged_block *entry);

/* --- store_rebuild.c --- */
bool rebuild_is_of(const struct store *store, uint32_t slot);
/* As store_damage_next and store_repair, for map nodes. */
bool rebuild_wants(const struct store *store, struct store_damage *out);
MUST_CHECK enum status rebuild_take(struct store *store, const struct store_damage *wanted,
                                    const uint8_t *content);
/* End the job if it is that of `slot`. */
void rebuild_cancel(struct store *store, uint32_t slot);
/* One step of JOB_REBUILD; in phase PULL only when no dropped image is left. OK, BUSY. */
MUST_CHECK enum status rebuild_step(struct store *store);

#endif
