/* Invariants (image_check):
 *  1. digest is the sum of all page hashes, checks that of all page checks. A page's hash and check are
 *     0 exactly when its captured content is absent or all zero.
 *  2. The dirty list holds every DIRTY page once. The frozen list holds every FROZEN page once; entries of it that were captured early are skipped.
 *  3. A DIRTY or FROZEN page whose hash is not 0 has a shadow, which is its captured content. The shadow of a CLEAN page equals its frame and
 *     stands in the list of kept shadows; those are given up, oldest first, when a shadow is needed.
 *     Only a saved page that was discarded without being read has none: the source has that content.
 *  4. A page whose hash is 0 has no shadow. An ABSENT page has no frame and hash 0.
 *  5. Only DIRTY pages are writable by the world.
 *  6. A page without an entry, or with generation 0, has its captured content in the source.
 *
 *   from           event                    to        function
 *   none, STORED   fetch                    CLEAN     image_load     (ABSENT if it is zeros)
 *   CLEAN, saved   eviction                 none      evict_oldest
 *   none, STORED   discard                  DIRTY     image_make_zero
 *   ABSENT         read                     CLEAN     image_touch_read
 *   ABSENT, CLEAN  write                    DIRTY     image_touch_write
 *   DIRTY          end of the epoch         FROZEN    image_freeze
 *   DIRTY, busy    end of the epoch         DIRTY     image_freeze   (captured at once)
 *   FROZEN         capture, or a write      CLEAN     capture_page
 *   DIRTY, FROZEN  undo of the open epoch   CLEAN     restore_page   (ABSENT if it was first touched in it)
 *   CLEAN, ABSENT  delta, undo of an epoch  CLEAN     image_apply, image_put_page (or ABSENT) */
#include "replicate/world/image_private.h"

#include <string.h>

#include "include/abi.h"
#include "include/check.h"
#include "replicate/world/delta.h"

static_assert((int)REPLICATE_PAGE_BYTES == (int)ABI_PAGE_BYTES, "one page size");

enum { SHADOW_STRETCHES_MAX = 24 }; /* with more changes copying a whole page costs less than applying them */

uint8_t *image_shadow_content(const struct image *image, uint32_t shadow)
{
    return image->shadow_pages + (size_t)(shadow - 1) * REPLICATE_PAGE_BYTES;
}

/* -- shadows -- */

static void kept_append(struct image *image, uint32_t shadow)
{
    image->shadows[shadow].previous = image->kept_newest;
    image->shadows[shadow].next = SHADOW_NONE;
    if (image->kept_newest != SHADOW_NONE) {
        image->shadows[image->kept_newest].next = shadow;
    } else {
        image->kept_oldest = shadow;
    }
    image->kept_newest = shadow;
}

static void kept_remove(struct image *image, uint32_t shadow)
{
    struct shadow *entry = &image->shadows[shadow];
    if (entry->previous != SHADOW_NONE) {
        image->shadows[entry->previous].next = entry->next;
    } else {
        image->kept_oldest = entry->next;
    }
    if (entry->next != SHADOW_NONE) {
        image->shadows[entry->next].previous = entry->previous;
    } else {
        image->kept_newest = entry->previous;
    }
}

/* A shadow for it. Never fails: at most 2 * DIRTY_PAGES_MAX are in use by DIRTY and FROZEN pages. */
static void shadow_take(struct image *image, struct page *entry)
{
    uint32_t shadow = image->shadow_free;
    if (shadow != SHADOW_NONE) {
        image->shadow_free = image->shadows[shadow].next;
    } else {
        shadow = image->kept_oldest;
        CHECK(shadow != SHADOW_NONE);
        kept_remove(image, shadow);
        image->shadows[shadow].entry->shadow = SHADOW_NONE;
    }
    image->shadows[shadow].entry = entry;
    entry->shadow = shadow;
}

void image_shadow_release(struct image *image, struct page *entry, bool kept)
{
    uint32_t shadow = entry->shadow;
    if (shadow == SHADOW_NONE) {
        return;
    }
    if (kept) {
        kept_remove(image, shadow);
    }
    entry->shadow = SHADOW_NONE;
    image->shadows[shadow].next = image->shadow_free;
    image->shadow_free = shadow;
}

