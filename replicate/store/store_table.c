/* The table of images: read at the start, sealed with a checkpoint that changes it. */
#include <stdio.h>
#include <string.h>

#include "include/machine_log.h"
#include "replicate/store/store_private.h"

static const struct table_image no_image;

const struct moment_list *store_moments(const struct store *store)
{
    return &store->past.table.list;
}

const struct moment_list *store_pinned_moments(const struct store *store)
{
    return &store->past.pinned;
}

void store_tell_moments(struct store *store, const struct moment_list *list)
{
    store->past.told = *list;
}

const struct table_image *table_image_of(const struct store *store, uint32_t number)
{
    const struct table *table = &store->past.table;
    const struct moment *moment = moment_list_find(&table->list, number);
    return moment == NULL ? NULL : &table->images[moment - table->list.moments];
}

bool store_moment_held(const struct store *store, uint32_t number)
{
    const struct table_image *image = table_image_of(store, number);
    return image != NULL && image->state == TABLE_WHOLE;
}

uint64_t store_moments_changes(const struct store *store)
{
    return store->past.changes;
}

void store_moment_forget(struct store *store, uint32_t number)
{
    struct table *table = &store->past.table;
    const struct table_image *image = table_image_of(store, number);
    if (image != NULL && image->state != TABLE_ABSENT) {
        table->images[image - table->images] = no_image;
        store->past.table_differs = true;
        survey_begin(store);
    }
}

/* Who goes first: what is dropped already or not whole, then those without a name. */
static unsigned worth_of(const struct store *store, uint32_t row)
{
    const struct table *table = &store->past.table;
    const struct moment *moment = &table->list.moments[row];
    if (table->images[row].state != TABLE_WHOLE ||
        moment_list_find(&store->past.told, moment->number) == NULL) {
        return 0;
    }
    return moment->kind == MOMENT_NAMED ? 2 : 1;
}

bool store_moment_sacrifice(struct store *store)
{
    const struct table *table = &store->past.table;
    if (store->past.survey.phase != SURVEY_OVER) {
        return true;
    }
    uint32_t least = MOMENTS_MAX;
    for (uint32_t row = 0; row < table->list.count; row++) {
        if (table->images[row].state != TABLE_ABSENT &&
            (least == MOMENTS_MAX || worth_of(store, row) < worth_of(store, least))) {
            least = row;
        }
    }
    if (least == MOMENTS_MAX) {
        return false;
    }
    uint32_t number = table->list.moments[least].number;
    machine_log(store->machine, LOG_WARNING, "the page store is full: it does without moment %u",
                (unsigned)number);
    store_moment_forget(store, number);
    return true;
}

bool store_idle(const struct store *store)
{
    return store->phase == PHASE_IDLE && !store->control_under_way && store->past.surveyed;
}

bool store_copies_short(const struct store *store)
{
    uint32_t room = STORE_COPIES_MAX - (store->copied_put - store->copied_taken);
    return store->phase == PHASE_PAGES && room < DIRTY_PAGES_MAX && room < store->unwritten_left;
}

/* -- reading -- */

void table_clear(struct store *store)
{
    struct store_past *past = &store->past;
    memset(&past->table, 0, sizeof past->table);
    moment_list_clear(&past->table.list);
    moment_list_clear(&past->told);
    past->table_differs = false;
    past->surveyed = true;
    past->survey.phase = SURVEY_OVER;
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
    return table->list.count > 0 && memcmp(table->reserved, zeros, sizeof zeros) == 0;
}

enum status table_load(struct store *store, char reason[REASON_BYTES_MAX])
{
    struct store_past *past = &store->past;
    uint8_t *plain = (uint8_t *)&past->next_table;
    enum status status = STATUS_OK;
    for (uint32_t block = 0; block < TABLE_BLOCKS && status == STATUS_OK; block++) {
        struct seal_context context = seal_context_table(block);
        status = map_read_block(store, &store->current.table[block], &context);
        memcpy(plain + (size_t)block * STORE_BLOCK_BYTES, store->scratch, STORE_BLOCK_BYTES);
    }
    if (status == STATUS_OK) {
        status = moment_list_check(&past->next_table.list);
    }
    if (status == STATUS_OK && !images_valid(&past->next_table)) {
        status = STATUS_INVALID;
    }
    if (status != STATUS_OK) {
        (void)snprintf(reason, REASON_BYTES_MAX, "page store: table of moments: %s",
                       status_sentence(status));
        return status == STATUS_INVALID ? STATUS_CORRUPT : status;
    }
    past->table = past->next_table;
    past->told = past->table.list;
    past->surveyed = false;
    survey_begin(store);
    return STATUS_OK;
}

/* -- writing -- */

uint32_t table_slots_needed(const struct store *store)
{
    return store->past.told.count > 0 ? TABLE_BLOCKS + 1 : 0;
}

