/* Shadows: the content that pages had before the epochs that are not committed, and the return to it.
 * Some are reserved at boot. Further ones are frames that the pool lends while it has plenty. */
#include <string.h>

#include "include/check.h"
#include "replicate/world/image/image_private.h"

enum {
    OWN_BYTES = SHADOW_PAGES_OWN * REPLICATE_PAGE_BYTES,
    LINES = REPLICATE_PAGE_BYTES / REPLICATE_LINE_BYTES,
};

enum status image_shadows_create(struct image *image)
{
    const struct machine *machine = image->machine;
    image->own_shadows = machine->reserve(machine->context, OWN_BYTES, REPLICATE_PAGE_BYTES);
    if (image->own_shadows == NULL) {
        return STATUS_NO_MEMORY;
    }
    for (size_t at = 0; at < OWN_BYTES; at += REPLICATE_PAGE_BYTES) {
        image->free_shadows[image->free_count++] = image->own_shadows + at;
    }
    return STATUS_OK;
}

static uint8_t *allocate(struct image *image)
{
    const struct machine *machine = image->machine;
    if (image->free_count <= DIRTY_PAGES_MAX && machine->frame_lend != NULL &&
        image_may_borrow(image) && (image_free_frames(image) > 0 || image_make_room(image))) {
        uint8_t *frame = machine->frame_lend(machine->context);
        if (frame != NULL) {
            image->borrowed++;
            return frame;
        }
    }
    CHECK(image->free_count > 0);
    return image->free_shadows[--image->free_count];
}

static void release(struct image *image, uint8_t *shadow)
{
    if ((uintptr_t)shadow - (uintptr_t)image->own_shadows < OWN_BYTES) {
        image->free_shadows[image->free_count++] = shadow;
    } else if (shadow != NULL) {
        image->machine->frame_return(image->machine->context, shadow);
        image->borrowed--;
    }
}

bool image_has_spare(const struct image *image)
{
    return image->free_count >= SHADOW_PAGES_SPARE && image_room(image) >= 2 * DIRTY_PAGES_MAX;
}

void image_shadow_take(struct image *image, struct page *entry)
{
    entry->shadow = allocate(image);
    entry->is_verified = false;
    memcpy(entry->shadow, entry->frame, REPLICATE_PAGE_BYTES);
}

void image_shadow_drop(struct image *image, struct page *entry)
{
    release(image, entry->shadow);
    entry->shadow = NULL;
}

/* -- closed epochs -- */

static struct old_page *old_page_at(struct image *image, uint32_t index)
{
    return &image->old_pages[(image->old_first + index) % UNDO_PAGES_MAX];
}

/* Moves them out of the shadow, which gets the frame's. That spares a copy of the whole page. */
static bool retire_lines(struct image *image, struct page *entry, struct old_page *old)
{
    const uint32_t count = bits_count(old->lines);
    old->owns_shadow = count > image->old_lines_left;
    if (!entry->is_hot || count > LINES / 2 || image->free_count <= SHADOW_PAGES_SPARE) {
        return false;
    }
    if (old->owns_shadow) {
        image->old_lines = allocate(image);
        image->old_lines_left = LINES;
    }
    old->shadow = image->old_lines;
    image->old_lines_left -= count;
    for (uint64_t left = old->lines; left != 0; left &= left - 1) {
        const size_t at = (size_t)__builtin_ctzll(left) * REPLICATE_LINE_BYTES;
        __builtin_memcpy(image->old_lines, entry->shadow + at, REPLICATE_LINE_BYTES);
        __builtin_memcpy(entry->shadow + at, entry->frame + at, REPLICATE_LINE_BYTES);
        image->old_lines += REPLICATE_LINE_BYTES;
    }
    return true;
}

void image_shadow_retire(struct image *image, struct page *entry, uint64_t lines)
{
    CHECK(image->old_count < UNDO_PAGES_MAX); /* image_can_freeze */
    struct old_page *old = old_page_at(image, image->old_count++);
    *old = (struct old_page){
        .lines = lines, .check = entry->check, .number = entry->number, .freeze = image->freezes};
    if (entry->shadow == NULL) {
        old->hash = entry->hash;
    } else if (!retire_lines(image, entry, old)) {
        old->shadow = entry->shadow;
        old->owns_shadow = true;
        old->lines = UINT64_MAX;
        entry->shadow = NULL;
    }
}

static void release_old(struct image *image, const struct old_page *old)
{
    if (old->owns_shadow) {
        release(image, old->shadow);
    }
}

void image_commit(struct image *image)
{
    CHECK(image->commits != image->freezes);
    image->commits++;
    while (image->old_count > 0 && old_page_at(image, 0)->freeze == image->commits) {
        release_old(image, old_page_at(image, 0));
        image->old_first = (image->old_first + 1) % UNDO_PAGES_MAX;
        image->old_count--;
    }
}

/* -- undo -- */

static void restore_page(struct image *image, struct page *entry)
{
    image_set_state(image, entry, PAGE_CLEAN);
    entry->is_hot = entry->is_touched = false;
    if (entry->shadow == NULL) {
        image_remove_frame(image, entry);
        return;
    }
    memcpy(entry->frame, entry->shadow, REPLICATE_PAGE_BYTES);
    image_shadow_drop(image, entry);
    image_protect_page(image, entry);
}

void image_undo_open(struct image *image)
{
    image_release(image);
    for (uint32_t i = 0; i < image->dirty_count; i++) {
        restore_page(image, image->dirty[i]);
    }
    for (uint32_t i = image->frozen_next; i < image->frozen_count; i++) {
        if (image->frozen[i]->state == PAGE_FROZEN) {
            restore_page(image, image->frozen[i]);
        }
    }
    image->dirty_count = image->hot_left = 0;
    image->frozen_count = image->frozen_next = image->frozen_left = 0;
    image->delta = NULL;
    image->locks.needs_pass = true; /* its count of changes may repeat a value */
    image_flush_rights(image);
}

/* All later epochs are undone, so the frame has the other lines. NULL: zeros. */
static const uint8_t *old_content(struct image *image, const struct page *entry,
                                  const struct old_page *old)
{
    if (old->shadow == NULL || old->lines == UINT64_MAX) {
        return old->shadow;
    }
    const uint8_t *line = old->shadow;
    memcpy(image->scratch, entry->frame, REPLICATE_PAGE_BYTES);
    for (uint64_t left = old->lines; left != 0; left &= left - 1, line += REPLICATE_LINE_BYTES) {
        memcpy(image->scratch + (size_t)__builtin_ctzll(left) * REPLICATE_LINE_BYTES, line,
               REPLICATE_LINE_BYTES);
    }
    return image->scratch;
}

/* No checkpoint begins while an epoch is in flight. So all its pages are still unsaved, and the
 * source still has those that it replaced without reading them. */
static void restore_old_page(struct image *image, const struct old_page *old)
{
    struct page *entry = image_entry(image, old->number);
    CHECK(entry != NULL);
    CHECK(entry->generation == image->generation);
    if (old->shadow == NULL && old->hash != 0) {
        image_set_sums(image, entry, old->hash, old->check);
        image_remove_entry(image, entry);
        return;
    }
    const enum status status = image_put_page(image, old->number, old_content(image, entry, old));
    CHECK(status == STATUS_OK);
    image->is_damaged |= entry->check != old->check;
    release_old(image, old);
}

void image_undo_closed(struct image *image)
{
    while (image->old_count > 0) {
        restore_old_page(image, old_page_at(image, --image->old_count));
    }
    image->commits = image->freezes;
    image_flush_rights(image);
}
