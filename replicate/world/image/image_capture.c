/* Closing an epoch on the leader: the freeze, hot pages, and the capture into a delta. */
#include "include/check.h"
#include "replicate/world/image/image_private.h"

enum { LINE_BYTES = REPLICATE_LINE_BYTES, LINES = REPLICATE_PAGE_BYTES / LINE_BYTES };

/* Loops over thousands of entries would otherwise wait for memory at each. */
static void prefetch_entry(struct page *const *entries, uint32_t index, uint32_t count)
{
    enum { AHEAD = 8 };
    if (index + AHEAD < count) {
        __builtin_prefetch(entries[index + AHEAD]);
        __builtin_prefetch(&entries[index + AHEAD]->rights);
    }
}

/* A page that became all zeros takes no room in a delta. */
static uint32_t changed_in_line(const struct page *entry, uint32_t line)
{
    uint32_t bytes = 0;
    for (uint32_t at = line * LINE_BYTES; at < (line + 1) * LINE_BYTES; at += sizeof(uint64_t)) {
        const uint64_t now = hash64_load(entry->frame + at);
        if (now != (entry->shadow != NULL ? hash64_load(entry->shadow + at) : 0)) {
            bytes += sizeof now;
        }
    }
    return bytes > 0 && delta_page_is_zero(entry->frame) ? 0 : bytes;
}

size_t image_estimate_delta(const struct image *image)
{
    enum { LINE_STRIDE = 39 }; /* odd, so that it visits all lines */
    size_t bytes = 0;
    for (uint32_t i = 0; image->dirty_count > 0 && i < EPOCH_SAMPLES; i++) {
        const struct page *entry = image->dirty[i * image->dirty_count / EPOCH_SAMPLES];
        bytes += changed_in_line(entry, i * LINE_STRIDE % LINES);
    }
    return bytes * LINES * image->dirty_count / EPOCH_SAMPLES;
}

/* -- the freeze -- */

bool image_can_freeze(const struct image *image)
{
    return image->frozen_left == 0 &&
           image->old_count + image->dirty_count + DIRTY_PAGES_RESERVE <= UNDO_PAGES_MAX;
}

/* `is_sample`: it is compared even if it seems unwritten, which checks the dirty bits. */
static void freeze_page(struct image *image, struct page *entry, const struct image_hot *hot,
                        bool is_sample)
{
    const struct machine *machine = image->machine;
    const bool may_stay = entry->rights == PAGE_WRITE && image_dirty_pages(image) < hot->pages &&
                          (uint16_t)(image->freezes - entry->written) <= hot->epochs;
    if (machine->page_take_dirty != NULL && (may_stay || !entry->is_touched) &&
        machine->page_take_dirty(machine->context, entry->number)) {
        entry->is_touched = true;
    }
    if (entry->is_touched) {
        entry->written = image->freezes;
    } else if (may_stay && !is_sample) {
        image->dirty[image->dirty_count++] = entry;
        return;
    }
    entry->state = PAGE_FROZEN;
    image->frozen[image->frozen_count++] = entry;
    if (may_stay && image->hot_left < HOT_WRITTEN_MAX) {
        entry->is_hot = true;
        image->hot_left++;
    } else if (entry->rights == PAGE_WRITE) {
        image_protect_page(image, entry);
    }
}

/* Steps of the golden ratio spread evenly, and do not lock onto a program's period. */
static uint32_t first_sample(const struct image *image, uint32_t count)
{
    return (uint16_t)(image->freezes * 40503u) * count >> 16;
}

void image_freeze(struct image *image, struct delta_writer *delta, struct image_hot hot)
{
    const uint32_t count = image->dirty_count;
    CHECK(image->frozen_left == 0);
    if (image->machine->page_take_dirty == NULL || image->unseen_writes > 0) {
        hot.pages = 0;
    }
    image->dirty_count = image->frozen_count = image->frozen_next = image->old_lines_left = 0;
    image->delta = delta;
    image->freezes++;
    const uint32_t first = first_sample(image, count);
    for (uint32_t i = 0; i < count; i++) {
        prefetch_entry(image->dirty, i, count);
        const uint32_t distance = i >= first ? i - first : i + count - first;
        freeze_page(image, image->dirty[i], &hot, distance < HOT_SAMPLE_PAGES);
    }
    image->frozen_left = image->frozen_count;
    lookahead_begin(image->ahead, image->frozen_count / LOOKAHEAD_PAGES);
    image_flush_rights(image);
}

