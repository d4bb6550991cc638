#include "replicate/store/store_write_off.h"

#include "replicate/store/store_private.h"

static bool is_of_image(const struct store *store)
{
    return store->base.tree.root.slot == store->current.tree.root.slot;
}

static enum status begin(struct store *store)
{
    const struct world_record *record = &store->checkpoint.record;
    if (store->failed || !is_of_image(store) || record->checks_epoch != record->epoch) {
        return STATUS_UNSUPPORTED;
    }
    if (store_idle(store) && !store_repairs_map(store)) {
        commit_open(store, JOB_WRITE_OFF, PHASE_PULL);
        holders_set(store, &store->work, &store->current);
        store->next_checkpoint = store->checkpoint;
        store->past.next_list = *store_moments(store);
        store->write_off =
            (struct write_off){.checks = record->checks, .pages = store->current.totals.pages};
    }
    return STATUS_BUSY;
}

/* --- Finding the missing sums --- */

static bool is_lost_for_certain(const struct store *store, uint32_t level, uint32_t page)
{
    bool is_listed = false, is_certain = true;
    for (uint32_t at = 0; at < store->repairs.count; at++) {
        const struct damaged_block *entry = &store->repairs.blocks[at];
        if (entry->level == level && entry->page == page && entry->in_checkpoint) {
            is_listed = true;
            is_certain &= entry->state == DAMAGE_LOST && entry->is_certain;
        }
    }
    return is_listed && is_certain;
}

/* Nobody knows which of its pages were zeros, so all count as lost. */
static enum status add_lost_node(struct store *store, const struct image *image,
                                 const struct visit *visit)
{
    const uint32_t world_end =
        (uint32_t)(store->checkpoint.record.memory_bytes / STORE_BLOCK_BYTES);
    const uint32_t first = visit->end - (uint32_t)map_span(visit->level);
    const uint32_t end = visit->end < world_end ? visit->end : world_end;
    if (!is_lost_for_certain(store, visit->level, first) || first >= end ||
        image_has_any(image, first, end)) {
        return STATUS_UNSUPPORTED;
    }
    if (end - first > store->changes.count_max - store->changes.count) {
        return STATUS_NO_SPACE;
    }
    for (uint32_t page = first; page < end; page++) {
        changes_add(store, page, &(struct store_page_reference){.hash = 1});
    }
    return STATUS_OK;
}

static enum status subtract_leaf(struct write_off *write_off, const struct visit *visit)
{
    for (uint64_t left = visit->pages; left != 0; left &= left - 1) {
        const uint32_t check = visit->leaf->pages[map_first_child(left)].check;
        if (check == 0) {
            return STATUS_UNSUPPORTED;
        }
        write_off->checks -= check;
    }
    walk_add_totals(visit, &write_off->tally.totals);
    return STATUS_OK;
}

/* No hash or check may be 0. Each node that has lost the same pages comes to the same result. */
static enum status distribute_sums(struct store *store)
{
    const struct totals *found = &store->write_off.tally.totals;
    const uint64_t checks = store->write_off.checks, count = store->changes.count;
    const uint64_t first_hash = store->work.totals.hashes - found->hashes - (count - 1);
    if (count == 0 || first_hash == 0 || checks < count || checks / count >= UINT32_MAX) {
        return STATUS_UNSUPPORTED;
    }
    for (uint32_t at = 0; at < count; at++) {
        store->changes.references[at].check = (uint32_t)(checks / count + (at < checks % count));
    }
    store->changes.references[0].hash = first_hash;
    store->work.totals.hashes = found->hashes;
    store->work.totals.pages = found->pages;
    store->write_off.has_sums = true;
    return commit_fits(store, 0) ? STATUS_OK : STATUS_NO_SPACE;
}

static enum status sum_step(struct store *store, const struct image *image)
{
    struct tally *tally = &store->write_off.tally;
    const struct walk_scope scope = {.tree = &store->work.tree};
    struct visit visit;
    const enum status status = walk_next(store, &tally->walk, &scope, tally->cursor, &visit);
    if (status != STATUS_OK && status != STATUS_CORRUPT) {
        return status == STATUS_EMPTY ? distribute_sums(store) : status;
    }
    tally->cursor = visit.end;
    return status == STATUS_OK ? subtract_leaf(&store->write_off, &visit)
                               : add_lost_node(store, image, &visit);
}

/* --- Storing --- */

/* Each lost page gets a slot of zeros, and no nonce or tag. */
static enum status pages_step(struct store *store)
{
    struct changes *changes = &store->changes;
    for (; changes->missing > 0 && writes_have_room(store); changes->missing--) {
        uint32_t *slot = &changes->references[changes->count - changes->missing].slot;
        memset(writes_take(store, SEAL_PAGE, slot), 0, STORE_BLOCK_BYTES);
    }
    writes_submit(store);
    if (changes->missing == 0) {
        commit_begin(store, false);
    }
    return STATUS_BUSY;
}

bool write_off_replaces(const struct store *store, uint32_t level, uint32_t index)
{
    const uint64_t world_end = store->checkpoint.record.memory_bytes / STORE_BLOCK_BYTES;
    const uint64_t first = index * map_span(level), node_end = first + map_span(level);
    const uint64_t end = node_end < world_end ? node_end : world_end;
    return store->job == JOB_WRITE_OFF &&
           changes_find(&store->changes, (uint32_t)end) ==
               changes_find(&store->changes, (uint32_t)first) + (end - first);
}

static void adopt(struct store *store, struct image *image, bool was_of_image)
{
    if (was_of_image) { /* otherwise a reset has emptied it meanwhile */
        holders_set(store, &store->base, &store->current);
        image_note_more_stored(image, store->current.totals.pages - store->write_off.pages);
    }
    repairs_leave_checkpoint(store);
    store->repairs.lost_before += store->changes.count;
}

enum status store_write_off_step(struct store *store, struct image *image, bool may_begin,
                                 uint32_t *pages)
{
    const bool was_of_image = is_of_image(store);
    uint64_t begun_ns;
    if (store->job != JOB_WRITE_OFF) {
        return may_begin ? begin(store) : STATUS_UNSUPPORTED;
    }
    if (!pace_allows(store, &store->commit.pace, &begun_ns)) {
        return STATUS_BUSY;
    }
    const enum status status = store->phase != PHASE_PULL  ? commit_step(store)
                               : store->write_off.has_sums ? pages_step(store)
                                                           : sum_step(store, image);
    pace_note(store, &store->commit.pace, begun_ns, STORE_PACE_HURRY, status);
    if (status == STATUS_OK || status == STATUS_BUSY) {
        return STATUS_BUSY;
    }
    if (status == STATUS_EMPTY) {
        adopt(store, image, was_of_image);
        *pages = store->changes.count;
    }
    commit_close(store);
    /* It begins again after the repair of a node that it has found damaged. */
    return status == STATUS_EMPTY ? STATUS_OK : store_repairs_map(store) ? STATUS_BUSY : status;
}
