/* A checkpoint of an image: its unsaved pages, merged into the base. A page that changes before it is
 * sealed is copied first (store_page_changing). */
#include "include/check.h"
#include "replicate/store/store_private.h"
#include "replicate/world/image/page_check.h"

/* A radix sort. After its four passes the result is in `numbers` again. */
static void sort(uint32_t *numbers, uint32_t *spare, uint32_t count)
{
    for (unsigned shift = 0; shift < 32; shift += 8) {
        uint32_t starts[257] = {0}, *from = numbers;
        for (uint32_t at = 0; at < count; at++) {
            starts[(from[at] >> shift & 255) + 1]++;
        }
        for (unsigned digit = 1; digit < 256; digit++) {
            starts[digit] += starts[digit - 1];
        }
        for (uint32_t at = 0; at < count; at++) {
            spare[starts[from[at] >> shift & 255]++] = from[at];
        }
        numbers = spare;
        spare = from;
    }
}

static void list_changes(struct store *store, const struct image *image)
{
    uint32_t *pages = store->changes.pages;
    const uint32_t count = image_list_unsaved(image, pages);
    sort(pages, store->saving.spare, count);
    memset(store->saving.spare, 0, count * sizeof *store->saving.spare);
    for (uint32_t at = 0; at < count; at++) {
        const struct store_page_reference wanted = {.hash = image_page_hash(image, pages[at]),
                                                    .check = image_page_check(image, pages[at])};
        changes_add(store, pages[at], &wanted);
    }
}

bool store_checkpoint_fits(struct store *store, const struct image *image, uint32_t spare)
{
    CHECK(store_idle(store));
    commit_open(store, JOB_CHECKPOINT, PHASE_PAGES);
    list_changes(store, image);
    const bool fits = commit_fits(store, spare + commit_head_slots(store));
    commit_close(store);
    return fits;
}

enum status store_checkpoint_begin(struct store *store, struct image *image,
                                   const struct checkpoint *checkpoint)
{
    struct saving *saving = &store->saving;
    if (!store_idle(store)) {
        return STATUS_BUSY;
    }
    if (store->failed) {
        return STATUS_IO_ERROR;
    }
    commit_open(store, JOB_CHECKPOINT, PHASE_PAGES);
    list_changes(store, image);
    if (!commit_fits(store, 0)) {
        commit_close(store);
        return STATUS_NO_SPACE;
    }
    holders_set(store, &store->work, &store->base);
    saving->is_spill = checkpoint == NULL;
    store->next_checkpoint = saving->is_spill ? store->checkpoint : *checkpoint;
    store->past.next_list = store->past.told;
    saving->image = image;
    saving->next = saving->put = saving->taken = 0;
    saving->overflowed = saving->base_replaced = false;
    lookahead_begin(saving->ahead, store->changes.count / LOOKAHEAD_PAGES);
    image_checkpoint_begun(image);
    return STATUS_OK;
}

bool checkpoint_is_in_image(const struct store *store, uint32_t at)
{
    return changes_miss(&store->changes, at) && store->saving.spare[at] == 0;
}

static uint8_t *copy_at(const struct saving *saving, uint32_t count)
{
    return saving->copies + (size_t)(count % STORE_COPIES_MAX) * STORE_BLOCK_BYTES;
}

void store_page_changing(void *context, uint32_t page, const uint8_t *captured)
{
    struct store *store = context;
    struct saving *saving = &store->saving;
    if (store->phase != PHASE_PAGES || saving->overflowed) {
        return;
    }
    const uint32_t at = changes_find(&store->changes, page);
    if (at == store->changes.count || store->changes.pages[at] != page ||
        !checkpoint_is_in_image(store, at)) {
        return;
    }
    CHECK(captured != NULL);
    saving->overflowed = saving->put - saving->taken == STORE_COPIES_MAX;
    if (!saving->overflowed) {
        saving->spare[at] = 1;
        saving->copied[saving->put % STORE_COPIES_MAX] = at;
        memcpy(copy_at(saving, saving->put++), captured, STORE_BLOCK_BYTES);
    }
}

