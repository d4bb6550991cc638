/* Loads a restore point as the working image, for a read, a rewind or an install. */
#include "include/check.h"
#include "replicate/store/store_private.h"

void load_begin(struct store *store, const void *who, uint32_t row)
{
    const struct rows *rows = &store->past.rows;
    const struct moment *moment = &rows->table.list.moments[row];
    store->past.load = (struct load){
        .who = who,
        .number = moment->number,
        .image = rows->table.images[row],
        .checkpoint = {.epoch = moment->epoch, .digest = moment->digest},
    };
    holders_set(store, &store->work, &(struct stored_image){.tree = rows->trees[row]});
}

static enum status load_record(struct store *store, struct load *load)
{
    struct restore_point_totals told;
    const enum status status = table_read_record(store, &load->image);
    if (status != STATUS_OK) {
        return status;
    }
    memcpy(&load->checkpoint.record, store->scratch, sizeof load->checkpoint.record);
    memcpy(&told, store->scratch + LEDGER_OFFSET, sizeof told);
    store->work.totals = told.magic == TOTALS_MAGIC ? told.totals : store->current.totals;
    load->stage = told.magic == TOTALS_MAGIC ? LOAD_DONE : LOAD_ADDED;
    return install_check(store, &load->checkpoint) == STATUS_OK ? STATUS_OK : STATUS_INVALID;
}

/* An old disk has no totals. They follow from the differences to the checkpoint. */
static enum status count_step(struct store *store, struct load *load)
{
    const bool adds = load->stage == LOAD_ADDED;
    const struct tree *other = adds ? &store->current.tree : &store->work.tree;
    const struct walk_scope scope = {.tree = adds ? &store->work.tree : &store->current.tree,
                                     .others = &other,
                                     .other_count = 1};
    const enum status status = tally_step(store, &load->tally, &scope);
    if (status != STATUS_EMPTY) {
        return status;
    }
    const struct totals *found = &load->tally.totals;
    store->work.totals.hashes += adds ? found->hashes : -found->hashes;
    store->work.totals.pages += adds ? found->pages : -found->pages;
    store->work.totals.nodes += adds ? found->nodes : -found->nodes;
    load->tally = (struct tally){0};
    load->stage = adds ? LOAD_REMOVED : LOAD_DONE;
    return STATUS_OK;
}

enum status load_step(struct store *store)
{
    struct load *load = &store->past.load;
    enum status status = load->stage == LOAD_RECORD ? load_record(store, load) : STATUS_OK;
    for (uint32_t count = 0; status == STATUS_OK && load->stage != LOAD_DONE; count++) {
        if (count == MOMENTS_STEP_BLOCKS) {
            return STATUS_OK;
        }
        status = count_step(store, load);
    }
    if (status == STATUS_BUSY || (status != STATUS_OK && store_repairs_map(store))) {
        return STATUS_BUSY;
    }
    if (status == STATUS_OK &&
        (load->image.state == TABLE_PART ||
         store->work.totals.hashes == record_page_hashes(&load->checkpoint))) {
        return STATUS_EMPTY;
    }
    if (status == STATUS_OK || status == STATUS_INVALID) {
        table_reject(store, load->number);
    }
    return STATUS_CORRUPT;
}

static bool is_loading(const struct store *store, const void *who)
{
    return (store->phase == PHASE_LOAD || store->phase == PHASE_LOADED) &&
           store->past.load.who == who;
}

enum status store_moment_load(struct store *store, const void *who, uint32_t number)
{
    const bool is_held = store_moment_held(store, number);
    const bool yields = store_repairs_map(store); /* a rebuild needs the store idle */
    if (!is_held || yields || store->past.load.number != number) {
        store_moment_unload(store, who);
    }
    if (!is_held || yields) {
        return is_held ? STATUS_BUSY : STATUS_NOT_FOUND;
    }
    if (store->phase == PHASE_IDLE) { /* reading needs no bitmap */
        load_begin(store, who, table_row(store, number));
        store->phase = PHASE_LOAD;
    }
    const enum status status = is_loading(store, who) ? load_step(store) : STATUS_BUSY;
    if (status == STATUS_CORRUPT) {
        commit_close(store);
        return status;
    }
    if (status != STATUS_EMPTY) {
        return STATUS_BUSY;
    }
    store->phase = PHASE_LOADED;
    return STATUS_OK;
}

