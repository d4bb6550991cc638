/* Taking a checkpoint or a restore point from a peer, in rounds. */
#include "replicate/store/store_private.h"
#include "replicate/world/image/page_check.h"

enum status install_check(const struct store *store, const struct checkpoint *checkpoint)
{
    static const uint8_t zeros[sizeof checkpoint->record];
    if (checkpoint->member_count > DISK_MEMBERS_MAX) {
        return STATUS_INVALID;
    }
    if (checkpoint->epoch == 0) {
        const bool is_empty = memcmp(&checkpoint->record, zeros, sizeof zeros) == 0;
        return is_empty && checkpoint->digest == 0 ? STATUS_OK : STATUS_INVALID;
    }
    const enum status status =
        world_record_check(&checkpoint->record, (uint64_t)store->pages_max * STORE_BLOCK_BYTES);
    if (status == STATUS_OK && checkpoint->record.epoch == checkpoint->epoch) {
        return STATUS_OK;
    }
    return status == STATUS_UNSUPPORTED ? status : STATUS_INVALID;
}

static enum status begin(struct store *store, enum store_job job,
                         const struct checkpoint *checkpoint, const struct store_outlines *outlines)
{
    const enum status status = !store_idle(store) ? STATUS_BUSY
                               : store->failed    ? STATUS_IO_ERROR
                                                  : install_check(store, checkpoint);
    if (status == STATUS_OK) {
        commit_open(store, job, PHASE_PULL);
        store->next_checkpoint = *checkpoint;
        store->intake = (struct intake){.outlines = *outlines};
        store->intake.outlines.pages =
            outlines->pages < store->pages_max ? outlines->pages : store->pages_max;
    }
    return status;
}

enum status store_install_begin(struct store *store, const struct checkpoint *checkpoint,
                                const struct store_outlines *outlines)
{
    if (upkeep_awaits_survey(store)) { /* each install that finds no room would set it back */
        return STATUS_BUSY;
    }
    const enum status status = begin(store, JOB_INSTALL, checkpoint, outlines);
    if (status == STATUS_OK) {
        store->past.next_list = store->past.told;
        holders_set(store, &store->work, store->part_index != 0 ? &store->part : &store->current);
    }
    return status;
}

/* The work becomes a part of the restore point itself, else the next one, else the one before, else
 * the checkpoint. */
static void choose_nearest(struct store *store)
{
    const struct moment_list *list = store_moments(store);
    uint32_t from = (uint32_t)(restore_point_in(list, store->intake.point) - list->moments);
    while (from > 0 && table_next_row(store, from) == MOMENTS_MAX) {
        from--;
    }
    const uint32_t row = table_next_row(store, from);
    store->intake.loads =
        row < MOMENTS_MAX && !repairs_need_image(store, &store->past.rows.table.images[row]);
    if (store->intake.loads) {
        load_begin(store, NULL, row);
    } else {
        holders_set(store, &store->work, &store->current);
    }
}

enum status store_moment_install(struct store *store, uint32_t number,
                                 const struct checkpoint *moment,
                                 const struct store_outlines *outlines)
{
    const struct moment *row = restore_point_in(store_moments(store), number);
    if (store_idle(store) && (row == NULL || row->epoch != moment->epoch ||
                              row->digest != moment->digest || store_moment_held(store, number))) {
        return STATUS_STALE;
    }
    const enum status status = begin(store, JOB_RESTORE_POINT, moment, outlines);
    if (status == STATUS_OK) {
        store->intake.point = number;
        choose_nearest(store);
    }
    return status;
}

bool install_is_running(const struct store *store)
{
    return store->job == JOB_INSTALL || store->job == JOB_RESTORE_POINT;
}

static bool takes_pages(const struct store *store)
{
    return store->phase == PHASE_PULL && !store->intake.is_cut_short;
}

