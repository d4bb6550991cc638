/* The survey rebuilds the bitmap from all maps: on an old disk that has none, and after damage.
 * It reads each node once, however many maps share it. Only commits wait for it. */
#include <stdio.h>

#include "replicate/store/store_private.h"

void survey_begin(struct store *store)
{
    table_purge(store);
    if (store->part_index == 0) {
        store->part = (struct stored_image){0};
    }
    ledger_clear(store);
    slots_mark_freed(&store->slots, UINT32_MAX);
    store->discard.awaits_commit = true;
    store->ledger.state = LEDGER_SURVEYING;
    store->upkeep.survey = (struct tally){.walk.version = store->holders_version};
    store->upkeep.trial = (struct tally){0};
    store->upkeep.surveyed = store->upkeep.tried = 0;
}

enum status survey_try_step(struct store *store)
{
    struct upkeep *upkeep = &store->upkeep;
    const struct tree *holders[HOLDERS_MAX];
    if (!store->config.awaits_repairs || upkeep->tried >= holders_list(store, NULL, holders)) {
        upkeep->survey_wanted = false;
        survey_begin(store);
        return STATUS_OK;
    }
    const struct walk_scope scope = {
        .tree = holders[upkeep->tried], .others = holders, .other_count = upkeep->tried};
    const enum status status = tally_step(store, &upkeep->trial, &scope);
    if (status != STATUS_OK && status != STATUS_BUSY) {
        upkeep->tried = repairs_list_nodes(store) ? 0 : upkeep->tried + 1;
        upkeep->trial = (struct tally){0};
    }
    return status == STATUS_BUSY ? STATUS_BUSY : STATUS_OK;
}

static void own_visit(struct store *store, const struct visit *visit)
{
    for (uint64_t left = visit->pages; left != 0; left &= left - 1) {
        slots_own(&store->slots, visit->leaf->pages[map_first_child(left)].slot);
    }
    for (uint32_t at = 0; at < visit->node_count; at++) {
        slots_own(&store->slots, visit->nodes[at].reference.slot);
    }
}

/* The checkpoint is walked first, so the totals are its own. */
static void check_checkpoint(struct store *store, const struct totals *found)
{
    struct totals *told = &store->current.totals;
    if (found->pages != told->pages || found->hashes != told->hashes ||
        found->pages + found->nodes != store->slots.owned_count) {
        (void)snprintf(store->broken, sizeof store->broken,
                       "page store: the map does not have the pages that the superblock names");
    }
    told->nodes = found->nodes;
    if (store->base.tree.root.slot == store->current.tree.root.slot) {
        store->base.totals = *told;
    }
}

/* 0: none has that map. */
static uint32_t restore_point_of(const struct store *store, const struct tree *tree)
{
    for (uint32_t row = 0; (row = table_next_row(store, row)) < MOMENTS_MAX; row++) {
        if (store->past.rows.trees[row].root.slot == tree->root.slot) {
            return store_moments(store)->moments[row].number;
        }
    }
    return 0;
}

uint32_t store_survey_awaits(const struct store *store)
{
    return store->upkeep.awaited;
}

/* No holder may stay whose slots are not all known. OK, BUSY. */
static enum status do_without(struct store *store, const struct tree *tree,
                              const struct visit *visit)
{
    const uint32_t slot = tree->root.slot;
    if (store_repairs_map(store)) {
        return STATUS_BUSY; /* it is being read again */
    }
    if (holders_is_needed(store, tree)) {
        (void)snprintf(store->broken, sizeof store->broken,
                       "page store: map node %u of level %u in slot %u cannot be read",
                       (unsigned)map_index(visit->end - 1, visit->level), (unsigned)visit->level,
                       (unsigned)visit->slot);
        return STATUS_OK;
    }
    store->upkeep.awaited = restore_point_of(store, tree);
    if (store->upkeep.awaited != 0) {
        return STATUS_BUSY;
    }
    holders_drop_if_part(store, tree);
    if (slot == store->pin.tree.root.slot) {
        store->pin.tree = (struct tree){0};
        store->pin_lost = true;
    }
    if (slot == store->work.tree.root.slot) {
        commit_close(store);
    }
    survey_begin(store);
    return STATUS_OK;
}

enum status survey_step(struct store *store)
{
    struct upkeep *upkeep = &store->upkeep;
    struct tally *tally = &upkeep->survey;
    const struct tree *holders[HOLDERS_MAX];
    upkeep->awaited = 0;
    /* Pins come and go, and move the holders behind the checkpoint. What is owned already is not read
     * again, so going through those once more costs little. */
    const uint32_t first_moving = store->current.tree.levels != 0;
    if (tally->walk.version != store->holders_version && upkeep->surveyed >= first_moving) {
        *tally = (struct tally){.walk.version = store->holders_version};
        upkeep->surveyed = first_moving;
    }
    if (upkeep->surveyed == holders_list(store, NULL, holders)) {
        holders_take_heads(store);
        store->ledger.state = LEDGER_READY;
        upkeep->commit_wanted |= upkeep->salvages;
        upkeep->salvages = false;
        return STATUS_OK;
    }
    const struct walk_scope scope = {.tree = holders[upkeep->surveyed], .skips_owned = true};
    struct visit visit;
    enum status status = walk_next(store, &tally->walk, &scope, tally->cursor, &visit);
    if (status == STATUS_OK && upkeep->salvages) {
        status = salvage_verify(store, &visit);
        if (status == STATUS_OK) {
            return status;
        }
        status = status == STATUS_EMPTY ? STATUS_OK : status;
    }
    if (status == STATUS_OK) {
        own_visit(store, &visit);
        walk_add_totals(&visit, &tally->totals);
        tally->cursor = visit.end;
    } else if (status == STATUS_EMPTY) {
        if (scope.tree == &store->current.tree) {
            check_checkpoint(store, &tally->totals);
        } else if (upkeep->salvages) {
            store->part.totals = tally->totals;
        }
        *tally = (struct tally){.walk.version = store->holders_version};
        upkeep->surveyed++;
    } else if (status != STATUS_BUSY && upkeep->salvages &&
               tally->cursor + map_span(visit.level) <= visit.end && /* none of it is counted */
               salvage_prune(store, visit.level, visit.end - 1)) {
        tally->walk = (struct walk){.version = store->holders_version};
    } else if (status != STATUS_BUSY) {
        return do_without(store, scope.tree, &visit);
    }
    return status == STATUS_BUSY ? STATUS_BUSY : STATUS_OK;
}
