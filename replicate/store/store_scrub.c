/* The scrub reads the checkpoint, and then what each restore point adds, the oldest first. It follows
 * the checkpoints as they come, so it keeps no slot in use. */
#include "include/machine_log.h"
#include "replicate/store/store_private.h"
#include "replicate/store/substitute.h"

void store_scrub_restart(struct store *store)
{
    store->scrub = (struct scrub_position){.ended_ms = store->scrub.ended_ms};
    store->scrubbing = (struct scrubbing){0};
    repairs_forget_lost(store);
}

void store_scrub_facts(const struct store *store, struct store_scrub_facts *out)
{
    const uint32_t blocks = store->slots.owned_count;
    *out = (struct store_scrub_facts){
        .ended_ms = store->scrub.ended_ms,
        .done = store->scrub.done < blocks ? store->scrub.done : blocks,
        .blocks = blocks,
    };
}

/* The walk may have taken the node from the cache. Then that also repairs it. */
static enum status scrub_node(struct store *store, const struct tree *tree,
                              const struct visited_node *at)
{
    const union store_node *node;
    const uint8_t *sealed;
    enum status status = reads_get(store, &at->reference, 1, READ_NOW, &sealed);
    if (status == STATUS_OK) {
        status = substitute_open_node(store->config.keys, at->level, at->index, &at->reference,
                                      sealed, (union store_node *)store->scratch);
    }
    if (status == STATUS_OK || status == STATUS_BUSY) {
        return status;
    }
    status = map_node(store, tree, at->level, at->index, READ_NOW, &node);
    if (status == STATUS_OK) {
        status = repairs_rewrite_node(store, at->level, at->index, &at->reference, node);
    }
    if (status == STATUS_OK) {
        machine_log(store->machine, LOG_WARNING,
                    "page store: the damaged map node in slot %u is rewritten from memory",
                    (unsigned)at->reference.slot);
    }
    return status;
}

/* A bit that flipped in RAM would be sealed with the next commit, and its slot overwritten. */
static void check_owned(struct store *store, const struct visit *visit)
{
    bool owned = true;
    for (uint64_t left = visit->pages; left != 0; left &= left - 1) {
        owned &= slots_is_owned(&store->slots, visit->leaf->pages[map_first_child(left)].slot);
    }
    for (uint32_t at = 0; at < visit->node_count; at++) {
        owned &= slots_is_owned(&store->slots, visit->nodes[at].reference.slot);
    }
    if (!owned && store->ledger.state == LEDGER_READY && !store->upkeep.survey_wanted) {
        machine_log(store->machine, LOG_WARNING,
                    "page store: the bitmap of slots is rebuilt: it lacks a slot that is in use");
        store->ledger.leaks = store->upkeep.survey_wanted = true;
    }
}

static enum status scrub_record(struct store *store, uint32_t row)
{
    if (table_read_record(store, &store->past.rows.table.images[row]) == STATUS_BUSY) {
        return STATUS_BUSY;
    }
    store->scrubbing.record_read = true;
    return STATUS_OK;
}

static enum status scrub_visit(struct store *store, const struct tree *tree,
                               const struct visit *visit)
{
    struct scrub_position *position = &store->scrub;
    struct scrubbing *scrubbing = &store->scrubbing;
    if (scrubbing->end != visit->end) {
        scrubbing->end = visit->end;
        scrubbing->nodes = 0;
        check_owned(store, visit);
    }
    if (scrubbing->nodes < visit->node_count) {
        const enum status status = scrub_node(store, tree, &visit->nodes[scrubbing->nodes]);
        scrubbing->nodes += status != STATUS_BUSY;
        position->done += status != STATUS_BUSY;
        return status == STATUS_BUSY ? STATUS_BUSY : STATUS_OK;
    }
    const enum status status = pages_verify(store, visit, &position->cursor, &position->done);
    if (status == STATUS_EMPTY) {
        position->cursor = visit->end;
    } else if (status != STATUS_OK && status != STATUS_BUSY) {
        position->cursor++;
    }
    return status == STATUS_BUSY ? STATUS_BUSY : STATUS_OK;
}

static enum status next_image(struct store *store, uint64_t now_ms)
{
    const struct moment *moments = store_moments(store)->moments;
    store->scrubbing = (struct scrubbing){0};
    for (uint32_t row = 0; (row = table_next_row(store, row)) < MOMENTS_MAX; row++) {
        if (moments[row].number > store->scrub.moment) {
            store->scrub.moment = moments[row].number;
            store->scrub.cursor = 0;
            return STATUS_OK;
        }
    }
    store->scrub = (struct scrub_position){.ended_ms = now_ms};
    store->repairs.lost_before = 0;
    store->past.differs = true; /* the table is written again instead of being read */
    store->upkeep.commit_wanted |= store->checkpoint.epoch != 0;
    return STATUS_EMPTY;
}

enum status store_scrub_step(struct store *store, uint64_t now_ms)
{
    const struct tree *trees = store->past.rows.trees, *others[2] = {&store->current.tree};
    struct walk_scope scope = {
        .tree = &store->current.tree, .others = others, .skips_unreadable = true};
    struct store_damage damage;
    if (store_repairs_map(store) ||
        (store->config.awaits_repairs && store_damage_next(store, &damage))) {
        return STATUS_BUSY;
    }
    if (store->scrub.moment != 0) {
        const uint32_t row = table_row(store, store->scrub.moment);
        if (row == MOMENTS_MAX) {
            return next_image(store, now_ms);
        }
        if (!store->scrubbing.record_read) {
            return scrub_record(store, row);
        }
        const uint32_t next = table_next_row(store, row + 1);
        scope.tree = &trees[row];
        scope.other_count = next < MOMENTS_MAX ? 2 : 1;
        others[1] = trees + next;
    }
    struct visit visit;
    const enum status status =
        walk_next(store, &store->scrubbing.walk, &scope, store->scrub.cursor, &visit);
    switch (status) {
    case STATUS_OK:
        return scrub_visit(store, scope.tree, &visit);
    case STATUS_BUSY:
        return status;
    case STATUS_EMPTY:
        return next_image(store, now_ms);
    default:
        if (store_repairs_map(store)) {
            return STATUS_BUSY;
        }
        store->scrub.cursor = visit.end;
        return STATUS_OK;
    }
}
