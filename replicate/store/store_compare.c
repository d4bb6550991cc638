/* Finding the pages in which a peer's image differs from the work. Equal summaries end the descent.
 *
 * A node that the peer has lost is stored as a block that never verifies, under the peer's summary,
 * so a later repair can still rebuild it. One that this disk has lost is taken out, and its pages
 * are then missing. Either is a graft (struct changes), which ends the round. */
#include "replicate/store/store_private.h"

enum { STEP_NODES = 8, OUTLINE_HINTS = 16 };

bool compare_is_over(const struct store *store)
{
    return store->intake.cursor == map_span(STORE_LEVELS_MAX);
}

static bool peer_has(const struct intake *intake, uint32_t level, uint32_t index)
{
    return level == STORE_LEVELS_MAX ||
           (intake->levels[level].present >> index % STORE_FANOUT & 1) != 0;
}

static enum status their_outline(struct store *store, uint32_t level, uint32_t index,
                                 struct store_outline *out)
{
    struct intake *intake = &store->intake;
    if (!peer_has(intake, level, index)) {
        memset(out, 0, sizeof *out);
        return STATUS_OK;
    }
    const enum status status = intake->outlines.get(intake->outlines.context, level, index, out);
    intake->awaits_outline = status == STATUS_BUSY;
    for (uint32_t at = 0; at < STORE_FANOUT && status == STATUS_OK; at++) {
        const bool present = (out->present >> at & 1) != 0;
        if ((present && (index * STORE_FANOUT + at) * map_span(level - 1) >= store->pages_max) ||
            (level == 1 && present != (out->pages[at].hash != 0))) {
            return STATUS_INVALID;
        }
    }
    return status;
}

/* --- Lost nodes --- */

static bool is_lost_here(const struct store *store, enum status status)
{
    return status == STATUS_CORRUPT && store->config.awaits_repairs && !store_repairs_map(store);
}

/* A node that has a summary has children. */
static bool is_lost_there(const struct store *store, uint32_t level, uint32_t index,
                          const struct store_outline *theirs)
{
    const struct intake *intake = &store->intake;
    return theirs->present == 0 && level < store->levels && peer_has(intake, level, index) &&
           map_summary_known(intake->levels[level].summaries[index % STORE_FANOUT]);
}

static void add_graft(struct store *store, uint32_t level, uint32_t index)
{
    changes_add(store, (uint32_t)(index * map_span(level)), &(struct store_page_reference){0});
    store->changes.graft.level = level;
    store->intake.lacks_sums = true;
}

static enum status take_lost_node(struct store *store, uint32_t level, uint32_t index)
{
    struct intake *intake = &store->intake;
    struct graft *graft = &store->changes.graft;
    const struct compared *parent = &intake->levels[level];
    const bool has_it = (parent->equal >> index % STORE_FANOUT & 1) != 0;
    const struct seal_context nowhere = seal_context_map_node(WORLD_NUMBER, 0, index);
    memset(store->scratch, 0, STORE_BLOCK_BYTES);
    if (!has_it && !writes_seal(store, &nowhere, store->scratch, &graft->reference)) {
        return STATUS_BUSY;
    }
    repairs_note_place(store, intake->cursor); /* an install that builds on this one must see it */
    intake->cursor = (uint32_t)((index + 1) * map_span(level));
    intake->lacks_sums = true;
    if (!has_it) {
        store->repairs.lost_taken++;
        memcpy(graft->summary, parent->summaries[index % STORE_FANOUT], sizeof graft->summary);
        add_graft(store, level, index);
    }
    return STATUS_OK;
}

/* --- Comparing --- */

static void compare_children(struct store *store, const struct store_outline *ours,
                             const struct store_outline *theirs)
{
    struct compared *node = &store->intake.levels[ours->level - 1];
    *node = (struct compared){.known = true, .index = ours->index, .present = theirs->present};
    memcpy(node->summaries, theirs->summaries, sizeof node->summaries);
    for (uint64_t left = theirs->present & ours->present; left != 0; left &= left - 1) {
        const uint32_t at = map_first_child(left);
        if (map_summary_known(ours->summaries[at]) &&
            memcmp(ours->summaries[at], theirs->summaries[at], STORE_SUMMARY_BYTES) == 0) {
            node->equal |= 1ull << at;
        }
    }
    /* No image is built upon a damaged block, so those children are looked at in any case. */
    node->differing = ((theirs->present | ours->present) & ~node->equal) |
                      repairs_below(store, ours->level, ours->index);
}

static bool serves(struct store *store, const struct store_page_reference *page,
                   struct page_sums wanted)
{
    return map_page_is(page, wanted) && repairs_find(store, page->slot) == NULL;
}

