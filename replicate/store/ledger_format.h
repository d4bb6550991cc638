/* The ledger: what a page store would otherwise have to find by walking all its maps.
 *
 * Its header is in the block of the checkpoint's record, so the superblock vouches for it. An old
 * disk has zeros there, and a survey then rebuilds it.
 *
 * Its blocks are numbered, and sealed as SEAL_LEDGER with their number. A block of zeros has no slot.
 * The header holds the first references, and the index blocks the others, in order. */
#ifndef EIDOLON_REPLICATE_LEDGER_FORMAT_H
#define EIDOLON_REPLICATE_LEDGER_FORMAT_H

#include "replicate/limits.h"
#include "replicate/store/table_format.h"

#define LEDGER_MAGIC 0x5247444c4e444945ull /* "EIDNLDGR" */
#define TOTALS_MAGIC 0x4c544f544e444945ull /* "EIDNTOTL" */
/* "EIDNSALV": of a header that has only the map of its part (store_salvage.c). */
#define SALVAGE_MAGIC 0x564c41534e444945ull

/* The map of an image. All zeros: the empty one. */
struct tree {
    struct disk_block_reference root;
    uint32_t levels;
    uint32_t cursor; /* of a dropped one: all that lies wholly below this page has been released */
};

struct totals {
    uint64_t hashes; /* sum of all pages' */
    uint32_t pages, nodes;
};

struct stored_image {
    struct tree tree;
    struct totals totals;
};

enum {
    LEDGER_OFFSET = 2304,
    LEDGER_HEADER_REFERENCES = 16,
    LEDGER_INDEX_REFERENCES = DISK_BLOCK_BYTES / sizeof(struct disk_block_reference),
    LEDGER_BLOCK_TREES = DISK_BLOCK_BYTES / sizeof(struct tree),
    LEDGER_BLOCK_WARM = DISK_BLOCK_BYTES / sizeof(uint32_t),
    LEDGER_BLOCK_SLOTS = DISK_BLOCK_BYTES * 8,
    /* The first block of each kind, after the index blocks. */
    LEDGER_DROPPED = 100, /* struct tree: images that are still to be released */
    LEDGER_WARM = 102,    /* page numbers */
    LEDGER_BITMAP = 110,  /* bit n: a map names slot n + 1 */
    DROPPED_MAX = (LEDGER_WARM - LEDGER_DROPPED) * LEDGER_BLOCK_TREES,
};

/* The number of slots that a restore point does not share with the next one. */
struct measure {
    uint32_t against; /* the number of that one; 0: not measured */
    uint32_t slots;
};

struct scrub_position {
    uint64_t ended_ms;
    uint32_t moment; /* 0: the checkpoint */
    uint32_t cursor, done;
    uint32_t lost; /* blocks that could not be repaired */
};

struct ledger_header {
    uint64_t magic;
    uint32_t nodes; /* of the checkpoint's map */
    uint32_t leaks; /* 1: the bitmap may have slots that no map names */
    uint32_t dropped_count, warm_count;
    struct stored_image part; /* what an unfinished install has received */
    uint64_t part_index;      /* of the log entry that its checkpoint covers */
    struct scrub_position scrub;
    struct measure measures[MOMENTS_MAX]; /* in the order of the table */
    struct disk_block_reference references[LEDGER_HEADER_REFERENCES];
    /* The free slots of this block of the bitmap, counted from 1, and of all later ones need no
     * discard. 0: unknown. */
    uint32_t swept_from;
    uint32_t reserved; /* zero */
};

/* At LEDGER_OFFSET of a restore point's own record. */
struct restore_point_totals {
    uint64_t magic;
    struct totals totals;
};

static_assert(sizeof(struct tree) == 56, "tree layout");
static_assert(sizeof(struct ledger_header) == 1384, "header layout");
static_assert(TABLE_REFERENCES_OFFSET + TABLE_BLOCKS * sizeof(struct disk_block_reference) <=
                  LEDGER_OFFSET,
              "behind the table's references");
static_assert(LEDGER_OFFSET + sizeof(struct ledger_header) <= DISK_BLOCK_BYTES, "the header fits");
static_assert((LEDGER_BITMAP - LEDGER_WARM) * LEDGER_BLOCK_WARM == WARM_PAGES_MAX, "the list fits");
static_assert(LEDGER_BITMAP + DISK_BYTES_MAX / DISK_BLOCK_BYTES / LEDGER_BLOCK_SLOTS <=
                  LEDGER_HEADER_REFERENCES + LEDGER_DROPPED * LEDGER_INDEX_REFERENCES,
              "the index reaches the bitmap of the largest disk");

#endif
