/* The survey: which slots the images of the table need, and what each one takes.
 *
 *   CLEAR   no slot is SEEN
 *   WALK    the map of each image, the newest first: what it names is SEEN and KEPT. Below a node
 *           that is SEEN already all is, so each block is read once, however many images share it
 *   SWEEP   what is not SEEN is not KEPT
 *
 * Each change of the table begins it anew. Counts for each slot would save the walk; but they would
 * need memory that the smallest nodes lack, and one block that rots would leave them wrong for ever. */
#include <string.h>

#include "include/machine_log.h"
#include "replicate/store/store_private.h"

void survey_begin(struct store *store)
{
    struct survey *survey = &store->past.survey;
    store->past.changes++;
    survey->phase = SURVEY_CLEAR;
    survey->slot = 1;
    survey->rows_left = store->past.table.list.count;
    survey->level = 0;
    survey->next_step_ns = 0;
    memset(survey->slots, 0, sizeof survey->slots);
}

void survey_lose(struct store *store, uint32_t number, enum status status)
{
    machine_log(store->machine, LOG_WARNING, "moment %u cannot be read from this node's disk: %s",
                (unsigned)number, status_sentence(status));
    store_moment_forget(store, number);
}

/* -- reading -- */

static bool slot_valid(const struct store *store, uint32_t slot)
{
    return slot >= 1 && slot <= store->slot_count;
}

enum status survey_fetch(struct store *store, const struct seal_context *context,
                         const struct disk_block_reference *reference, uint8_t *plain)
{
    const struct machine *machine = store->machine;
    if (!slot_valid(store, reference->slot)) {
        return STATUS_CORRUPT;
    }
    enum status status =
        machine->block_fetch(machine->context, store_slot_offset(store, reference->slot),
                             store->read_buffer, STORE_BLOCK_BYTES);
    return status != STATUS_OK
               ? status
               : seal_open_body(store->config.keys, context, reference->nonce, store->read_buffer,
                                STORE_BLOCK_BYTES, reference->tag, plain);
}

enum status survey_fetch_node(struct store *store, uint32_t level, uint32_t index,
                              const struct disk_block_reference *reference, uint8_t *plain)
{
    if (level > store->levels || index >= store->node_count[level - 1]) {
        return STATUS_CORRUPT;
    }
    if (memcmp(reference, &store->current.nodes[level - 1][index], sizeof *reference) == 0) {
        (void)map_build_node(store, &store->current, level, index, plain);
        return STATUS_OK;
    }
    struct seal_context context = seal_context_map_node(WORLD_NUMBER, level, index);
    return survey_fetch(store, &context, reference, plain);
}

/* -- walking -- */

/* CORRUPT: there is no such slot. */
static enum status see(struct store *store, uint32_t slot)
{
    struct survey *survey = &store->past.survey;
    if (!slot_valid(store, slot)) {
        return STATUS_CORRUPT;
    }
    survey->slots[survey->rows_left - 1] +=
        (store->slot_flags[slot] & (SLOT_SEEN | SLOT_CURRENT)) == 0;
    slot_mark(store, slot, SLOT_KEPT);
    slot_mark(store, slot, SLOT_SEEN);
    return STATUS_OK;
}

static uint8_t *node_of(const struct survey *survey, uint32_t level)
{
    return survey->nodes + (size_t)(level - 1) * STORE_BLOCK_BYTES;
}

/* Go down into a node, unless it was seen. */
static enum status enter(struct store *store, uint32_t level, uint32_t index,
                         const struct disk_block_reference *reference)
{
    struct survey *survey = &store->past.survey;
    if (!slot_valid(store, reference->slot) || level > store->levels) {
        return STATUS_CORRUPT;
    }
    if ((store->slot_flags[reference->slot] & SLOT_SEEN) != 0) {
        return STATUS_OK;
    }
    enum status status = survey_fetch_node(store, level, index, reference, node_of(survey, level));
    if (status != STATUS_OK) {
        return status;
    }
    survey->level = level;
    survey->index[level - 1] = index;
    survey->child[level - 1] = 0;
    return see(store, reference->slot);
}

/* The children of the node at hand, up to the first one that is entered. EMPTY: none is left. */
static enum status visit_children(struct store *store)
{
    struct survey *survey = &store->past.survey;
    uint32_t level = survey->level, *child = &survey->child[level - 1];
    while (*child < STORE_FANOUT && survey->level == level) {
        enum status status = STATUS_OK;
        if (level == 1) {
            struct store_page_reference page;
            memcpy(&page, node_of(survey, level) + *child * sizeof page, sizeof page);
            status = page.slot != 0 ? see(store, page.slot) : STATUS_OK;
        } else {
            struct disk_block_reference node;
            memcpy(&node, node_of(survey, level) + *child * sizeof node, sizeof node);
            uint32_t index = survey->index[level - 1] * STORE_FANOUT + *child;
            status = node.slot != 0 ? enter(store, level - 1, index, &node) : STATUS_OK;
        }
        if (status != STATUS_OK) {
            return status;
        }
        (*child)++;
    }
    return survey->level == level ? STATUS_EMPTY : STATUS_OK;
}

