/* The table of restore points: read at the start, sealed with a commit that changes it. */
#include <stdio.h>

#include "include/machine_log.h"
#include "replicate/store/store_private.h"

static const struct table_image no_image;

const struct moment_list *store_moments(const struct store *store)
{
    return &store->past.rows.table.list;
}

const struct moment_list *store_pinned_moments(const struct store *store)
{
    return &store->past.pinned;
}

void store_tell_moments(struct store *store, const struct moment_list *list)
{
    store->past.told = *list;
}

static bool has_image(const struct rows *rows, uint32_t row)
{
    return rows->table.images[row].state != TABLE_ABSENT && !rows->forgotten[row];
}

uint32_t table_row(const struct store *store, uint32_t number)
{
    const struct moment_list *list = store_moments(store);
    const struct moment *moment = restore_point_in(list, number);
    const uint32_t row = moment != NULL ? (uint32_t)(moment - list->moments) : MOMENTS_MAX;
    return row < MOMENTS_MAX && has_image(&store->past.rows, row) ? row : MOMENTS_MAX;
}

uint32_t table_next_row(const struct store *store, uint32_t row)
{
    for (; row < store_moments(store)->count; row++) {
        if (has_image(&store->past.rows, row)) {
            return row;
        }
    }
    return MOMENTS_MAX;
}

bool store_keeps_point(const struct store *store, uint32_t number)
{
    const uint32_t row = table_row(store, number);
    return row < MOMENTS_MAX && store->past.rows.table.images[row].state == TABLE_WHOLE;
}

bool store_moment_held(const struct store *store, uint32_t number)
{
    return store_keeps_point(store, number) &&
           !repairs_need_image(store, &store->past.rows.table.images[table_row(store, number)]);
}

uint64_t store_moments_changes(const struct store *store)
{
    return store->past.changes;
}

/* --- Forgetting --- */

void store_moment_forget(struct store *store, uint32_t number)
{
    const uint32_t row = table_row(store, number);
    if (row < MOMENTS_MAX) {
        store->past.rows.forgotten[row] = true;
        store->past.changes++;
        store->holders_version++;
        store->upkeep.commit_wanted = true;
    }
}

void table_reject(struct store *store, uint32_t number)
{
    machine_log(store->machine, LOG_WARNING,
                "restore point %u is dropped from this node's disk: it contradicts itself",
                (unsigned)number);
    store_moment_forget(store, number);
}

static void set_image(struct rows *rows, uint32_t row, const struct table_image *image)
{
    rows->table.images[row] = *image;
    rows->trees[row] = (struct tree){.root = image->map_root, .levels = image->map_levels};
    rows->measures[row] = (struct measure){0};
    rows->forgotten[row] = false;
}

void table_purge(struct store *store)
{
    for (uint32_t row = 0; row < MOMENTS_MAX; row++) {
        if (store->past.rows.forgotten[row]) {
            set_image(&store->past.rows, row, &no_image);
            store->past.differs = true;
        }
    }
}

/* --- Room --- */

bool store_reclaim(struct store *store)
{
    const struct table *table = &store->past.rows.table;
    if (upkeep_makes_room(store)) {
        return true;
    }
    for (uint32_t row = 0; (row = table_next_row(store, row)) < MOMENTS_MAX; row++) {
        const uint32_t number = table->list.moments[row].number;
        if (table->images[row].state != TABLE_WHOLE ||
            restore_point_in(&store->past.told, number) == NULL) {
            store_moment_forget(store, number);
            return true;
        }
    }
    return false;
}

uint32_t store_headroom_slots(const struct store *store)
{
    const uint32_t pages = store->current.totals.pages;
    const uint32_t rewritten = pages < UNSAVED_PAGES_MAX ? pages : UNSAVED_PAGES_MAX;
    const uint32_t most = store->slots.count / MOMENTS_RESERVE_SHARE;
    return rewritten < most ? rewritten : most;
}

uint32_t store_points_slots_max(const struct store *store)
{
    const struct totals *current = &store->current.totals;
    const uint32_t needed = current->pages + current->nodes + store_headroom_slots(store) +
                            3 * commit_head_slots(store);
    return store->slots.count > needed ? store->slots.count - needed : 0;
}

/* --- Reading --- */

static void clear_rows(struct rows *rows)
{
    memset(rows, 0, sizeof *rows);
    moment_list_clear(&rows->table.list);
}

void table_clear(struct store *store)
{
    clear_rows(&store->past.rows);
    moment_list_clear(&store->past.told);
    store->past.differs = false;
    store->past.slots = 0;
}

