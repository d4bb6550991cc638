/* The nodes on the path to the next change are open. One is sealed when the changes have left it. */
#include "include/check.h"
#include "replicate/store/store_private.h"

enum { STEP_CHANGES_MAX = 1024 };

/* --- Changes --- */

void changes_add(struct store *store, uint32_t page, const struct store_page_reference *reference)
{
    struct changes *changes = &store->changes;
    const uint32_t at = changes->count++;
    CHECK(at < changes->count_max);
    CHECK(at == 0 || changes->pages[at - 1] < page);
    uint32_t differing = at == 0 ? UINT32_MAX : changes->pages[at - 1] ^ page;
    for (uint32_t level = 1; level <= store->levels && (differing /= STORE_FANOUT) != 0; level++) {
        changes->nodes++;
    }
    changes->pages[at] = page;
    changes->references[at] = *reference;
    changes->missing += changes_miss(changes, at);
}

uint32_t changes_find(const struct changes *changes, uint32_t page)
{
    uint32_t low = 0, high = changes->count;
    while (low < high) {
        const uint32_t middle = (low + high) / 2;
        if (changes->pages[middle] < page) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

bool changes_miss(const struct changes *changes, uint32_t at)
{
    return changes->references[at].hash != 0 && changes->references[at].slot == 0;
}

bool changes_seal(struct store *store, uint32_t at, const uint8_t *content)
{
    const struct seal_context context = seal_context_page(WORLD_NUMBER, store->changes.pages[at]);
    struct store_page_reference *reference = &store->changes.references[at];
    struct disk_block_reference block;
    if (!writes_seal(store, &context, content, &block)) {
        return false;
    }
    reference->slot = block.slot;
    memcpy(reference->nonce, block.nonce, sizeof block.nonce);
    memcpy(reference->tag, block.tag, sizeof block.tag);
    store->changes.missing--;
    return true;
}

/* --- Merging --- */

void merge_begin(struct store *store)
{
    struct merge *merge = &store->merge;
    const struct tree *base = &store->work.tree;
    /* A map that was made for a smaller world gets new nodes above its root. */
    const uint32_t levels = base->levels != 0 ? base->levels : store->levels;
    memset(&merge->levels[levels], 0, (store->levels + 1 - levels) * sizeof *merge->levels);
    merge->levels[levels].node.nodes[0] = base->root;
    merge->levels[levels].changed = true;
    merge->lowest = levels + 1;
    merge->next = 0;
    store->next.totals = store->work.totals;
}

static void summarize(struct store *store, const struct open_node *open, uint32_t level,
                      uint8_t summary[STORE_SUMMARY_BYTES])
{
    struct store_outline outline;
    map_outline_of(&open->node, level, open->index, &outline);
    bool known = outline.present != 0;
    for (uint64_t left = outline.present; left != 0 && known; left &= left - 1) {
        const uint32_t at = map_first_child(left);
        known =
            level == 1 ? outline.pages[at].check != 0 : map_summary_known(outline.summaries[at]);
    }
    memset(summary, 0, STORE_SUMMARY_BYTES);
    if (known) {
        seal_summary(store->config.keys, &outline, sizeof outline, summary);
    }
}

static enum status close_lowest(struct store *store)
{
    const uint32_t level = store->merge.lowest;
    struct open_node *open = &store->merge.levels[level - 1], *parent = open + 1;
    const uint32_t child = open->index % STORE_FANOUT;
    struct disk_block_reference reference = {0};
    if (open->changed && map_children(&open->node, level) != 0) {
        const struct seal_context context = seal_context_map_node(WORLD_NUMBER, level, open->index);
        if (!writes_seal(store, &context, &open->node, &reference)) {
            return STATUS_BUSY;
        }
        enum status status = map_cache_put(store, level, open->index, &reference, &open->node);
        CHECK(status == STATUS_OK);
        store->next.totals.nodes++;
    }
    if (open->changed) {
        store->next.totals.nodes -= parent->node.nodes[child].slot != 0;
        parent->node.nodes[child] = reference;
        parent->changed = true;
        summarize(store, open, level, parent->node.summaries[child]);
    }
    store->merge.lowest++;
    return STATUS_OK;
}

static void hint_next_leaves(struct store *store, uint32_t page)
{
    const struct changes *changes = &store->changes;
    for (uint32_t count = 0; count < STORE_HINTS_MAX; count++) {
        const uint32_t at = changes_find(changes, (page / STORE_FANOUT + 1) * STORE_FANOUT);
        if (at == changes->count) {
            return;
        }
        page = changes->pages[at];
        map_hint_leaves(store, &store->work.tree, map_index(page, 2),
                        1ull << map_index(page, 1) % STORE_FANOUT);
    }
}

static enum status open_below(struct store *store, uint32_t page)
{
    const uint32_t level = store->merge.lowest - 1, index = map_index(page, level);
    struct open_node *open = &store->merge.levels[level - 1];
    const union store_node *node;
    const enum status status = map_node(store, &store->work.tree, level, index, READ_NOW, &node);
    if (status == STATUS_OK) {
        open->node = *node;
        open->index = index;
        open->changed = false;
        store->merge.lowest = level;
    } else if (status == STATUS_BUSY) {
        hint_next_leaves(store, page);
    }
    return status;
}

static void apply(struct store *store, uint32_t at)
{
    struct open_node *leaf = &store->merge.levels[0];
    struct store_page_reference *old = &leaf->node.pages[store->changes.pages[at] % STORE_FANOUT];
    const struct store_page_reference *fresh = &store->changes.references[at];
    store->next.totals.hashes += fresh->hash - old->hash;
    store->next.totals.pages += fresh->slot != 0;
    store->next.totals.pages -= old->slot != 0;
    leaf->changed |= old->slot != fresh->slot;
    *old = *fresh;
}

static void apply_graft(struct store *store, uint32_t at)
{
    const struct graft *graft = &store->changes.graft;
    struct open_node *parent = &store->merge.levels[graft->level];
    const uint32_t child = map_index(store->changes.pages[at], graft->level) % STORE_FANOUT;
    store->next.totals.nodes += graft->reference.slot != 0;
    store->next.totals.nodes -= parent->node.nodes[child].slot != 0;
    parent->node.nodes[child] = graft->reference;
    memcpy(parent->node.summaries[child], graft->summary, sizeof graft->summary);
    parent->changed = true;
}

enum status merge_step(struct store *store)
{
    struct merge *merge = &store->merge;
    const struct changes *changes = &store->changes;
    const uint32_t end = merge->next + STEP_CHANGES_MAX;
    enum status status = STATUS_OK;
    for (uint32_t closed = 0;
         status == STATUS_OK && closed < STORE_STEP_BLOCKS && merge->next < end;) {
        const struct open_node *open = &merge->levels[merge->lowest - 1];
        const bool is_over = merge->next == changes->count;
        if (is_over && merge->lowest > store->levels) {
            const struct disk_block_reference *root = &open->node.nodes[0];
            store->next.tree = (struct tree){*root, root->slot != 0 ? store->levels : 0, 0};
            return STATUS_EMPTY;
        }
        const uint32_t level = merge->next + 1 == changes->count ? changes->graft.level : 0;
        if (!is_over && changes_miss(changes, merge->next)) {
            merge->next++;
        } else if (is_over || merge->lowest <= level ||
                   open->index != map_index(changes->pages[merge->next], merge->lowest)) {
            status = close_lowest(store);
            closed++;
        } else if (merge->lowest > level + 1) {
            status = open_below(store, changes->pages[merge->next]);
        } else if (level > 0) {
            apply_graft(store, merge->next++);
        } else {
            apply(store, merge->next++);
        }
    }
    return status;
}
