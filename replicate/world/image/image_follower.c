/* The follower's side of an image: complete deltas and whole pages. */
#include <string.h>

#include "include/check.h"
#include "replicate/world/image/image_private.h"

static void enter_stage(struct image *image, enum apply_stage stage)
{
    image->stage = stage;
    image->change_next = 0;
}

/* Where the next step of scrubbing or changing ends. */
static uint32_t step_end(const struct image *image)
{
    const uint32_t end = image->change_next + DIRTY_PAGES_MAX;
    return end < image->change_count ? end : image->change_count;
}

static void prefetch_next(const struct image *image, uint32_t end)
{
    if (image->change_next + 1 < end) {
        page_prefetch(image->changes[image->change_next + 1].entry->frame);
    }
}

/* -- preparing: nothing changes -- */

static enum status parse_items(struct image *image, const uint8_t *items, size_t bytes)
{
    image->change_count = 0;
    for (size_t offset = 0; offset < bytes; image->change_count++) {
        if (image->change_count == EPOCH_PAGES_WIDE) {
            return STATUS_INVALID;
        }
        struct page_item *item = &image->changes[image->change_count].item;
        const enum status status = page_item_next(items, bytes, image->pages_max, &offset, item);
        if (status != STATUS_OK) {
            return status;
        }
    }
    return STATUS_OK;
}

/* The entries that exist come first, so that making the others evicts none of them. */
static enum status reserve_cached(struct image *image)
{
    uint32_t needed = 0;
    image_release(image);
    for (uint32_t i = 0; i < image->change_count; i++) {
        struct change *change = &image->changes[i];
        change->entry = image_entry(image, change->item.page);
        needed += image_entry_needs_room(change->entry);
    }
    if (!image_admits(image, needed)) {
        return STATUS_NO_MEMORY;
    }
    for (uint32_t i = 0; i < image->change_count; i++) {
        struct page *entry = image->changes[i].entry;
        if (entry == NULL) {
            continue;
        }
        if (entry->is_reserved) {
            image_release(image);
            return STATUS_INVALID; /* a page twice */
        }
        image_reserve_entry(image, entry);
    }
    enter_stage(image, APPLY_LOADING);
    return STATUS_OK;
}

/* How many changes behind the one at `index` need the pages that follow its own. */
static uint32_t pages_ahead(const struct image *image, uint32_t index)
{
    const struct change *first = &image->changes[index];
    uint32_t count = 1;
    while (count < STORE_READ_BLOCKS && index + count < image->change_count &&
           first[count].item.page == first->item.page + count &&
           first[count].item.kind == DELTA_KIND_RUNS && first[count].entry == NULL) {
        count++;
    }
    return count - 1;
}

static enum status load_change(struct image *image, uint32_t index)
{
    struct change *change = &image->changes[index];
    const uint32_t page = change->item.page;
    const bool is_new = change->entry == NULL;
    if (!is_new && change->entry->state != PAGE_STORED) {
        return STATUS_OK;
    }
    const struct page *cached = is_new ? image_entry(image, page) : NULL;
    if (cached != NULL && cached->is_reserved) {
        return STATUS_INVALID; /* a page twice */
    }
    const enum status status =
        change->item.kind == DELTA_KIND_RUNS
            ? image_load(image, page, pages_ahead(image, index), &change->entry)
            : image_load_sums(image, page, &change->entry);
    if (status == STATUS_OK && is_new) {
        image_reserve_entry(image, change->entry);
    }
    return status;
}

static enum status load_changes(struct image *image)
{
    uint32_t busy = 0;
    for (uint32_t i = image->change_next; i < image->change_count && busy < STORE_READS_MAX; i++) {
        const enum status status = load_change(image, i);
        if (status != STATUS_OK && status != STATUS_BUSY) {
            image_release(image);
            return status;
        }
        busy += status == STATUS_BUSY;
        image->change_next += busy == 0;
    }
    if (busy > 0) {
        return STATUS_BUSY;
    }
    enter_stage(image, APPLY_SCRUBBING);
    return STATUS_OK;
}

enum status image_prepare(struct image *image, const uint8_t *items, size_t bytes)
{
    CHECK(image->dirty_count == 0);
    CHECK(image->frozen_left == 0);
    enum status status = STATUS_OK;
    if (image->stage == APPLY_NONE) {
        status = parse_items(image, items, bytes);
        status = status == STATUS_OK ? reserve_cached(image) : status;
    }
    return image->stage == APPLY_LOADING ? load_changes(image) : status;
}