/* -- machine's side of a page -- */

void image_protect_page(struct image *image, const struct page *entry)
{
    enum page_rights rights = (enum page_rights)entry->rights;
    if (rights == PAGE_WRITE && entry->state != PAGE_DIRTY) {
        rights = PAGE_READ;
    }
    image->machine->page_protect(image->machine->context, entry->number, rights);
}

void image_flush_rights(struct image *image)
{
    image->machine->pages_flush(image->machine->context);
}

/* -- content -- */

void image_set_sums(struct image *image, struct page *entry, uint64_t hash, uint32_t check)
{
    if ((hash == 0) != (entry->hash == 0)) {
        image->used = hash != 0 ? image->used + 1 : image->used - 1;
        entry->heat = hash != 0 ? HEAT_NEW : HEAT_SPARE;
    }
    image->digest += hash - entry->hash;
    image->checks += (uint64_t)check - entry->check;
    entry->hash = hash;
    entry->check = check;
}

void image_note_content(struct image *image, struct page *entry, const uint8_t *content)
{
    bool absent = content == NULL || delta_page_is_zero(content);
    const struct page_sums sums =
        absent ? (struct page_sums){0} : page_sums_of(entry->number, content);
    image_set_sums(image, entry, sums.hash, sums.check);
    if (entry->generation != image->generation) {
        entry->generation = image->generation;
        image_requeue(image, entry);
    }
}

const uint8_t *image_entry_captured(const struct image *image, const struct page *entry)
{
    if (entry->shadow != SHADOW_NONE) {
        return image_shadow_content(image, entry->shadow);
    }
    return entry->hash != 0 && entry->state == PAGE_CLEAN ? entry->frame : NULL;
}

const uint8_t *image_captured(const struct image *image, uint32_t page)
{
    const struct page *entry = image_entry(image, page);
    return entry != NULL ? image_entry_captured(image, entry) : NULL;
}

uint64_t image_page_hash(const struct image *image, uint32_t page)
{
    const struct page *entry = image_entry(image, page);
    return entry != NULL ? entry->hash : 0;
}

uint32_t image_page_check(const struct image *image, uint32_t page)
{
    const struct page *entry = image_entry(image, page);
    return entry != NULL ? entry->check : 0;
}

uint64_t image_digest(const struct image *image)
{
    return image->digest;
}

uint64_t image_checks(const struct image *image)
{
    return image->checks;
}

uint32_t image_present_pages(const struct image *image)
{
    return image->frames + image->uncached;
}

enum status image_scrub_page(const struct image *image, uint32_t page)
{
    const struct page *entry = image_entry(image, page);
    if (entry == NULL || (entry->state != PAGE_CLEAN && entry->shadow == SHADOW_NONE)) {
        return STATUS_OK;
    }
    const uint8_t *content = entry->state == PAGE_CLEAN
                                 ? entry->frame
                                 : image_shadow_content(image, entry->shadow);
    const bool is_intact =
        entry->check == 0 ? delta_page_is_zero(content) : page_check(page, content) == entry->check;
    return is_intact ? STATUS_OK : STATUS_CORRUPT;
}

/* -- init -- */

enum status image_create(struct image **out, const struct image_config *config)
{
    const struct machine *machine = config->machine;
    struct image *image = machine->reserve(machine->context, sizeof *image, 64);
    if (image == NULL) {
        return STATUS_NO_MEMORY;
    }
    image->machine = machine;
    image->shadow_pages = machine->reserve(machine->context, (size_t)SHADOW_PAGES_MAX * REPLICATE_PAGE_BYTES, REPLICATE_PAGE_BYTES);
    if (image->shadow_pages == NULL || image_cache_create(image) != STATUS_OK) {
        return STATUS_NO_MEMORY;
    }
    image->config = *config;
    image->pages_max = machine->pages_max;
    image->generation = 1;
    image->shadow_free = 1;
    for (uint32_t shadow = 1; shadow <= SHADOW_PAGES_MAX; shadow++) {
        image->shadows[shadow].next = shadow < SHADOW_PAGES_MAX ? shadow + 1 : SHADOW_NONE;
    }
    *out = image;
    return STATUS_OK;
}

