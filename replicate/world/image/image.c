/* Invariants (image_check):
 *  1. digest is the sum of all page hashes, checks that of all page checks. A page's hash and check are
 *     0 exactly when its captured content is absent or all zero.
 *  2. The dirty list holds every DIRTY page once. The frozen list holds every FROZEN page once; entries of it that were captured early are skipped.
 *  3. A DIRTY or FROZEN page whose hash is not 0 has a shadow, which is its captured content. No other page has one.
 *     Only a saved page that was discarded without being read has none: the source has that content.
 *  4. A page whose hash is 0 has no shadow. An ABSENT page has no frame and hash 0.
 *  5. Only DIRTY pages are writable while the world may run.
 *  6. A page without an entry, or with generation 0, has its captured content in the source.
 *
 *   from           event                    to        function
 *   none, STORED   fetch                    CLEAN     image_load     (ABSENT if it is zeros)
 *   CLEAN, saved   eviction                 none      evict_oldest
 *   none, STORED   discard                  DIRTY     image_make_zero
 *   ABSENT         read                     CLEAN     image_touch_read
 *   ABSENT, CLEAN  write                    DIRTY     image_touch_write
 *   DIRTY          end of the epoch         FROZEN    image_freeze
 *   DIRTY, hot     the same, not written    DIRTY     image_freeze
 *   FROZEN         capture, or a write      CLEAN     image_capture_page (DIRTY if it is hot)
 *   DIRTY, FROZEN  undo of the open epoch   CLEAN     restore_page   (ABSENT if it was first touched in it)
 *   CLEAN, ABSENT  delta, undo of an epoch  CLEAN     image_apply, image_put_page (or ABSENT) */
#include "replicate/world/image/image_private.h"

#include <string.h>

#include "include/abi/abi.h"
#include "include/check.h"
#include "replicate/world/image/delta.h"

static_assert((int)REPLICATE_PAGE_BYTES == (int)ABI_PAGE_BYTES, "one page size");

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
        if (entry->is_locked) {
            image->locks.zeros = hash != 0 ? image->locks.zeros - 1 : image->locks.zeros + 1;
        }
    }
    image->digest += hash - entry->hash;
    image->checks += (uint64_t)check - entry->check;
    entry->hash = hash;
    entry->check = check;
}

struct page_sums image_sums_of(uint32_t page, const uint8_t *content)
{
    bool absent = content == NULL || delta_page_is_zero(content);
    return absent ? (struct page_sums){0} : page_sums_of(page, content);
}

void image_note_content(struct image *image, struct page *entry, struct page_sums sums)
{
    image_set_sums(image, entry, sums.hash, sums.check);
    if (entry->generation != image->generation) {
        entry->generation = image->generation;
        image_requeue(image, entry);
    }
}

const uint8_t *image_entry_captured(const struct page *entry)
{
    if (entry->shadow != NULL) {
        return entry->shadow;
    }
    return entry->hash != 0 && entry->state == PAGE_CLEAN ? entry->frame : NULL;
}

const uint8_t *image_captured(const struct image *image, uint32_t page)
{
    const struct page *entry = image_entry(image, page);
    return entry != NULL ? image_entry_captured(entry) : NULL;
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
    if (entry == NULL || (entry->state != PAGE_CLEAN && entry->shadow == NULL)) {
        return STATUS_OK;
    }
    const uint8_t *content = entry->state == PAGE_CLEAN ? entry->frame : entry->shadow;
    const bool is_intact =
        entry->check == 0 ? delta_page_is_zero(content) : page_check(page, content) == entry->check;
    return is_intact ? STATUS_OK : STATUS_CORRUPT;
}

bool image_is_damaged(const struct image *image)
{
    return image->is_damaged;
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
    if (image_shadows_create(image) != STATUS_OK || image_cache_create(image) != STATUS_OK ||
        image_jobs_create(image) != STATUS_OK) {
        return STATUS_NO_MEMORY;
    }
    image->config = *config;
    image->pages_max = machine->pages_max;
    image->generation = 1;
    image->dirty_max = DIRTY_PAGES_MAX;
    *out = image;
    return STATUS_OK;
}

/* -- host: the open epoch -- */

void image_set_state(struct image *image, struct page *entry, enum page_state state)
{
    entry->state = (uint8_t)state;
    if (entry->generation == 0) { /* an unsaved page stays in its queue */
        image_requeue(image, entry);
    }
}

static void make_dirty(struct image *image, struct page *entry)
{
    image_set_state(image, entry, PAGE_DIRTY);
    entry->is_touched = true;
    image->dirty[image->dirty_count++] = entry;
}

/* May one more page become DIRTY? `entry` may be NULL. */
static enum status check_room(struct image *image, const struct page *entry)
{
    if (image_write_room(image) == 0) {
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
    if (entry != NULL && entry->state == PAGE_FROZEN) {
        image_capture_page(image, entry);
    }
    if (entry != NULL && entry->state == PAGE_DIRTY) {
        entry->is_touched = true; /* the kernel's own writes set no dirty bit */
        return STATUS_OK;
    }
    enum status status = check_room(image, entry);
    if (status == STATUS_OK && (entry == NULL || entry->frame == NULL)) {
        status = give_frame(image, page, &entry);
    } else if (status == STATUS_OK && entry->hash == 0) { /* it gets no shadow to verify later */
        image->is_damaged |= !delta_page_is_zero(entry->frame);
    }
    if (status != STATUS_OK) {
        return status;
    }
    entry->was_written = true;
    make_dirty(image, entry);
    if (entry->hash != 0) {
        image_shadow_take(image, entry);
    }
    image_protect_page(image, entry); /* after the copy, as another core may write at once */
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
        fresh += !image_is_dirty(image, page);
    }
    if (fresh > image_write_room(image)) {
        return STATUS_FULL;
    }
    for (uint32_t page = first; page <= last; page++) {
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
        image_protect_page(image, entry);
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

bool image_is_dirty(const struct image *image, uint32_t page)
{
    const struct page *entry = image_entry(image, page);
    return entry != NULL && entry->state == PAGE_DIRTY;
}

void *image_dirty_bytes(struct image *image, uint64_t offset)
{
    struct page *entry = image_entry(image, (uint32_t)(offset / REPLICATE_PAGE_BYTES));
    if (entry == NULL || entry->state != PAGE_DIRTY) {
        return NULL;
    }
    entry->is_touched = true;
    return entry->frame + offset % REPLICATE_PAGE_BYTES;
}

uint32_t image_dirty_pages(const struct image *image)
{
    return image->dirty_count + image->hot_left;
}

void image_limit_dirty(struct image *image, uint32_t pages)
{
    CHECK(pages >= image_dirty_pages(image));
    CHECK(pages <= EPOCH_PAGES_WIDE);
    image->dirty_max = pages;
}

uint32_t image_write_room(const struct image *image)
{
    const uint32_t left = image->dirty_max - image_dirty_pages(image);
    return left < image->free_count ? left : image->free_count;
}
