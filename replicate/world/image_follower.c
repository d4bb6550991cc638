/* The follower's side of an image: complete deltas and whole pages. Also takes captured epochs back
 * on a leader that steps down. */
#include <string.h>

#include "include/check.h"
#include "replicate/world/image_private.h"

/* -- preparing: nothing changes -- */

static enum status parse_items(struct image *image, const uint8_t *items, size_t bytes)
{
    image->change_count = 0;
    for (size_t offset = 0; offset < bytes; image->change_count++) {
        if (image->change_count == DIRTY_PAGES_MAX) {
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
            return STATUS_INVALID; /* a page twice */
        }
        image_reserve_entry(image, entry);
    }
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
    if (is_new && image_entry(image, page) != NULL) {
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

static enum status prepare_changes(struct image *image)
{
    enum status status = reserve_cached(image);
    uint32_t busy = 0;
    for (uint32_t i = 0; status == STATUS_OK && i < image->change_count && busy < STORE_READS_MAX;
         i++) {
        status = load_change(image, i);
        if (status == STATUS_BUSY) {
            busy++;
            status = STATUS_OK;
        }
    }
    if (status != STATUS_OK) {
        image_release(image);
        return status;
    }
    return busy > 0 ? STATUS_BUSY : STATUS_OK;
}

enum status image_prepare(struct image *image, const uint8_t *items, size_t bytes)
{
    CHECK(image->dirty_count == 0);
    CHECK(image->frozen_left == 0);
    const enum status status = parse_items(image, items, bytes);
    return status == STATUS_OK ? prepare_changes(image) : status;
}

enum status image_scrub_prepared(struct image *image)
{
    for (uint32_t i = 0; i < image->change_count; i++) {
        struct page *entry = image->changes[i].entry;
        if (image_scrub_page(image, entry->number) != STATUS_OK) {
            return image_drop_damaged(image, entry) ? STATUS_STALE : STATUS_CORRUPT;
        }
    }
    return STATUS_OK;
}

/* -- applying -- */

/* NO_MEMORY: those added are taken away again. */
static enum status add_frames(struct image *image)
{
    for (uint32_t i = 0; i < image->change_count; i++) {
        struct change *change = &image->changes[i];
        change->gets_frame = change->item.kind != DELTA_KIND_ZERO && change->entry->frame == NULL;
        if (!change->gets_frame || image_add_frame(image, change->entry) == STATUS_OK) {
            continue;
        }
        while (i-- > 0) {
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
                                change->gets_frame ? NULL : image_entry_captured(image, entry));
    image_shadow_release(image, entry, true);
    entry->was_written = change->item.kind != DELTA_KIND_ZERO;
    if (entry->was_written) {
        page_item_apply(&change->item, entry->frame);
        image_note_content(image, entry, entry->frame);
        image_note_use(image, entry, HEAT_AGAIN);
    } else {
        image_note_content(image, entry, NULL);
        image_remove_frame(image, entry);
        entry->state = PAGE_ABSENT;
    }
}

enum status image_apply_prepared(struct image *image)
{
    CHECK(image->reserved_count == image->change_count);
    const enum status status = add_frames(image);
    for (uint32_t i = 0; status == STATUS_OK && i < image->change_count; i++) {
        apply_change(image, &image->changes[i]);
    }
    image_release(image);
    image_flush_rights(image);
    return status;
}

enum status image_apply(struct image *image, const uint8_t *items, size_t bytes)
{
    const enum status status = image_prepare(image, items, bytes);
    return status == STATUS_OK ? image_apply_prepared(image) : status;
}

enum status image_put_page(struct image *image, uint32_t page, const uint8_t *content)
{
    const struct page *entry = image_entry(image, page);
    CHECK(entry == NULL || entry->state <= PAGE_CLEAN);
    image->changes[0].item = (struct page_item){
        .page = page, .kind = content != NULL ? DELTA_KIND_RAW : DELTA_KIND_ZERO, .bytes = content};
    image->change_count = 1;
    const enum status status = prepare_changes(image);
    return status == STATUS_OK ? image_apply_prepared(image) : status;
}

/* No checkpoint begins while an epoch is in flight. So all its pages are still unsaved, and the
 * source still has those that it replaced without reading them. */
void image_undo_epoch(struct image *image, const struct undo_record *undo)
{
    image_release(image);
    for (uint32_t i = 0; i < undo->stored_count; i++) {
        const struct undo_stored stored = undo_record_stored(undo, i);
        struct page *entry = image_entry(image, stored.page);
        CHECK(entry != NULL);
        CHECK(entry->generation == image->generation);
        image_set_sums(image, entry, stored.hash, stored.check);
        image_remove_entry(image, entry);
    }
    const enum status status = image_apply(image, undo->items.buffer, undo->items.bytes);
    CHECK(status == STATUS_OK);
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