/* Read at most one node of `image`. EMPTY: all of it is seen. */
static enum status walk_image(struct store *store, const struct table_image *image)
{
    struct survey *survey = &store->past.survey;
    if (image->state == TABLE_ABSENT) {
        return STATUS_EMPTY;
    }
    if (survey->level == 0) {
        enum status status = see(store, image->world_record.slot);
        if (status == STATUS_OK && image->map_levels != 0) {
            status = enter(store, image->map_levels, 0, &image->map_root);
        }
        return status == STATUS_OK && survey->level == 0 ? STATUS_EMPTY : status;
    }
    enum status status;
    while ((status = visit_children(store)) == STATUS_EMPTY && survey->level < image->map_levels) {
        survey->level++;
    }
    return status;
}

/* BUSY: the disk takes its time. */
static enum status walk_step(struct store *store)
{
    struct survey *survey = &store->past.survey;
    const struct table *table = &store->past.table;
    for (uint32_t i = 0; i < MOMENTS_STEP_BLOCKS && survey->rows_left > 0; i++) {
        uint32_t row = survey->rows_left - 1;
        enum status status = walk_image(store, &table->images[row]);
        if (status == STATUS_EMPTY) {
            survey->level = 0;
            survey->rows_left--;
        } else if (status == STATUS_BUSY) {
            return status;
        } else if (status != STATUS_OK) {
            survey_lose(store, table->list.moments[row].number, status);
            return STATUS_OK;
        }
    }
    if (survey->rows_left == 0) {
        survey->phase = SURVEY_SWEEP;
        survey->slot = 1;
        store->past.surveyed = true;
    }
    return STATUS_OK;
}

static void flags_step(struct store *store)
{
    struct survey *survey = &store->past.survey;
    bool clears = survey->phase == SURVEY_CLEAR;
    for (uint32_t i = 0; i < MOMENTS_STEP_SLOTS && survey->slot <= store->slot_count; i++) {
        uint32_t slot = survey->slot++;
        unsigned flags = store->slot_flags[slot] & (SLOT_KEPT | SLOT_SEEN);
        if (clears && (flags & SLOT_SEEN) != 0) {
            slot_unmark(store, slot, SLOT_SEEN);
        } else if (!clears && flags == SLOT_KEPT) {
            slot_unmark(store, slot, SLOT_KEPT);
        }
    }
    if (survey->slot > store->slot_count) {
        survey->phase = clears ? SURVEY_WALK : SURVEY_OVER;
    }
}

void store_upkeep_step(struct store *store)
{
    struct survey *survey = &store->past.survey;
    if (survey->phase == SURVEY_OVER) {
        return;
    }
    uint64_t begun_ns = store_now_ns(store);
    if (begun_ns < survey->next_step_ns) {
        return;
    }
    if (survey->phase != SURVEY_WALK) {
        flags_step(store);
    } else if (walk_step(store) == STATUS_BUSY) {
        survey->next_step_ns = begun_ns + MOMENTS_RETRY_US * 1000ull;
        return;
    }
    uint64_t pace = store->hurry || !store->past.surveyed ? STORE_PACE_HURRY : STORE_PACE;
    survey->next_step_ns = begun_ns + replicate_step_ns(begun_ns, store_now_ns(store)) * pace;
}

uint64_t store_upkeep_deadline_ns(const struct store *store)
{
    return store->past.survey.phase == SURVEY_OVER ? UINT64_MAX : store->past.survey.next_step_ns;
}

/* -- room -- */

uint32_t store_moments_slots(const struct store *store)
{
    return store->past.slots;
}

uint32_t store_moments_slots_max(const struct store *store)
{
    return store->slot_count / MOMENTS_STORE_SHARE;
}

uint32_t store_moment_slots(const struct store *store, uint32_t number)
{
    const struct store_past *past = &store->past;
    const struct table_image *image = table_image_of(store, number);
    if (image == NULL || image->state == TABLE_ABSENT) {
        return 0;
    }
    /* What checkpoints have let go of since the survey is mostly the newest one's. */
    uint32_t row = (uint32_t)(image - past->table.images), others = 0;
    for (uint32_t other = 0; other < past->table.list.count; other++) {
        if (past->survey.phase != SURVEY_OVER ||
            (other > row && past->table.images[other].state != TABLE_ABSENT)) {
            return past->survey.slots[row];
        }
        others += other != row ? past->survey.slots[other] : 0;
    }
    return past->slots > others ? past->slots - others : 0;
}