/* -- host: the open epoch -- */

static void set_state(struct image *image, struct page *entry, enum page_state state)
{
    entry->state = (uint8_t)state;
    if (entry->generation == 0) { /* an unsaved page stays in its queue */
        image_requeue(image, entry);
    }
}

/* Bring the shadow of a page up to date: by the item at `offset` of the delta, its last, which says `stretches` changes. Most pages change little. */
static void update_shadow(const struct image *image, const uint8_t *frame, size_t offset, uint32_t stretches, uint8_t *shadow)
{
    const struct page_items *items = &image->delta->items;
    if (stretches > SHADOW_STRETCHES_MAX) {
        memcpy(shadow, frame, REPLICATE_PAGE_BYTES);
        return;
    }
    struct page_item item;
    enum status status = page_item_next(items->buffer, items->bytes, image->pages_max, &offset, &item);
    CHECK(status == STATUS_OK);
    page_item_apply(&item, shadow);
}

/* What has changed in the page goes into the delta and the undo record. */
static void capture_changes(struct image *image, struct page *entry)
{
    const uint8_t *frame = entry->frame;
    const uint32_t page = entry->number;
    if (image_entry_is_unread(entry)) {
        const struct undo_stored old = {.hash = entry->hash, .page = page, .check = entry->check};
        delta_replace_page(&image->delta->items, image->undo, &old, frame);
        image->config.before_change(image->config.context, page, NULL);
        image_note_content(image, entry, frame);
        return;
    }
    const uint8_t *captured = image_entry_captured(image, entry);
    size_t item_at = image->delta->items.bytes;
    uint32_t runs_before = image->delta->items.runs;
    if (delta_append_page(&image->delta->items, &image->undo->items, page, captured, frame)) {
        image->config.before_change(image->config.context, page, captured);
        image_note_content(image, entry, frame);
        entry->changed = (uint8_t)image->freezes;
        if (entry->hash == 0) {
            image_shadow_release(image, entry, false);
        } else if (entry->shadow != SHADOW_NONE) {
            update_shadow(image, frame, item_at, image->delta->items.runs - runs_before, image_shadow_content(image, entry->shadow));
        }
    }
}

/* The frozen page becomes CLEAN. */
static void capture_page(struct image *image, struct page *entry)
{
    CHECK(entry->state == PAGE_FROZEN);
    capture_changes(image, entry);
    if (entry->shadow != SHADOW_NONE) {
        kept_append(image, entry->shadow);
    }
    set_state(image, entry, PAGE_CLEAN);
    image->frozen_left--;
}

static void make_dirty(struct image *image, struct page *entry)
{
    set_state(image, entry, PAGE_DIRTY);
    image->dirty[image->dirty_count++] = entry;
    image_protect_page(image, entry);
}

/* May one more page become DIRTY? `entry` may be NULL. */
static enum status check_room(struct image *image, const struct page *entry)
{
    if (image->dirty_count == DIRTY_PAGES_MAX) {
        return STATUS_FULL;
    }
    return !image_entry_needs_room(entry) || image_admits(image, 1) ? STATUS_OK : STATUS_NO_MEMORY;
}

static enum status give_frame(struct image *image, uint32_t page, struct page **out)
{
    const enum status status = image_load(image, page, 0, out);
    return status == STATUS_OK && (*out)->frame == NULL ? image_add_frame(image, *out) : status;
}

enum status image_touch_write(struct image *image, uint32_t page)
{
    struct page *entry = image_entry(image, page);
    if (entry != NULL && entry->state == PAGE_DIRTY) {
        return STATUS_OK;
    }
    enum status status = check_room(image, entry);
    if (status == STATUS_OK && (entry == NULL || entry->frame == NULL)) {
        status = give_frame(image, page, &entry);
    }
    if (status != STATUS_OK) {
        return status;
    }
    if (entry->state == PAGE_FROZEN) {
        capture_page(image, entry);
    }
    if (entry->shadow != SHADOW_NONE) {
        kept_remove(image, entry->shadow);
        entry->lease = entry->frozen == (uint8_t)image->freezes ? BUSY_LEASE_EPOCHS + 1 : 0;
    } else if (entry->hash != 0) {
        shadow_take(image, entry);
        memcpy(image_shadow_content(image, entry->shadow), entry->frame, REPLICATE_PAGE_BYTES);
    }
    entry->was_written = true;
    make_dirty(image, entry);
    return STATUS_OK;
}

