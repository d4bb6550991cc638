/* A page store's maps: radix trees from page number to slot. Private to the store.
 *
 * Maps are copy-on-write, and share subtrees. Their nodes are read on demand into a cache. Every
 * function that reads may return BUSY, CORRUPT or IO_ERROR. A returned node is valid until the next
 * such call. */
#ifndef EIDOLON_REPLICATE_MAP_H
#define EIDOLON_REPLICATE_MAP_H

#include <string.h>

#include "replicate/store/blocks.h"
#include "replicate/store/ledger_format.h"
#include "replicate/store/store_transfer.h"

static_assert(STORE_FANOUT == 64, "a word has a bit for each child");

/* The pages below a node of `level`; level 0 is a page. */
static inline uint64_t map_span(uint32_t level)
{
    return 1ull << 6 * level;
}

static inline uint32_t map_index(uint32_t page, uint32_t level)
{
    return (uint32_t)((uint64_t)page >> 6 * level);
}

static inline uint32_t map_first_child(uint64_t children)
{
    return (uint32_t)__builtin_ctzll(children);
}

/* Those children of the node of `level` above `page` that do not end before it. */
static inline uint64_t map_children_from(uint32_t page, uint32_t level)
{
    return UINT64_MAX << map_index(page, level - 1) % STORE_FANOUT;
}

static inline struct disk_block_reference map_block_of(const struct store_page_reference *page)
{
    struct disk_block_reference block = {.slot = page->slot};
    memcpy(block.nonce, page->nonce, sizeof block.nonce);
    memcpy(block.tag, page->tag, sizeof block.tag);
    return block;
}

/* Can both be the same content? A check may be unknown. */
static inline bool map_page_is(const struct store_page_reference *page, struct page_sums sums)
{
    return page->hash == sums.hash &&
           (page->check == sums.check || page->check == 0 || sums.check == 0);
}

/* --- map_cache.c --- */

struct map_cache {
    struct cached_node *entries;
    union store_node *nodes;
    uint32_t *buckets;
    uint32_t count;
};

MUST_CHECK bool map_cache_create(struct store *store);
void map_cache_clear(struct store *store);
/* The node that `reference` names; one without children for slot 0. */
MUST_CHECK enum status map_cache_get(struct store *store, uint32_t level, uint32_t index,
                                     const struct disk_block_reference *reference,
                                     enum read_need need, const union store_node **out);
/* CORRUPT: it names a slot or a page that does not exist. */
MUST_CHECK enum status map_cache_put(struct store *store, uint32_t level, uint32_t index,
                                     const struct disk_block_reference *reference,
                                     const union store_node *node);

/* --- map_lookup.c --- */

uint32_t map_levels_for(uint32_t pages);
bool map_tree_valid(const struct store *store, const struct tree *tree);
/* A node of any level. Right above the root it has that as its only child; higher ones have none. */
MUST_CHECK enum status map_node(struct store *store, const struct tree *tree, uint32_t level,
                                uint32_t index, enum read_need need, const union store_node **out);
/* Begin to read the first few of these children of the level 2 node `index`. */
void map_hint_leaves(struct store *store, const struct tree *tree, uint32_t index,
                     uint64_t children);
uint64_t map_children(const union store_node *node, uint32_t level);
MUST_CHECK enum status map_page(struct store *store, const struct tree *tree, uint32_t page,
                                struct store_page_reference *out);
/* EMPTY: no page from `from` on. */
MUST_CHECK enum status map_next_page(struct store *store, const struct tree *tree, uint32_t from,
                                     uint32_t *page);
void map_outline_of(const union store_node *node, uint32_t level, uint32_t index,
                    struct store_outline *out);
MUST_CHECK enum status map_outline(struct store *store, const struct tree *tree, uint32_t level,
                                   uint32_t index, struct store_outline *out);
bool map_summary_known(const uint8_t summary[STORE_SUMMARY_BYTES]);

/* --- map_walk.c: all that one map has and others lack, children before their parents --- */

struct walk {
    uint64_t version; /* of the holders, for which the following is known */
    struct walk_level {
        uint32_t slot;  /* of the node; 0: nothing is known */
        uint32_t asked; /* number of other maps compared */
        uint64_t own;   /* the children that none of those has */
    } levels[STORE_LEVELS_MAX + 1];
};

struct walk_scope {
    const struct tree *tree;
    const struct tree *const *others;
    uint32_t other_count;
    bool skips_owned;      /* slots count as another's if the bitmap has them */
    bool skips_unreadable; /* a node of another map that cannot be read shares nothing */
};

struct visit {
    const union store_node *leaf;
    uint32_t first_page;
    uint64_t pages; /* of that leaf */
    struct visited_node {
        struct disk_block_reference reference;
        uint32_t level, index;
    } nodes[STORE_LEVELS_MAX]; /* that end with these pages */
    uint32_t node_count;
    uint32_t end;               /* the cursor behind all this, or behind what cannot be read */
    const struct tree *damaged; /* which map that is */
    uint32_t level, slot;       /* of the node at which the descent ended */
};

/* The next blocks from page `cursor` on. EMPTY: none are left. */
MUST_CHECK enum status walk_next(struct store *store, struct walk *walk,
                                 const struct walk_scope *scope, uint32_t cursor,
                                 struct visit *visit);
void walk_add_totals(const struct visit *visit, struct totals *totals);

/* --- map_merge.c: the changes of one commit, and the map that has them --- */

struct changes {
    uint32_t *pages; /* ascending */
    /* With a hash and without a slot: the page is *missing*. Zeros: it becomes absent. */
    struct store_page_reference *references;
    uint32_t count, count_max, missing;
    uint32_t nodes; /* above them */
    /* Unless `level` is 0, the last change is not of a page. It replaces the node of that level
     * above its page, without reading it. */
    struct graft {
        uint32_t level;
        struct disk_block_reference reference; /* zeros: the node becomes absent */
        uint8_t summary[STORE_SUMMARY_BYTES];
    } graft;
};

struct merge {
    uint32_t next;   /* index of the next change */
    uint32_t lowest; /* the lowest open level */
    struct open_node {
        union store_node node;
        uint32_t index;
        bool changed;
    } levels[STORE_LEVELS_MAX + 1]; /* the one above the root holds only its reference */
};

void changes_add(struct store *store, uint32_t page, const struct store_page_reference *reference);
/* The index of the first change at or after `page`; `count` if there is none. */
uint32_t changes_find(const struct changes *changes, uint32_t page);
bool changes_miss(const struct changes *changes, uint32_t at);
/* Seal the content of a missing page. False: no room now. */
MUST_CHECK bool changes_seal(struct store *store, uint32_t at, const uint8_t *content);
void merge_begin(struct store *store);
/* OK: more to do. EMPTY: `next` is `work` with the changes that are not missing. */
MUST_CHECK enum status merge_step(struct store *store);

#endif
