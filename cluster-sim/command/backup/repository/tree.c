#include "cluster-sim/command/backup/repository/tree.h"

#include <string.h>

#include "cluster-sim/command/backup/repository/packs.h"
#include "include/check.h"
#include "replicate/world/image/page_check.h"

static_assert(sizeof(struct page_sums) == TREE_SUMMARY_BYTES, "the summary of a page");

struct tree_item tree_top(struct blob_address address)
{
    return (struct tree_item){.level = TREE_LEVELS, .address = address};
}

struct tree_item tree_child(const struct tree_node *node, uint32_t at)
{
    struct tree_item item = {.level = node->level - 1,
                             .index = node->index * TREE_FANOUT + at,
                             .address = node->children[at]};
    memcpy(item.summary, node->summaries[at], sizeof item.summary);
    return item;
}

static bool read_stored(struct repository *repository, const struct tree_item *item,
                        struct blob_address address, struct tree_node *node)
{
    bool is_good = packs_read(repository, address, node, sizeof *node) &&
                   node->level == item->level && node->index == item->index;
    for (uint32_t at = 0; at < TREE_FANOUT && is_good; at++) {
        is_good = node->children[at].blob < PACK_BLOBS_MAX;
    }
    return is_good || packs_reject(repository, address);
}

bool tree_read_node(struct repository *repository, const struct tree_item *item,
                    struct tree_node *node)
{
    struct tree_node base;
    if (!read_stored(repository, item, item->address, node)) {
        return false;
    }
    if (node->base.run == 0) {
        return true;
    }
    if (!read_stored(repository, item, node->base, &base) || base.base.run != 0) {
        return packs_reject(repository, node->base);
    }
    for (uint32_t at = 0; at < TREE_FANOUT; at++) {
        if ((node->changed >> at & 1) == 0) {
            node->children[at] = base.children[at];
            memcpy(node->summaries[at], base.summaries[at], TREE_SUMMARY_BYTES);
        }
    }
    return true;
}

bool tree_read_page(struct repository *repository, const struct tree_item *item,
                    uint8_t content[REPOSITORY_PAGE_BYTES])
{
    if (!packs_read(repository, item->address, content, REPOSITORY_PAGE_BYTES)) {
        return false;
    }
    const struct page_sums sums = page_sums_of(item->index, content);
    return memcmp(&sums, &item->sums, sizeof sums) == 0 || packs_reject(repository, item->address);
}

void tree_walk_begin(struct tree_walk *walk, struct repository *repository, struct blob_address top)
{
    *walk = (struct tree_walk){.repository = repository, .depth = 1};
    walk->path[0].level = TREE_LEVELS + 1;
    walk->path[0].children[0] = top;
}

bool tree_walk_next(struct tree_walk *walk, struct tree_item *item)
{
    while (walk->depth > 0) {
        uint32_t *next = &walk->next[walk->depth - 1];
        if (*next == TREE_FANOUT) {
            walk->depth--;
            continue;
        }
        *item = tree_child(&walk->path[walk->depth - 1], (*next)++);
        if (item->address.run != 0) {
            return true;
        }
    }
    return false;
}

const struct tree_node *tree_walk_enter(struct tree_walk *walk, const struct tree_item *item)
{
    CHECK(walk->depth <= TREE_LEVELS);
    if (!tree_read_node(walk->repository, item, &walk->path[walk->depth])) {
        return NULL;
    }
    walk->next[walk->depth] = 0;
    return &walk->path[walk->depth++];
}

enum status tree_walk_page(struct tree_walk *walk, uint32_t *page,
                           uint8_t content[REPOSITORY_PAGE_BYTES])
{
    for (struct tree_item item; tree_walk_next(walk, &item);) {
        if (item.level == 0) {
            *page = item.index;
            return tree_read_page(walk->repository, &item, content) ? STATUS_OK : STATUS_CORRUPT;
        }
        if (tree_walk_enter(walk, &item) == NULL) {
            return STATUS_CORRUPT;
        }
    }
    return STATUS_EMPTY;
}