enum status image_scrub_prepared(struct image *image)
{
    if (image->stage != APPLY_SCRUBBING) {
        return STATUS_OK;
    }
    for (const uint32_t end = step_end(image); image->change_next < end; image->change_next++) {
        struct page *entry = image->changes[image->change_next].entry;
        prefetch_next(image, end);
        if (image_scrub_page(image, entry->number) != STATUS_OK) {
            return image_drop_damaged(image, entry) ? STATUS_STALE : STATUS_CORRUPT;
        }
    }
    return image->change_next < image->change_count ? STATUS_BUSY : STATUS_OK;
}

/* -- applying -- */

/* NO_MEMORY: those added are taken away again. */
static enum status add_frames(struct image *image, uint32_t end)
{
    for (uint32_t i = image->change_next; i < end; i++) {
        struct change *change = &image->changes[i];
        change->gets_frame = change->item.kind != DELTA_KIND_ZERO && change->entry->frame == NULL;
        if (!change->gets_frame || image_add_frame(image, change->entry) == STATUS_OK) {
            continue;
        }
        while (i-- > image->change_next) {
            if (image->changes[i].gets_frame) {
                image_remove_frame(image, image->changes[i].entry);
            }
        }
        return STATUS_NO_MEMORY;
    }
    return STATUS_OK;
}

static void apply_change(struct image *image, const struct change *change)
{
    struct page *entry = change->entry;
    if (entry->state == PAGE_ABSENT) {
        return; /* zeros stay zeros */
    }
    image->config.before_change(image->config.context, entry->number,
                                change->gets_frame ? NULL : image_entry_captured(entry));
    entry->was_written = change->item.kind != DELTA_KIND_ZERO;
    if (entry->was_written) {
        page_item_apply(&change->item, entry->frame);
        image_note_content(image, entry,
                           change->item.bytes[0] != 0 ? page_sums_of(entry->number, entry->frame)
                                                      : image_sums_of(entry->number, entry->frame));
        image_note_use(image, entry, HEAT_AGAIN);
    } else {
        image_note_content(image, entry, (struct page_sums){0});
        image_remove_frame(image, entry);
        entry->state = PAGE_ABSENT;
    }
}

enum status image_apply_prepared(struct image *image)
{
    CHECK(image->reserved_count == image->change_count);
    if (image->stage != APPLY_CHANGING) {
        enter_stage(image, APPLY_CHANGING);
    }
    const uint32_t end = step_end(image);
    enum status status = add_frames(image, end);
    if (status == STATUS_OK) {
        while (image->change_next < end) {
            prefetch_next(image, end);
            apply_change(image, &image->changes[image->change_next++]);
        }
        image->is_torn = end < image->change_count;
        status = image->is_torn ? STATUS_BUSY : STATUS_OK;
    }
    if (status != STATUS_BUSY) {
        image_release(image);
    }
    image_flush_rights(image);
    return status;
}

bool image_is_torn(const struct image *image)
{
    return image->is_torn;
}

void image_tear(struct image *image)
{
    image->is_torn = true;
}

enum status image_apply(struct image *image, const uint8_t *items, size_t bytes)
{
    enum status status = image_prepare(image, items, bytes);
    while (image->stage > APPLY_LOADING) {
        status = image_apply_prepared(image);
    }
    return status;
}

enum status image_put_page(struct image *image, uint32_t page, const uint8_t *content)
{
    const struct page *entry = image_entry(image, page);
    CHECK(entry == NULL || entry->state <= PAGE_CLEAN);
    image->changes[0].item = (struct page_item){
        .page = page, .kind = content != NULL ? DELTA_KIND_RAW : DELTA_KIND_ZERO, .bytes = content};
    image->change_count = 1;
    enum status status = reserve_cached(image);
    status = status == STATUS_OK ? load_changes(image) : status;
    status = status == STATUS_OK ? image_apply_prepared(image) : status;
    image_release(image);
    return status;
}

void image_refresh_rights(struct image *image)
{
    const struct image_config *config = &image->config;
    CHECK(image->dirty_count == 0);
    CHECK(image->frozen_left == 0);
    for (uint32_t at = 1; at <= image->entries_made; at++) {
        struct page *entry = &image->entries[at];
        if (entry->frame != NULL) {
            entry->rights = (uint8_t)config->segment_rights(config->context, entry->number);
            image_protect_page(image, entry);
        }
    }
    image_flush_rights(image);
}