enum status image_touch_read(struct image *image, uint32_t page)
{
    struct page *entry;
    return give_frame(image, page, &entry);
}

static bool in_range(const struct image *image, uint64_t offset, size_t bytes)
{
    uint64_t end = (uint64_t)image->pages_max * REPLICATE_PAGE_BYTES;
    return offset <= end && bytes <= end - offset;
}

enum status image_write(struct image *image, uint64_t offset, const void *data, size_t bytes)
{
    if (!in_range(image, offset, bytes)) {
        return STATUS_INVALID;
    }
    if (bytes == 0) {
        return STATUS_OK;
    }
    uint32_t first = (uint32_t)(offset / REPLICATE_PAGE_BYTES), last = (uint32_t)((offset + bytes - 1) / REPLICATE_PAGE_BYTES);
    uint32_t fresh = 0;
    for (uint32_t page = first; page <= last; page++) {
        const struct page *entry = image_entry(image, page);
        fresh += entry == NULL || entry->state != PAGE_DIRTY;
    }
    if (fresh > DIRTY_PAGES_MAX - image->dirty_count) {
        return STATUS_FULL;
    }
    for (uint32_t page = first; fresh > 0 && page <= last; page++) {
        enum status status = image_touch_write(image, page);
        if (status != STATUS_OK) {
            return status;
        }
    }
    const uint8_t *at = data;
    for (uint32_t page = first; page <= last; page++) {
        size_t in_page = offset % REPLICATE_PAGE_BYTES;
        size_t part = REPLICATE_PAGE_BYTES - in_page < bytes ? REPLICATE_PAGE_BYTES - in_page : bytes;
        memcpy(image_entry(image, page)->frame + in_page, at, part);
        at += part;
        offset += part;
        bytes -= part;
    }
    return STATUS_OK;
}

enum status image_read(const struct image *image, uint64_t offset, void *data, size_t bytes)
{
    if (!in_range(image, offset, bytes)) {
        return STATUS_INVALID;
    }
    uint8_t *at = data;
    while (bytes > 0) {
        uint32_t page = (uint32_t)(offset / REPLICATE_PAGE_BYTES);
        size_t in_page = offset % REPLICATE_PAGE_BYTES;
        size_t part = REPLICATE_PAGE_BYTES - in_page < bytes ? REPLICATE_PAGE_BYTES - in_page : bytes;
        const struct page *entry = image_entry(image, page);
        if (entry != NULL && entry->frame != NULL) {
            memcpy(at, entry->frame + in_page, part);
        } else if (image_knows(image, page)) {
            memset(at, 0, part);
        } else {
            return STATUS_BUSY;
        }
        at += part;
        offset += part;
        bytes -= part;
    }
    return STATUS_OK;
}

enum status image_is_zero(struct image *image, uint32_t page, bool *is_zero)
{
    const struct page *entry = image_entry(image, page);
    if (entry != NULL) {
        *is_zero = entry->state <= PAGE_CLEAN ? entry->hash == 0 : delta_page_is_zero(entry->frame);
        return STATUS_OK;
    }
    struct page_sums sums;
    const enum status status = image_find(image, page, &sums);
    if (status == STATUS_OK) {
        *is_zero = sums.hash == 0;
    }
    return status;
}

static enum status discard_unread(struct image *image, struct page *entry)
{
    enum status status = check_room(image, entry);
    if (status == STATUS_OK) {
        status = image_add_frame(image, entry);
    }
    if (status == STATUS_OK) {
        make_dirty(image, entry);
    }
    return status;
}

