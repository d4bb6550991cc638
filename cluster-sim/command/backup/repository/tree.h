/* Reads the tree of a backup. Whatever cannot be read leaves a fault on its pack (packs.h). */
#ifndef EIDOLON_COMMAND_REPOSITORY_TREE_H
#define EIDOLON_COMMAND_REPOSITORY_TREE_H

#include "cluster-sim/command/backup/repository/repository.h"
#include "replicate/world/image/page_source.h"

/* A node, or at level 0 a page, as its parent describes it. */
struct tree_item {
    uint32_t level, index;
    struct blob_address address;
    union {
        uint8_t summary[TREE_SUMMARY_BYTES];
        struct page_sums sums;
    };
};

struct tree_item tree_top(struct blob_address address);
struct tree_item tree_child(const struct tree_node *node, uint32_t at);

/* The node, with the children that it takes from its base. */
MUST_CHECK bool tree_read_node(struct repository *repository, const struct tree_item *item,
                               struct tree_node *node);
/* The page, which is checked against its sums. */
MUST_CHECK bool tree_read_page(struct repository *repository, const struct tree_item *item,
                               uint8_t content[REPOSITORY_PAGE_BYTES]);

/* A depth-first walk, in the order of the pages. */
struct tree_walk {
    struct repository *repository;
    uint32_t depth;
    uint32_t next[TREE_LEVELS + 1];
    struct tree_node path[TREE_LEVELS + 1]; /* the first has only the top as its child */
};

void tree_walk_begin(struct tree_walk *walk, struct repository *repository,
                     struct blob_address top);
/* False: there are no more. */
MUST_CHECK bool tree_walk_next(struct tree_walk *walk, struct tree_item *item);
/* Continue with the children of the node that was just returned, which are skipped otherwise.
 * NULL: it cannot be read. */
const struct tree_node *tree_walk_enter(struct tree_walk *walk, const struct tree_item *item);
/* Enter nodes up to the next page, and read it. EMPTY: there are no more. CORRUPT. */
MUST_CHECK enum status tree_walk_page(struct tree_walk *walk, uint32_t *page,
                                      uint8_t content[REPOSITORY_PAGE_BYTES]);

#endif