/* A restore point leaves room for the node's next checkpoint. */
static bool has_room(const struct store *store)
{
    /* Half, so that a node can fetch all that fits on the leader's disk. */
    return commit_fits(store,
                       store->job == JOB_RESTORE_POINT ? store_headroom_slots(store) / 2 : 0);
}

uint32_t store_install_missing(struct store *store, uint32_t *cursor, uint32_t *pages, uint32_t max)
{
    const struct changes *changes = &store->changes;
    uint32_t count = 0;
    if (!takes_pages(store) || changes->missing == 0 || !has_room(store)) {
        return 0;
    }
    for (uint32_t at = changes_find(changes, *cursor); at < changes->count && count < max; at++) {
        if (changes_miss(changes, at)) {
            pages[count++] = changes->pages[at];
        }
        *cursor = changes->pages[at] + 1;
    }
    return count;
}

static enum status open_page(struct store *store, const struct sealed_page *page,
                             struct store_page_reference *wanted)
{
    const struct seal_context context = seal_context_page(WORLD_NUMBER, page->page);
    if (writes_birth(store, page->nonce) > store->writes.era) { /* younger than its map */
        return STATUS_CORRUPT;
    }
    if (page->is_lost == 1) { /* each read of it will fail, as on the giver */
        store->repairs.lost_taken++;
        return STATUS_OK;
    }
    if (seal_open_body(store->config.keys, &context, page->nonce, page->cipher, STORE_BLOCK_BYTES,
                       page->tag, store->scratch) != STATUS_OK) {
        return STATUS_CORRUPT;
    }
    const struct page_sums sums = page_sums_of(page->page, store->scratch);
    if (!map_page_is(wanted, sums)) {
        return STATUS_CORRUPT;
    }
    wanted->check = sums.check;
    return STATUS_OK;
}

enum status store_install_page(struct store *store, const struct sealed_page *page)
{
    struct changes *changes = &store->changes;
    const uint32_t at = changes_find(changes, page->page);
    if (!takes_pages(store) || at == changes->count || changes->pages[at] != page->page ||
        page->hash == 0 || changes->references[at].hash != page->hash) {
        return STATUS_STALE;
    }
    if (!changes_miss(changes, at)) {
        return STATUS_OK;
    }
    struct store_page_reference *reference = &changes->references[at];
    const enum status status = writes_have_room(store) && has_room(store)
                                   ? open_page(store, page, reference)
                                   : STATUS_FULL;
    if (status == STATUS_OK) {
        memcpy(writes_take(store, SEAL_PAGE, &reference->slot), page->cipher, STORE_BLOCK_BYTES);
        memcpy(reference->nonce, page->nonce, sizeof reference->nonce);
        memcpy(reference->tag, page->tag, sizeof reference->tag);
        changes->missing--;
        store->commit.pace.waits &= changes->missing > 0;
    }
    writes_submit(store);
    return status;
}

uint32_t store_install_left(const struct store *store)
{
    const struct intake *intake = &store->intake;
    if (!install_is_running(store)) {
        return 0;
    }
    if (compare_is_over(store) && !intake->is_cut_short) {
        return store->changes.missing;
    }
    const uint32_t here = store->work.totals.pages + intake->added;
    const uint32_t all = intake->outlines.pages;
    return store->changes.missing + (all > here ? all - here : 1);
}

uint32_t store_install_room(const struct store *store)
{
    const struct store_batch *filling = store->writes.filling;
    return (STORE_REQUESTS_MAX - store->writes.under_way) * STORE_BATCH_BLOCKS -
           (filling != NULL ? filling->used : 0);
}

bool store_install_waits(const struct store *store)
{
    return takes_pages(store) && has_room(store) &&
           store_install_room(store) >= STORE_BATCH_BLOCKS &&
           (store->changes.missing > 0 || store->intake.awaits_outline);
}

void store_install_wake(struct store *store)
{
    store->commit.pace.waits &= !store->intake.awaits_outline;
}

