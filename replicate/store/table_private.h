/* What the page store has for moments: part of struct store (replicate/store/store_private.h).
 *
 * Invariants:
 *  1. Once `surveyed`, each slot of an image of `table` is KEPT. A slot loses that flag only at the end
 *     of a survey that began after the table's last change.
 *  2. `table` is the one on the disk, but for images that were forgotten since.
 *  3. While an image is loaded `next` is its map; nothing is written. */
#ifndef EIDOLON_REPLICATE_TABLE_PRIVATE_H
#define EIDOLON_REPLICATE_TABLE_PRIVATE_H

#include "replicate/store/store_format.h"
#include "replicate/store/store_moments.h"
#include "replicate/store/table_format.h"

enum survey_phase { SURVEY_OVER, SURVEY_CLEAR, SURVEY_WALK, SURVEY_SWEEP };

struct survey {
    enum survey_phase phase;
    uint32_t slot;                    /* CLEAR, SWEEP: the next one */
    uint32_t rows_left;               /* WALK: the newest first */
    uint32_t level;                   /* of the node whose children are visited; 0: none yet */
    uint32_t index[STORE_LEVELS_MAX]; /* [level - 1] of the nodes from the root down to it, */
    uint32_t child[STORE_LEVELS_MAX]; /* their next children, */
    uint8_t *nodes;                   /* and their content, a block each */
    uint32_t slots[MOMENTS_MAX];      /* that each row was the first to have */
    uint64_t next_step_ns;
};

struct load {
    const void *who;
    uint32_t number;
    struct table_image image;
    bool has_record;
    uint64_t digest;       /* of what `next` is so far, with the record */
    uint32_t level, index; /* the next node; level 0: all are there */
    uint32_t page;         /* the next one to verify */
    struct checkpoint checkpoint;
};

struct store_past {
    struct table table, next_table;
    bool table_differs; /* from the disk's */
    struct moment_list told, pinned;
    uint32_t table_blocks_sealed;
    uint32_t pulled_number; /* the install under way is of this moment; 0: of a checkpoint */
    bool pulled_part;
    struct rotten_page {
        uint32_t page, slot;
    } rotten[MOMENTS_ROTTEN_MAX]; /* of moments, found last: no image is built upon them */
    uint32_t rotten_count;
    bool surveyed;
    uint64_t changes;
    uint32_t slots; /* KEPT and not CURRENT */
    struct survey survey;
    struct load load;
};

/* -- store_table.c -- */
void table_clear(struct store *store);
/* Read the table whose references stand in `current`. CORRUPT, IO_ERROR, UNKNOWN_VERSION: `reason`. */
MUST_CHECK enum status table_load(struct store *store, char reason[REASON_BYTES_MAX]);
/* Slots that the table of the next checkpoint may take. */
uint32_t table_slots_needed(const struct store *store);
/* The map of `next` is sealed: seal what else the next superblock needs. False: no room now. */
bool table_seal_step(struct store *store);
/* That superblock is durable, and `next` not settled yet. */
void table_adopt(struct store *store);
/* NULL: the list has no such moment. */
const struct table_image *table_image_of(const struct store *store, uint32_t number);

/* -- store_survey.c -- */
void survey_begin(struct store *store);
/* The plain node that `reference` names into `plain`; from memory, if it is the checkpoint's. BUSY:
 * the disk has not answered yet. CORRUPT, IO_ERROR. */
MUST_CHECK enum status survey_fetch_node(struct store *store, uint32_t level, uint32_t index,
                                         const struct disk_block_reference *reference,
                                         uint8_t *plain);
/* The same for any block. */
MUST_CHECK enum status survey_fetch(struct store *store, const struct seal_context *context,
                                    const struct disk_block_reference *reference, uint8_t *plain);
/* Forget an image that cannot be used, and say so. */
void survey_lose(struct store *store, uint32_t number, enum status status);

#endif