void store_moment_unload(struct store *store, const void *who)
{
    if (is_loading(store, who)) {
        commit_close(store);
    }
}

void store_moment_pin(struct store *store)
{
    CHECK(store->phase == PHASE_LOADED);
    store_pin(store);
    holders_set(store, &store->pin, &store->work);
    store->pinned_checkpoint = store->past.load.checkpoint;
    moment_list_clear(&store->past.pinned);
    commit_close(store);
}

/* OK, BUSY: more to do. EMPTY. */
static enum status verify_next(struct store *store, struct tally *tally)
{
    const struct tree *current = &store->current.tree;
    const struct walk_scope scope = {
        .tree = &store->work.tree, .others = &current, .other_count = 1, .skips_unreadable = true};
    struct visit visit;
    if (tally->totals.pages + tally->totals.nodes >= MOMENTS_VERIFIED_MAX) {
        return STATUS_EMPTY;
    }
    enum status status = walk_next(store, &tally->walk, &scope, tally->cursor, &visit);
    if (status != STATUS_OK) {
        return status != STATUS_EMPTY && store_repairs_map(store) ? STATUS_BUSY : status;
    }
    status = pages_verify(store, &visit, &tally->cursor, &tally->totals.pages);
    if (status == STATUS_EMPTY) {
        tally->cursor = visit.end;
        tally->totals.nodes += visit.node_count;
        return STATUS_OK;
    }
    return status != STATUS_OK && store_repairs(store, tally->cursor) ? STATUS_BUSY : status;
}

enum status store_moment_verify(struct store *store)
{
    enum status status = STATUS_OK;
    CHECK(store->phase == PHASE_LOADED);
    for (uint32_t count = 0; count < STORE_STEP_BLOCKS && status == STATUS_OK; count++) {
        status = verify_next(store, &store->past.load.tally);
    }
    if (status == STATUS_OK || status == STATUS_BUSY || status == STATUS_EMPTY) {
        return status == STATUS_EMPTY ? STATUS_OK : STATUS_BUSY;
    }
    commit_close(store);
    return STATUS_CORRUPT;
}

enum status store_point_read_page(struct store *store, uint32_t page, uint8_t *content)
{
    struct page_sums sums;
    CHECK(store->phase == PHASE_LOADED);
    content = content != NULL ? content : store->scratch;
    const enum status status = pages_read(store, &store->work.tree, page, 0, content, &sums);
    if (status == STATUS_NOT_FOUND) {
        memset(content, 0, STORE_BLOCK_BYTES);
    }
    if (status == STATUS_OK || status == STATUS_NOT_FOUND) {
        return STATUS_OK;
    }
    if (status == STATUS_BUSY || store_repairs(store, page)) {
        return STATUS_BUSY;
    }
    commit_close(store);
    return STATUS_CORRUPT;
}

enum status store_moment_go_back(struct store *store, const struct checkpoint *place,
                                 const struct moment_rewind *rewind)
{
    const struct load *load = &store->past.load;
    CHECK(store->phase == PHASE_LOADED);
    if (!upkeep_allows_commit(store)) {
        return STATUS_BUSY;
    }
    commit_open(store, JOB_REWIND, PHASE_NODES);
    if (store->failed || !commit_fits(store, 0)) {
        commit_close(store);
        return store->failed ? STATUS_IO_ERROR : STATUS_NO_SPACE;
    }
    struct checkpoint *checkpoint = &store->next_checkpoint;
    *checkpoint = *place;
    checkpoint->epoch = rewind->epoch;
    checkpoint->digest = load->checkpoint.digest;
    checkpoint->record = load->checkpoint.record;
    moment_rewind_record(rewind, &checkpoint->record, &checkpoint->digest);
    store->past.next_list = store->past.told;
    commit_begin(store, false);
    return STATUS_OK;
}
