#include "replicate/store/store_private.h"

uint32_t map_levels_for(uint32_t pages)
{
    uint32_t levels = 1;
    while (map_span(levels) < pages) {
        levels++;
    }
    return levels;
}

bool map_tree_valid(const struct store *store, const struct tree *tree)
{
    return tree->levels == 0
               ? tree->root.slot == 0
               : tree->levels <= store->levels && store_has_slot(store, tree->root.slot);
}

enum status map_node(struct store *store, const struct tree *tree, uint32_t level, uint32_t index,
                     enum read_need need, const union store_node **out)
{
    static const struct disk_block_reference none;
    if (tree->levels != 0 && level == tree->levels + 1 && index == 0) {
        store->above_root.nodes[0] = tree->root;
        *out = &store->above_root;
        return STATUS_OK;
    }
    if (level > tree->levels || map_index(index, tree->levels - level) != 0) {
        return map_cache_get(store, level, index, &none, need, out);
    }
    struct disk_block_reference reference = tree->root;
    uint8_t summary[STORE_SUMMARY_BYTES] = {0};
    for (uint32_t at = tree->levels;; at--) {
        const uint32_t above = map_index(index, at - level);
        const enum status status = map_cache_get(store, at, above, &reference, need, out);
        if (status == STATUS_CORRUPT || status == STATUS_IO_ERROR) {
            return repairs_note_node(store, tree, at, above, &reference, summary, status);
        }
        if (status != STATUS_OK || at == level) {
            return status;
        }
        const uint32_t child = map_index(index, at - 1 - level) % STORE_FANOUT;
        reference = (*out)->nodes[child];
        memcpy(summary, (*out)->summaries[child], sizeof summary);
    }
}

void map_hint_leaves(struct store *store, const struct tree *tree, uint32_t index,
                     uint64_t children)
{
    for (uint32_t count = 0; children != 0 && count < STORE_HINTS_MAX; count++) {
        const uint32_t leaf = index * STORE_FANOUT + map_first_child(children);
        const union store_node *node;
        const enum status status = map_node(store, tree, 1, leaf, READ_HINT, &node);
        (void)status; /* the read that needs it reports an error */
        children &= children - 1;
    }
}

uint64_t map_children(const union store_node *node, uint32_t level)
{
    uint64_t children = 0;
    for (uint32_t at = 0; at < STORE_FANOUT; at++) {
        const uint32_t slot = level == 1 ? node->pages[at].slot : node->nodes[at].slot;
        children |= (uint64_t)(slot != 0) << at;
    }
    return children;
}

enum status map_page(struct store *store, const struct tree *tree, uint32_t page,
                     struct store_page_reference *out)
{
    const union store_node *leaf;
    const enum status status = map_node(store, tree, 1, page / STORE_FANOUT, READ_NOW, &leaf);
    if (status == STATUS_OK) {
        *out = leaf->pages[page % STORE_FANOUT];
    }
    return status;
}

enum status map_next_page(struct store *store, const struct tree *tree, uint32_t from,
                          uint32_t *page)
{
    for (uint32_t level = 1; tree->levels != 0 && from < map_span(tree->levels);) {
        const uint32_t index = map_index(from, level);
        const union store_node *node;
        const enum status status = map_node(store, tree, level, index, READ_NOW, &node);
        if (status != STATUS_OK) {
            return status;
        }
        const uint64_t children = map_children(node, level) & map_children_from(from, level);
        if (children == 0) {
            from = (uint32_t)((index + 1) * map_span(level));
            level += level < tree->levels;
            continue;
        }
        level--;
        const uint64_t first = (index * STORE_FANOUT + map_first_child(children)) * map_span(level);
        from = first > from ? (uint32_t)first : from;
        if (level == 0) {
            *page = from;
            return STATUS_OK;
        }
    }
    return STATUS_EMPTY;
}

void map_outline_of(const union store_node *node, uint32_t level, uint32_t index,
                    struct store_outline *out)
{
    out->level = level;
    out->index = index;
    out->present = map_children(node, level);
    if (level > 1) {
        memcpy(out->summaries, node->summaries, sizeof out->summaries);
        return;
    }
    for (uint32_t at = 0; at < STORE_FANOUT; at++) {
        out->pages[at] =
            (struct page_sums){.hash = node->pages[at].hash, .check = node->pages[at].check};
    }
}

enum status map_outline(struct store *store, const struct tree *tree, uint32_t level,
                        uint32_t index, struct store_outline *out)
{
    const union store_node *node;
    const enum status status = map_node(store, tree, level, index, READ_NOW, &node);
    if (status == STATUS_OK) {
        map_outline_of(node, level, index, out);
        out->present |= tree->levels != 0 && level > tree->levels && index == 0;
    }
    return status;
}

bool map_summary_known(const uint8_t summary[STORE_SUMMARY_BYTES])
{
    return (hash64_load(summary) | hash64_load(summary + 8)) != 0;
}