static bool images_valid(const struct table *table)
{
    static const uint8_t zeros[sizeof table->reserved];
    for (uint32_t row = 0; row < MOMENTS_MAX; row++) {
        const struct table_image *image = &table->images[row];
        bool absent = row >= table->list.count || image->state == TABLE_ABSENT;
        if (absent ? memcmp(image, &no_image, sizeof no_image) != 0
                   : image->state > TABLE_PART || image->map_levels > STORE_LEVELS_MAX ||
                         (image->map_levels == 0) != (image->map_root.slot == 0) ||
                         memcmp(image->reserved, zeros, sizeof image->reserved) != 0) {
            return false;
        }
    }
    return !moment_list_is_blank(&table->list) && memcmp(table->reserved, zeros, sizeof zeros) == 0;
}

static bool contradicts(const struct table_image *image, const struct disk_block_reference *root,
                        uint32_t levels)
{
    return root->slot != 0 && image->map_root.slot == root->slot &&
           (image->map_levels != levels || memcmp(&image->map_root, root, sizeof *root) != 0);
}

/* Maps with the same root slot count as one, so a rewind would copy a wrong reference unread. */
static bool root_agrees(const struct store *store, const struct table *table, uint32_t row)
{
    const struct table_image *images = table->images;
    for (uint32_t other = 0; other < table->list.count; other++) {
        if (contradicts(&images[row], &images[other].map_root, images[other].map_levels)) {
            return false;
        }
    }
    return !contradicts(&images[row], &store->superblock.map_root, store->superblock.map_levels);
}

static void take_table(struct store *store, const struct table *table)
{
    struct rows *rows = &store->past.rows;
    rows->table.list = store->past.told = table->list;
    store->past.changes++;
    for (uint32_t row = 0; row < table->list.count; row++) {
        set_image(rows, row, &table->images[row]);
        if (has_image(rows, row) &&
            !(map_tree_valid(store, &rows->trees[row]) && root_agrees(store, table, row) &&
              store_has_slot(store, table->images[row].world_record.slot))) {
            table_reject(store, table->list.moments[row].number);
        }
    }
    table_purge(store);
}

enum status table_load(struct store *store, char reason[REASON_BYTES_MAX])
{
    struct table *table = &store->past.next.table;
    enum status status = STATUS_OK;
    for (uint32_t block = 0; block < TABLE_BLOCKS && status == STATUS_OK; block++) {
        const struct seal_context context = seal_context_table(block);
        status = copies_open(store, COPY_TABLE + block, &context, &store->past.rows.blocks[block],
                             (uint8_t *)table + (size_t)block * STORE_BLOCK_BYTES);
    }
    status = status == STATUS_OK ? moment_list_check(&table->list) : status;
    if (status == STATUS_OK && !images_valid(table)) {
        status = STATUS_INVALID;
    }
    if (status != STATUS_OK) {
        (void)snprintf(reason, REASON_BYTES_MAX, "page store: table of restore points: %s",
                       status_sentence(status));
        return status == STATUS_INVALID ? STATUS_CORRUPT : status;
    }
    take_table(store, table);
    return STATUS_OK;
}

enum status table_read_record(struct store *store, const struct table_image *image)
{
    const struct seal_context context = seal_context_world_record(WORLD_NUMBER);
    const enum status status = reads_open(store, &context, &image->world_record, store->scratch);
    if (status == STATUS_OK || status == STATUS_BUSY) {
        return status;
    }
    repairs_note_record(store, &image->world_record);
    return STATUS_CORRUPT;
}

/* --- Writing --- */

/* The row with the image of `moment`, which may be of a later list; or MOMENTS_MAX. */
static uint32_t row_before(const struct store *store, const struct moment *moment)
{
    const struct moment *known = restore_point_in(store_moments(store), moment->number);
    bool same = known != NULL && known->epoch == moment->epoch && known->digest == moment->digest;
    return same ? table_row(store, moment->number) : MOMENTS_MAX;
}

/* Is `next` the image that `moment` lacks? A damaged one gives way only to a whole one. */
static bool gets_next(const struct store *store, const struct moment *moment)
{
    if (!commit_replaces_checkpoint(store)) {
        return store->job == JOB_RESTORE_POINT && moment->number == store->intake.point &&
               !(store->commit.is_part && store_keeps_point(store, moment->number));
    }
    return (row_before(store, moment) == MOMENTS_MAX ||
            !store_moment_held(store, moment->number)) &&
           moment->epoch == store->next_checkpoint.epoch &&
           moment->digest == store->next_checkpoint.digest;
}