/* `donor`: the checkpoint's leaf, whose pages need not be fetched either. */
static void compare_pages(struct store *store, uint32_t index, const union store_node *ours,
                          const union store_node *donor, const struct store_outline *theirs)
{
    for (uint32_t at = 0; at < STORE_FANOUT; at++) {
        const struct page_sums sums = theirs->pages[at];
        const struct store_page_reference wanted = {.hash = sums.hash,
                                                    .check = sums.hash != 0 ? sums.check : 0};
        if (!serves(store, &ours->pages[at], sums)) {
            changes_add(store, index * STORE_FANOUT + at,
                        serves(store, &donor->pages[at], sums) ? &donor->pages[at] : &wanted);
            store->intake.added += ours->pages[at].slot == 0;
        }
    }
    store->intake.cursor += STORE_FANOUT;
}

/* `ours` gets a copy, as the next read may evict it. A lost donor gives nothing. */
static enum status read_leaves(struct store *store, uint32_t index, union store_node *ours,
                               const union store_node **donor)
{
    enum status status = map_node(store, &store->work.tree, 1, index, READ_NOW, donor);
    if (status != STATUS_OK) {
        return status;
    }
    *ours = **donor;
    status = map_node(store, &store->current.tree, 1, index, READ_NOW, donor);
    if (!is_lost_here(store, status)) {
        return status;
    }
    *donor = ours;
    return STATUS_OK;
}

static enum status compare_node(struct store *store, uint32_t level, uint32_t index)
{
    union store_node *leaf = &store->merge.levels[0].node; /* not in use before phase NODES */
    const union store_node *donor = leaf;
    struct store_outline theirs, ours;
    const enum status read = level == 1
                                 ? read_leaves(store, index, leaf, &donor)
                                 : map_outline(store, &store->work.tree, level, index, &ours);
    if (read != STATUS_OK && !is_lost_here(store, read)) {
        return read;
    }
    /* The callback reads no map of this store, so `donor` stays valid. */
    const enum status status = their_outline(store, level, index, &theirs);
    if (status != STATUS_OK) {
        return status;
    }
    if (is_lost_there(store, level, index, &theirs)) {
        return take_lost_node(store, level, index);
    }
    if (read != STATUS_OK) {
        add_graft(store, level, index);
    } else if (level == 1) {
        compare_pages(store, index, leaf, donor, &theirs);
    } else {
        compare_children(store, &ours, &theirs);
    }
    return STATUS_OK;
}

static void hint_leaves(struct store *store)
{
    const struct intake *intake = &store->intake;
    const struct compared *parent = &intake->levels[1];
    const uint64_t next = parent->differing & map_children_from(intake->cursor, 2);
    uint64_t left = next & parent->present;
    for (uint32_t count = 0; left != 0 && count < OUTLINE_HINTS; count++, left &= left - 1) {
        (void)intake->outlines.get(intake->outlines.context, 1,
                                   parent->index * STORE_FANOUT + map_first_child(left), NULL);
    }
    map_hint_leaves(store, &store->work.tree, parent->index, next & (next - 1));
}

/* Moves the cursor behind the next leaf that differs, or behind a node that has no more. */
static enum status compare_next(struct store *store)
{
    struct intake *intake = &store->intake;
    for (uint32_t level = STORE_LEVELS_MAX; level > 1; level--) {
        const struct compared *node = &intake->levels[level - 1];
        const uint32_t index = map_index(intake->cursor, level);
        if (!node->known || node->index != index) {
            return compare_node(store, level, index);
        }
        const uint64_t left = node->differing & map_children_from(intake->cursor, level);
        const uint32_t child = left != 0 ? map_first_child(left) : STORE_FANOUT;
        const uint32_t first = (uint32_t)((index * STORE_FANOUT + child) * map_span(level - 1));
        intake->cursor = first > intake->cursor ? first : intake->cursor;
        if (left == 0) {
            return STATUS_OK;
        }
    }
    const enum status status = compare_node(store, 1, intake->cursor / STORE_FANOUT);
    if (status == STATUS_BUSY) {
        hint_leaves(store);
    }
    return status;
}

enum status compare_step(struct store *store)
{
    enum status status = STATUS_OK;
    store->intake.awaits_outline = false;
    for (uint32_t count = 0; count < STEP_NODES && status == STATUS_OK; count++) {
        if (compare_is_over(store) || store->changes.graft.level != 0 ||
            store->changes.count + STORE_FANOUT > store->round_pages) {
            return count == 0 ? STATUS_EMPTY : STATUS_OK;
        }
        status = compare_next(store);
    }
    return status;
}