/* -- the capture -- */

bool image_capture_is_large(const struct image *image)
{
    return image->frozen_left > 0 && image->frozen_count > DIRTY_PAGES_MAX;
}

bool image_capture_excludes_world(const struct image *image)
{
    return image->hot_left > 0 || image_capture_is_large(image);
}

/* The shadow is a copy of the frame, so this also finds a bit that flipped while the page was
 * clean. A delta would lack that bit, and the digest would have it. */
static void verify_shadow(struct image *image, const struct page *entry,
                          const struct comparison *known)
{
    if (image_shadow_is_in_doubt(entry)) {
        const uint32_t check =
            known != NULL ? known->shadow_check : page_check(entry->number, entry->shadow);
        image->is_damaged |= check != entry->check;
    }
}

static void capture_changes(struct image *image, struct page *entry, const struct comparison *known)
{
    struct page_items *items = &image->delta->items;
    if (known != NULL) {
        if (known->item.count == 0) {
            return;
        }
        delta_append_items(items, &known->item);
    } else if (image_entry_is_unread(entry)) {
        delta_replace_page(items, entry->number, entry->frame);
    } else if (!delta_append_page(items, entry->number, entry->shadow, entry->frame)) {
        return;
    }
    image->unseen_writes += !entry->is_touched;
    image->config.before_change(image->config.context, entry->number, entry->shadow);
    image_shadow_retire(image, entry, items->lines);
    image_note_content(image, entry,
                       known != NULL                ? known->sums
                       : items->lines != UINT64_MAX ? page_sums_of(entry->number, entry->frame)
                                                    : image_sums_of(entry->number, entry->frame));
}

/* False: shadows are scarce, and the page is read-only now. */
static bool keep_hot(struct image *image, struct page *entry)
{
    entry->is_hot = false;
    image->hot_left--;
    if (entry->hash != 0 && entry->shadow == NULL) {
        if (image->free_count <= SHADOW_PAGES_SPARE) {
            image_protect_page(image, entry);
            image_flush_rights(image);
            return false;
        }
        image_shadow_take(image, entry);
    }
    entry->is_verified = true;
    entry->state = PAGE_DIRTY;
    image->dirty[image->dirty_count++] = entry;
    return true;
}

static void capture_page(struct image *image, struct page *entry, const struct comparison *known)
{
    CHECK(entry->state == PAGE_FROZEN);
    verify_shadow(image, entry, known);
    capture_changes(image, entry, known);
    entry->is_touched = false;
    image->frozen_left--;
    if (!entry->is_hot || !keep_hot(image, entry)) {
        image_shadow_drop(image, entry);
        image_set_state(image, entry, PAGE_CLEAN);
    }
}

void image_capture_page(struct image *image, struct page *entry)
{
    capture_page(image, entry, NULL);
}

static void prefetch_next(const struct image *image)
{
    prefetch_entry(image->frozen, image->frozen_next, image->frozen_count);
    if (image->frozen_next < image->frozen_count) {
        page_prefetch(image->frozen[image->frozen_next]->frame);
        page_prefetch(image->frozen[image->frozen_next]->shadow);
    }
}

bool image_capture_step(struct image *image, uint32_t pages_max)
{
    while (pages_max > 0 && image->frozen_left > 0) {
        CHECK(image->frozen_next < image->frozen_count);
        struct page *entry = image->frozen[image->frozen_next++];
        prefetch_next(image);
        if (entry->state == PAGE_FROZEN) {
            capture_page(image, entry, image_jobs_result(image, image->frozen_next - 1));
            pages_max--;
        }
    }
    return image->frozen_left == 0;
}