bool store_copies_short(const struct store *store)
{
    const uint32_t copied = store->saving.put - store->saving.taken;
    const uint32_t room = STORE_COPIES_MAX - copied;
    return store->phase == PHASE_PAGES && room < DIRTY_PAGES_MAX &&
           room < store->changes.missing - copied;
}

/* Copies go first, as their room is scarce. INVALID: the content is not what was hashed. */
static enum status seal_next_page(struct store *store)
{
    struct saving *saving = &store->saving;
    const bool is_copy = saving->taken != saving->put;
    if (!writes_have_room(store)) {
        return STATUS_BUSY;
    }
    while (!is_copy && !checkpoint_is_in_image(store, saving->next)) {
        saving->next++;
    }
    if (!is_copy && store_jobs_write(store, saving->next)) {
        return STATUS_OK;
    }
    const uint32_t at = is_copy ? saving->copied[saving->taken % STORE_COPIES_MAX] : saving->next;
    const uint32_t page = store->changes.pages[at];
    const uint8_t *content =
        is_copy ? copy_at(saving, saving->taken++) : image_captured(saving->image, page);
    if (content == NULL || page_check(page, content) != store->changes.references[at].check) {
        return STATUS_INVALID;
    }
    const bool sealed = changes_seal(store, at, content);
    CHECK(sealed);
    return STATUS_OK;
}

/* The clock is read only now and then: that costs time, too. */
static bool step_is_over(const struct store *store, uint32_t sealed, uint64_t begun_ns)
{
    return sealed == STORE_BATCH_BLOCKS ||
           (sealed > 0 && sealed % STORE_STEP_BLOCKS == 0 &&
            store_now_ns(store) - begun_ns >= STORE_STEP_US * 1000ull);
}

static enum status pages_step(struct store *store, uint64_t begun_ns)
{
    enum status status = store->writes.failed       ? STATUS_IO_ERROR
                         : store->saving.overflowed ? STATUS_FULL
                                                    : STATUS_OK;
    for (uint32_t count = 0; status == STATUS_OK && !step_is_over(store, count, begun_ns);
         count++) {
        if (store->changes.missing == 0) {
            commit_begin(store, store->saving.is_spill);
            break;
        }
        status = seal_next_page(store);
    }
    writes_submit(store);
    return status;
}

void checkpoint_end(struct store *store, bool durable)
{
    if (store->job == JOB_CHECKPOINT) {
        const bool saved = durable && !store->saving.base_replaced;
        if (saved) {
            holders_set(store, &store->base, &store->work);
        }
        image_checkpoint_ended(store->saving.image, saved);
    }
    commit_close(store);
}

enum status store_checkpoint_step(struct store *store)
{
    uint64_t begun_ns;
    if (!store_checkpointing(store)) {
        return STATUS_EMPTY;
    }
    if (!pace_allows(store, &store->commit.pace, &begun_ns)) {
        return STATUS_OK;
    }
    const enum status status =
        store->phase == PHASE_PAGES ? pages_step(store, begun_ns) : commit_step(store);
    pace_note(store, &store->commit.pace, begun_ns, store->hurry ? STORE_PACE_HURRY : STORE_PACE,
              status);
    if (status == STATUS_OK || status == STATUS_BUSY) {
        return STATUS_OK;
    }
    checkpoint_end(store, status == STATUS_EMPTY);
    /* For the caller, CORRUPT means its memory; a damaged map is a failure of the disk. */
    return status == STATUS_INVALID   ? STATUS_CORRUPT
           : status == STATUS_CORRUPT ? STATUS_IO_ERROR
                                      : status;
}

void store_hurry(struct store *store, bool hurry)
{
    store->hurry = hurry;
}

bool store_checkpointing(const struct store *store)
{
    return store->job == JOB_CHECKPOINT || store->job == JOB_REWIND;
}