bool store_install_cut_short(struct store *store)
{
    if (!install_is_running(store) || (store->phase != PHASE_PULL && !store->commit.is_part)) {
        return false;
    }
    store->commit.pace.waits &= store->intake.is_cut_short;
    store->intake.is_cut_short = true;
    return true;
}

static enum status load_nearest(struct store *store)
{
    const enum status status = load_step(store);
    if (status == STATUS_CORRUPT) {
        holders_set(store, &store->work, &store->current);
    }
    store->intake.loads = status == STATUS_OK || status == STATUS_BUSY;
    return status == STATUS_BUSY ? STATUS_BUSY : STATUS_OK;
}

static enum status pull_step(struct store *store)
{
    const struct intake *intake = &store->intake;
    writes_submit(store);
    if (store->writes.failed) {
        return STATUS_IO_ERROR;
    }
    if (intake->loads && store_repairs_map(store)) { /* a rebuild needs the store idle */
        return STATUS_CORRUPT;
    }
    if (intake->is_cut_short && (store->writes.fresh_count == 0 || !commit_fits(store, 0))) {
        return STATUS_EMPTY;
    }
    if (store->dropped_count > DROPPED_CROWDED) {
        return STATUS_BUSY;
    }
    if (intake->is_cut_short) {
        commit_begin(store, true);
        return STATUS_OK;
    }
    if (!has_room(store)) {
        return store->dropped_count > 0 ? STATUS_BUSY : STATUS_NO_SPACE;
    }
    const enum status status = intake->loads ? load_nearest(store) : compare_step(store);
    if (status != STATUS_EMPTY) {
        return status;
    }
    if (store->changes.missing > 0) {
        return STATUS_BUSY;
    }
    commit_begin(store, !compare_is_over(store));
    return STATUS_OK;
}

/* A scrub lists them. It begins again, as one that is under way may have passed their places. */
static void count_lost_blocks(struct store *store)
{
    struct repairs *repairs = &store->repairs;
    if (repairs->lost_taken > 0) {
        store_scrub_restart(store);
    }
    if (repairs->lost_taken > repairs->lost_before) { /* they may replace those that it counts */
        repairs->lost_before = repairs->lost_taken;
    }
    repairs->lost_taken = 0;
}

enum status store_install_step(struct store *store)
{
    uint64_t begun_ns;
    if (!install_is_running(store)) {
        return STATUS_EMPTY;
    }
    if (!pace_allows(store, &store->commit.pace, &begun_ns)) {
        return STATUS_OK;
    }
    const enum status status = store->phase == PHASE_PULL ? pull_step(store) : commit_step(store);
    pace_note(store, &store->commit.pace, begun_ns,
              store->job == JOB_INSTALL ? STORE_PACE_HURRY : STORE_PACE, status);
    if (status == STATUS_OK || status == STATUS_BUSY) {
        return STATUS_OK;
    }
    if (status == STATUS_EMPTY && store->commit.is_part && !store->intake.is_cut_short) {
        commit_open(store, store->job, PHASE_PULL);
        store->intake.added = 0;
        return STATUS_OK;
    }
    const bool read_failed =
        status == STATUS_IO_ERROR && !store->writes.failed && store->phase <= PHASE_NODES;
    if ((status == STATUS_CORRUPT || read_failed) && store->work.tree.levels != 0 &&
        !store_repairs_map(store)) {
        holders_drop_if_part(store, &store->work.tree);
    }
    if (status == STATUS_INVALID && store->job == JOB_INSTALL) { /* the part may be to blame */
        (void)store_drop_part(store);
    } else if (status == STATUS_INVALID && !store_keeps_point(store, store->intake.point)) {
        store_moment_forget(store, store->intake.point);
    }
    if (status == STATUS_EMPTY && !store->intake.is_cut_short) {
        count_lost_blocks(store);
    }
    commit_close(store);
    return status;
}