/* The image that `next` is: of the moment that is pulled, or of the checkpoint. */
static struct table_image image_of_next(const struct store *store)
{
    struct disk_block_reference root = store->next.nodes[store->levels - 1][0];
    return (struct table_image){
        .state = store->past.pulled_part ? TABLE_PART : TABLE_WHOLE,
        .map_levels = root.slot != 0 ? store->levels : 0,
        .map_root = root,
        .world_record = store->next.moment_record,
    };
}

/* The image that the disk has of `moment`, which may be of a later list; or none. */
static const struct table_image *image_before(const struct store *store,
                                              const struct moment *moment)
{
    const struct moment *known = moment_list_find(store_moments(store), moment->number);
    bool same = known != NULL && known->epoch == moment->epoch && known->digest == moment->digest;
    return same ? table_image_of(store, moment->number) : &no_image;
}

/* Is `next` the image that `moment` lacks? */
static bool gets_next(const struct store *store, const struct moment *moment)
{
    if (store->past.pulled_number != 0) {
        return moment->number == store->past.pulled_number;
    }
    return image_before(store, moment)->state != TABLE_WHOLE &&
           moment->epoch == store->next_checkpoint.epoch &&
           moment->digest == store->next_checkpoint.digest;
}

static bool any_gets_next(const struct store *store)
{
    const struct moment_list *list = &store->past.next_table.list;
    bool any = false;
    for (uint32_t row = 0; row < list->count; row++) {
        any = any || gets_next(store, &list->moments[row]);
    }
    return any;
}

static void build_next_table(struct store *store)
{
    struct table *table = &store->past.next_table;
    memset(table->images, 0, sizeof table->images);
    memset(table->reserved, 0, sizeof table->reserved);
    for (uint32_t row = 0; row < table->list.count; row++) {
        const struct moment *moment = &table->list.moments[row];
        table->images[row] =
            gets_next(store, moment) ? image_of_next(store) : *image_before(store, moment);
    }
}

/* A moment has a block of its own for its record, as the checkpoint's holds the way to the table. */
static bool seal_moment_record(struct store *store)
{
    if (store->next.moment_record.slot != 0 || !any_gets_next(store)) {
        return true;
    }
    struct seal_context context = seal_context_world_record(WORLD_NUMBER);
    memset(store->scratch, 0, STORE_BLOCK_BYTES);
    memcpy(store->scratch, &store->next_checkpoint.record, sizeof store->next_checkpoint.record);
    return map_seal_block(store, &context, store->scratch, &store->next.moment_record);
}

bool table_seal_step(struct store *store)
{
    struct store_past *past = &store->past;
    if (past->next_table.list.count == 0 || store->next_checkpoint.epoch == 0) {
        memset(&past->next_table, 0, sizeof past->next_table);
        moment_list_clear(&past->next_table.list);
        memset(store->next.table, 0, sizeof store->next.table);
        return true;
    }
    if (past->table_blocks_sealed == 0) {
        if (!seal_moment_record(store)) {
            return false;
        }
        build_next_table(store);
        if (!past->table_differs &&
            memcmp(&past->table, &past->next_table, sizeof past->table) == 0) {
            past->table_blocks_sealed = TABLE_BLOCKS;
        }
    }
    for (; past->table_blocks_sealed < TABLE_BLOCKS; past->table_blocks_sealed++) {
        uint32_t block = past->table_blocks_sealed;
        struct seal_context context = seal_context_table(block);
        const uint8_t *plain = (uint8_t *)&past->next_table + (size_t)block * STORE_BLOCK_BYTES;
        if (!map_seal_block(store, &context, plain, &store->next.table[block])) {
            return false;
        }
    }
    return true;
}

static void keep_slot(struct store *store, uint32_t slot)
{
    if (slot != 0) {
        slot_mark(store, slot, SLOT_KEPT);
    }
}

static void keep_next(struct store *store)
{
    for (uint32_t leaf = 0; leaf < store->node_count[0]; leaf++) {
        uint32_t slot = store->next.nodes[0][leaf].slot, page = leaf * STORE_FANOUT;
        bool known = slot == 0 || (store->past.survey.phase == SURVEY_OVER &&
                                   (store->slot_flags[slot] & SLOT_SEEN) != 0);
        for (; !known && page < (leaf + 1) * STORE_FANOUT && page < store->pages_max; page++) {
            keep_slot(store, store->next.pages[page].slot);
        }
    }
    for (uint32_t level = 0; level < store->levels; level++) {
        for (uint32_t index = 0; index < store->node_count[level]; index++) {
            keep_slot(store, store->next.nodes[level][index].slot);
        }
    }
    keep_slot(store, store->next.moment_record.slot);
}

void table_adopt(struct store *store)
{
    struct store_past *past = &store->past;
    if (store->next.moment_record.slot != 0) {
        keep_next(store);
    }
    bool changed = memcmp(&past->table, &past->next_table, sizeof past->table) != 0;
    past->table = past->next_table;
    past->table_differs = false;
    if (changed) {
        survey_begin(store);
    }
}