/* A restore point has a block of its own for its record, as the checkpoint's leads to the table. */
static bool seal_restore_point_record(struct store *store)
{
    const struct seal_context context = seal_context_world_record(WORLD_NUMBER);
    const struct restore_point_totals totals = {TOTALS_MAGIC, store->next.totals};
    memset(store->scratch, 0, STORE_BLOCK_BYTES);
    memcpy(store->scratch, &store->next_checkpoint.record, sizeof store->next_checkpoint.record);
    memcpy(store->scratch + LEDGER_OFFSET, &totals, sizeof totals);
    return writes_seal(store, &context, store->scratch, &store->commit.restore_point_record);
}

/* False: no room now. */
static bool build_row(struct store *store, uint32_t row)
{
    struct store_past *past = &store->past;
    const struct moment *moment = &past->next.table.list.moments[row];
    const uint32_t before = row_before(store, moment);
    if (gets_next(store, moment)) {
        if (store->commit.restore_point_record.slot == 0 && !seal_restore_point_record(store)) {
            return false;
        }
        const struct table_image image = {
            .state = store->commit.is_part ? TABLE_PART : TABLE_WHOLE,
            .map_levels = store->next.tree.levels,
            .map_root = store->next.tree.root,
            .world_record = store->commit.restore_point_record,
        };
        set_image(&past->next, row, &image);
    } else if (before < MOMENTS_MAX) {
        set_image(&past->next, row, &past->rows.table.images[before]);
        if (store->job != JOB_REWIND || moment->number != past->load.number) {
            past->next.measures[row] = past->rows.measures[before];
        }
    }
    return true;
}

static bool has_changed(const struct store_past *past)
{
    return memcmp(&past->rows.table, &past->next.table, sizeof past->next.table) != 0;
}

bool table_seal_step(struct store *store)
{
    struct store_past *past = &store->past;
    const struct moment_list *list =
        commit_replaces_checkpoint(store) ? &past->next_list : store_moments(store);
    if (past->blocks_sealed == 0) {
        clear_rows(&past->next);
        if (moment_list_is_blank(list) || commit_checkpoint(store)->epoch == 0) {
            return true;
        }
        past->next.table.list = *list;
        for (uint32_t row = 0; row < list->count; row++) {
            if (!build_row(store, row)) {
                return false;
            }
        }
        if (!past->differs && !has_changed(past)) {
            memcpy(past->next.blocks, past->rows.blocks, sizeof past->next.blocks);
            return true;
        }
    }
    for (; past->blocks_sealed < TABLE_BLOCKS; past->blocks_sealed++) {
        const uint32_t block = past->blocks_sealed;
        const struct seal_context context = seal_context_table(block);
        const uint8_t *plain = (uint8_t *)&past->next.table + (size_t)block * STORE_BLOCK_BYTES;
        if (!writes_seal(store, &context, plain, &past->next.blocks[block])) {
            return false;
        }
    }
    return true;
}

/* The slots of the records that the next table lacks will be used again. */
static void forget_damaged_records(struct store *store)
{
    const struct store_past *past = &store->past;
    for (uint32_t row = 0; row < past->rows.table.list.count && store->repairs.count > 0; row++) {
        const uint32_t slot = past->rows.table.images[row].world_record.slot;
        bool stays = false;
        for (uint32_t next = 0; next < past->next.table.list.count; next++) {
            stays |= past->next.table.images[next].world_record.slot == slot;
        }
        if (!stays) {
            repairs_forget(store, slot);
        }
    }
}

void table_adopt(struct store *store)
{
    struct store_past *past = &store->past;
    struct tree before[MOMENTS_MAX];
    for (uint32_t row = 0; row < past->next.table.list.count; row++) {
        /* It may have been forgotten while the table was written. */
        past->next.forgotten[row] =
            has_image(&past->next, row) &&
            past->next.table.images[row].world_record.slot !=
                store->commit.restore_point_record.slot &&
            table_row(store, past->next.table.list.moments[row].number) == MOMENTS_MAX;
    }
    const uint32_t count = has_changed(past) ? MOMENTS_MAX : 0;
    memcpy(before, past->rows.trees, sizeof before);
    past->changes += count > 0;
    past->differs &= past->blocks_sealed == 0 && !moment_list_is_blank(&past->next.table.list);
    forget_damaged_records(store);
    past->rows = past->next;
    store->holders_version++;
    for (uint32_t row = 0; row < count; row++) {
        holders_drop(store, before[row]);
    }
}