enum status image_make_zero(struct image *image, uint32_t page)
{
    struct page *entry;
    enum status status = image_load_sums(image, page, &entry);
    if (status != STATUS_OK) {
        return status;
    }
    if (entry->state == PAGE_STORED) {
        return discard_unread(image, entry);
    }
    status = image_touch_write(image, page);
    if (status == STATUS_OK) {
        memset(entry->frame, 0, REPLICATE_PAGE_BYTES);
        entry->was_written = false;
    }
    return status;
}

void *image_dirty_bytes(struct image *image, uint64_t offset)
{
    const struct page *entry = image_entry(image, (uint32_t)(offset / REPLICATE_PAGE_BYTES));
    return entry != NULL && entry->state == PAGE_DIRTY
               ? entry->frame + offset % REPLICATE_PAGE_BYTES
               : NULL;
}

uint32_t image_dirty_pages(const struct image *image)
{
    return image->dirty_count;
}

/* Has it changed in one of the last epochs? As the count wraps, a page is taken for busy by mistake
 * now and then, which costs a few comparisons. One of zeros has no shadow to be compared with. */
static bool is_busy(const struct image *image, const struct page *entry)
{
    return entry->shadow != SHADOW_NONE && entry->rights == PAGE_WRITE &&
           (entry->lease > 0 || (uint8_t)(image->freezes - entry->changed) <= BUSY_EPOCHS);
}

enum status image_freeze(struct image *image, struct delta_writer *delta, struct undo_record *undo,
                         uint32_t busy_pages_max)
{
    if (image->frozen_left > 0) {
        return STATUS_BUSY;
    }
    uint32_t count = image->dirty_count;
    image->dirty_count = image->frozen_count = image->frozen_next = 0;
    image->delta = delta;
    image->undo = undo;
    image->freezes++;
    for (uint32_t i = 0; i < count; i++) {
        struct page *entry = image->dirty[i];
        entry->lease = entry->lease > 0 && count <= BUSY_LEASE_PAGES_MAX ? entry->lease - 1 : 0;
        if (image->dirty_count < busy_pages_max && is_busy(image, entry)) {
            capture_changes(image, entry);
            image->dirty[image->dirty_count++] = entry;
            continue;
        }
        entry->state = PAGE_FROZEN;
        entry->frozen = (uint8_t)image->freezes;
        entry->lease = 0;
        image->frozen[image->frozen_count++] = entry;
        if (entry->rights == PAGE_WRITE) {
            image->machine->page_protect(image->machine->context, entry->number, PAGE_READ);
        }
    }
    image->frozen_left = image->frozen_count;
    image_flush_rights(image);
    return STATUS_OK;
}

bool image_capture_step(struct image *image, uint32_t pages_max)
{
    while (pages_max > 0 && image->frozen_left > 0) {
        CHECK(image->frozen_next < image->frozen_count);
        struct page *entry = image->frozen[image->frozen_next++];
        if (entry->state == PAGE_FROZEN) {
            capture_page(image, entry);
            pages_max--;
        }
    }
    return image->frozen_left == 0;
}

/* -- host: step-down -- */

static void restore_page(struct image *image, struct page *entry)
{
    set_state(image, entry, PAGE_CLEAN);
    if (entry->shadow == SHADOW_NONE) {
        image_remove_frame(image, entry);
        return;
    }
    memcpy(entry->frame, image_shadow_content(image, entry->shadow), REPLICATE_PAGE_BYTES);
    kept_append(image, entry->shadow);
    image_protect_page(image, entry);
}

void image_undo_open(struct image *image)
{
    image_release(image);
    for (uint32_t i = 0; i < image->dirty_count; i++) {
        restore_page(image, image->dirty[i]);
    }
    image->dirty_count = 0;
    for (uint32_t i = image->frozen_next; i < image->frozen_count; i++) {
        if (image->frozen[i]->state == PAGE_FROZEN) {
            restore_page(image, image->frozen[i]);
        }
    }
    image->frozen_count = 0;
    image->frozen_next = 0;
    image->frozen_left = 0;
    image->delta = NULL;
    image->undo = NULL;
    image_flush_rights(image);
}
