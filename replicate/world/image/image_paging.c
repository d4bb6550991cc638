/* The image and its source: reading pages, keeping them, and the bounds on unsaved ones. */
#include <string.h>

#include "include/check.h"
#include "replicate/world/image/image_private.h"

/* -- reading -- */

bool image_is_complete(const struct image *image)
{
    return (image->uncached == 0 && image->uncached_digest == 0) || !image_has_source(image);
}

bool image_knows(const struct image *image, uint32_t page)
{
    const struct page *entry = image_entry(image, page);
    return entry != NULL ? !image_entry_is_unread(entry) : image_is_complete(image);
}

enum status image_find(struct image *image, uint32_t page, struct page_sums *out)
{
    const struct page_source *source = &image->config.source;
    CHECK(page < image->pages_max);
    *out = (struct page_sums){0};
    image->missed = page;
    return image_is_complete(image) ? STATUS_OK : source->find(source->context, page, out);
}

/* Why image_add_entry has failed. */
static enum status lack_of_frames(const struct image *image)
{
    return image->owes_eviction ? STATUS_BUSY : STATUS_NO_MEMORY;
}

enum status image_load_sums(struct image *image, uint32_t page, struct page **out)
{
    struct page *entry = image_entry(image, page);
    if (entry == NULL) {
        struct page_sums sums;
        const enum status status = image_find(image, page, &sums);
        if (status != STATUS_OK) {
            return status;
        }
        if (sums.hash != 0 && sums.check == 0) { /* stored without a check */
            return image_load(image, page, 0, out);
        }
        entry = image_add_entry(image, page, &sums);
    }
    *out = entry;
    return entry != NULL ? STATUS_OK : lack_of_frames(image);
}

enum status image_load(struct image *image, uint32_t page, uint32_t ahead, struct page **out)
{
    const struct page_source *source = &image->config.source;
    CHECK(page < image->pages_max);
    struct page *entry = image_entry(image, page);
    if (entry != NULL && entry->state != PAGE_STORED) {
        *out = entry;
        return STATUS_OK;
    }
    struct page_sums sums = {0};
    image->missed = page;
    if (entry != NULL || !image_is_complete(image)) {
        const enum status status =
            source->read(source->context, page, ahead, image->scratch, &sums);
        if (status == STATUS_NOT_FOUND) {
            sums = (struct page_sums){0};
        } else if (status != STATUS_OK) {
            return status;
        }
    }
    entry = entry != NULL ? entry : image_add_entry(image, page, &sums);
    if (entry == NULL) {
        return lack_of_frames(image);
    }
    if (entry->hash != sums.hash) { /* the source has verified its own */
        image->is_damaged = true;
        return STATUS_CORRUPT;
    }
    if (entry->state == PAGE_STORED) {
        if (image_add_frame(image, entry) != STATUS_OK) {
            return STATUS_NO_MEMORY;
        }
        memcpy(entry->frame, image->scratch, REPLICATE_PAGE_BYTES);
        image->reads++;
    }
    *out = entry;
    return STATUS_OK;
}

enum status image_fetch(struct image *image, uint32_t page)
{
    struct page *entry;
    return image_knows(image, page) ? STATUS_OK : image_load(image, page, 0, &entry);
}

enum status image_prefetch(struct image *image, uint32_t page, uint32_t ahead)
{
    struct page *entry = image_entry(image, page);
    if (entry == NULL) {
        struct page_sums sums;
        const enum status status = image_find(image, page, &sums);
        if (status != STATUS_OK || sums.hash == 0) {
            return status;
        }
    } else if (entry->state != PAGE_STORED) {
        return STATUS_OK;
    }
    uint32_t lacking = 0;
    while (lacking < ahead && lacking + 1 < STORE_READ_BLOCKS &&
           page + 1 + lacking < image->pages_max &&
           image_entry(image, page + 1 + lacking) == NULL) {
        lacking++;
    }
    return image_load(image, page, lacking, &entry);
}

enum status image_next_stored(struct image *image, uint32_t from, uint32_t *page)
{
    const struct page_source *source = &image->config.source;
    return image_is_complete(image) || from >= image->pages_max
               ? STATUS_EMPTY
               : source->next(source->context, from, page);
}

uint32_t image_missed(const struct image *image)
{
    return image->missed;
}

/* -- keeping -- */

enum status image_hold(struct image *image, uint32_t page, uint32_t ahead)
{
    struct page *entry;
    const enum status status = image_load(image, page, ahead, &entry);
    if (status == STATUS_OK) {
        entry->is_held = true;
        image_requeue(image, entry);
    }
    return status;
}

void image_reserve_entry(struct image *image, struct page *entry)
{
    CHECK(image->reserved_count < EPOCH_PAGES_WIDE);
    image->reserved[image->reserved_count++] = entry;
    entry->is_reserved = true;
    image_requeue(image, entry);
}

enum status image_reserve(struct image *image, uint32_t page)
{
    struct page *entry = image_entry(image, page);
    if (image_entry_needs_room(entry) && !image_admits(image, 1)) {
        return STATUS_NO_MEMORY;
    }
    const enum status status = image_load(image, page, 0, &entry);
    if (status == STATUS_OK && !entry->is_reserved) {
        image_reserve_entry(image, entry);
    }
    return status;
}

void image_release(struct image *image)
{
    for (uint32_t i = 0; i < image->reserved_count; i++) {
        image->reserved[i]->is_reserved = false;
        image_requeue(image, image->reserved[i]);
    }
    image->reserved_count = 0;
    image->stage = APPLY_NONE;
}

/* -- room for changes -- */

static uint32_t held_pages(const struct image *image)
{
    return image->queues[QUEUE_HELD].count + image->queues[QUEUE_HELD_UNSAVED].count;
}

static bool always_fits(const struct image *image)
{
    return image_capacity(image) == image->pages_max || !image_has_source(image);
}

/* Pages that take a frame while all of the world is resident. */
static uint32_t wanted_frames(const struct image *image)
{
    return image->used + image->locks.zeros;
}

bool image_fits(const struct image *image)
{
    const uint32_t capacity = image_capacity(image);
    return always_fits(image) ||
           wanted_frames(image) + held_pages(image) <= capacity - capacity / 16;
}

/* Frames for pages that cannot be evicted. Locks do not reduce them below `least`. */
static uint32_t pinnable_frames(const struct image *image, uint32_t least)
{
    const uint32_t capacity = image_capacity(image);
    const uint32_t for_reads = capacity / 8 > ACCESS_PAGES_MAX ? capacity / 8 : ACCESS_PAGES_MAX;
    const uint32_t kept = held_pages(image) + for_reads + image->borrowed;
    const uint32_t frames = capacity > kept ? capacity - kept : 0;
    const uint32_t for_locks = frames > least && !always_fits(image) ? frames - least : 0;
    const uint32_t locked = image->queues[QUEUE_LOCKED].count; /* the others count as pinned */
    return frames - (locked < for_locks ? locked : for_locks);
}

static uint32_t pinned_pages(const struct image *image)
{
    return image->queues[QUEUE_UNSAVED].count + image->queues[QUEUE_PINNED].count;
}

static uint32_t room_max(const struct image *image, uint32_t least)
{
    const uint32_t checkpoint = UNSAVED_PAGES_MAX - held_pages(image);
    if (always_fits(image) && image->borrowed == 0) {
        return image_has_source(image) ? checkpoint : UINT32_MAX;
    }
    const uint32_t pool = pinnable_frames(image, least);
    return pool < checkpoint ? pool : checkpoint;
}

/* Locks never keep a node from applying an epoch. */
static_assert(EPOCH_WIDE_FRAMES_MIN / 8 * 7 - EPOCH_WIDE_FRAMES_MIN / LOCKS_POOL_SHARE >
                  FIXED_PAGES + EPOCH_PAGES_WIDE + ACCESS_PAGES_MAX,
              "a wide one fits beside them");

uint32_t image_room_max(const struct image *image)
{
    return room_max(image, EPOCH_PAGES_LARGE + ACCESS_PAGES_MAX);
}

uint32_t image_room(const struct image *image)
{
    const uint32_t taken = pinned_pages(image), most = image_room_max(image);
    return most > taken ? most - taken : 0;
}

/* A world that fits keeps all its pages. */
bool image_may_borrow(const struct image *image)
{
    const uint32_t capacity = image_capacity(image), margin = 2 * DIRTY_PAGES_MAX;
    const uint32_t needed = wanted_frames(image) + image->dirty_count + image->borrowed + margin;
    return image->borrowed < capacity / SHADOW_POOL_SHARE &&
           pinned_pages(image) + margin < pinnable_frames(image, 0) &&
           (needed < capacity || !image_fits(image));
}

bool image_admits(struct image *image, uint32_t pages)
{
    const bool admits = pages <= image_room(image);
    image->is_starved |= !admits;
    return admits;
}

bool image_can_grant(const struct image *image, uint32_t page, bool write)
{
    const struct page *entry = image_entry(image, page);
    const bool is_here = entry != NULL ? entry->state != PAGE_STORED
                                       : image_is_complete(image) && image_free_frames(image) > 0;
    return is_here && (!write || !image_entry_needs_room(entry) || image_room(image) > 0);
}

enum image_pressure image_pressure(const struct image *image)
{
    const uint32_t unsaved = image->queues[QUEUE_UNSAVED].count;
    if (unsaved == 0 || !image_has_source(image)) {
        return IMAGE_CALM;
    }
    const uint32_t most = room_max(image, 0), half = image_capacity(image) / 2;
    const uint32_t budget = most < half || image_fits(image) ? most : half;
    if (image->is_starved || unsaved >= budget / 4 * 3) {
        return IMAGE_THROTTLED;
    }
    if (unsaved >= budget / 8 * 5) {
        return IMAGE_URGENT;
    }
    return unsaved >= budget / 2 ? IMAGE_WANTS_CHECKPOINT : IMAGE_CALM;
}

bool image_is_first_write(const struct image *image, uint32_t page)
{
    const struct page *entry = image_entry(image, page);
    return entry == NULL ||
           (image_entry_needs_room(entry) && !entry->was_written && !entry->is_locked);
}

/* -- checkpoints -- */

static const enum page_queue unsaved_queues[] = {QUEUE_HELD_UNSAVED, QUEUE_UNSAVED};
enum { UNSAVED_QUEUES = sizeof unsaved_queues / sizeof *unsaved_queues };

uint32_t image_list_unsaved(const struct image *image, uint32_t *pages)
{
    uint32_t count = 0;
    for (unsigned i = 0; i < UNSAVED_QUEUES; i++) {
        uint32_t at = image->queues[unsaved_queues[i]].oldest;
        for (; at != ENTRY_NONE; at = image->entries[at].next) {
            CHECK(count < UNSAVED_PAGES_MAX);
            pages[count++] = image->entries[at].number;
        }
    }
    return count;
}

void image_checkpoint_begun(struct image *image)
{
    image->generation = image->generation % UINT32_MAX + 1;
}

void image_checkpoint_ended(struct image *image, bool saved)
{
    if (!saved) {
        return;
    }
    image->is_starved = false;
    for (unsigned i = 0; i < UNSAVED_QUEUES; i++) {
        for (uint32_t at = image->queues[unsaved_queues[i]].oldest; at != ENTRY_NONE;) {
            struct page *entry = &image->entries[at];
            at = entry->next;
            if (entry->generation != image->generation) {
                entry->generation = 0;
                image_requeue(image, entry);
            }
        }
    }
}

/* -- restarting -- */

static void start_from(struct image *image, const struct image_sums *sums)
{
    image->digest = image->uncached_digest = sums->digest;
    image->used = image->uncached = sums->pages;
    image->checks = sums->checks;
    image->is_starved = image->is_torn = false;
    image_flush_rights(image);
}

static void drop_group(struct image *image, const struct stale_group *group)
{
    for (uint64_t left = group->pages; left != 0; left &= left - 1) {
        struct page *entry = image_entry(image, group->first + (uint32_t)__builtin_ctzll(left));
        if (entry != NULL) {
            image_remove_entry(image, entry);
        }
    }
}

void image_restart(struct image *image, const struct image_sums *sums,
                   const struct stale_pages *stale)
{
    struct image_sums kept = {0};
    image_undo_open(image);
    for (uint32_t i = 0; stale != NULL && i < stale->count; i++) {
        drop_group(image, &stale->groups[i]);
    }
    for (uint32_t at = image->entries_made; at != ENTRY_NONE; at--) {
        struct page *entry = &image->entries[at];
        if (entry->queue == QUEUE_FREE) {
            continue;
        }
        if (stale != NULL && entry->generation == 0 && entry->hash != 0 && entry->frame != NULL) {
            kept.digest += entry->hash;
            kept.pages++;
        } else {
            image_remove_entry(image, entry);
        }
    }
    CHECK(kept.pages <= sums->pages);
    start_from(image, sums);
    image->uncached -= kept.pages;
    image->uncached_digest -= kept.digest;
}

void image_clear(struct image *image)
{
    const struct image_config *config = &image->config;
    image_undo_open(image);
    for (uint32_t at = image->entries_made; at != ENTRY_NONE; at--) {
        struct page *entry = &image->entries[at];
        if (entry->queue == QUEUE_FREE) {
            continue;
        }
        if (entry->frame != NULL) {
            config->before_change(config->context, entry->number, image_entry_captured(entry));
        }
        if (entry->is_held) {
            entry->hash = entry->check = entry->generation = 0;
            image_remove_frame(image, entry);
            image_requeue(image, entry);
        } else {
            image_remove_entry(image, entry);
        }
    }
    start_from(image, &(struct image_sums){0});
    if (config->source.clear != NULL) {
        config->source.clear(config->source.context);
    }
}

/* -- damage in memory -- */

bool image_drop_damaged(struct image *image, struct page *entry)
{
    if (!image_has_source(image) || entry->state != PAGE_CLEAN || entry->generation != 0 ||
        entry->is_held || (entry->is_reserved && image->is_torn)) {
        return false;
    }
    if (entry->is_reserved) {
        image_release(image); /* the page has to be read again */
    }
    image_remove_frame(image, entry);
    image_flush_rights(image);
    image->dropped_frames++;
    return true;
}

enum status image_scrub_step(struct image *image, uint32_t *cursor)
{
    if (*cursor >= image->entries_made) {
        *cursor = 0;
        return STATUS_EMPTY;
    }
    struct page *entry = &image->entries[*cursor + 1];
    if (entry->frame != NULL && image_scrub_page(image, entry->number) != STATUS_OK) {
        if (!machine_cores_stop(image->machine)) {
            return STATUS_BUSY;
        }
        image->is_damaged |= !image_drop_damaged(image, entry);
    }
    ++*cursor;
    return STATUS_OK;
}

void image_facts(const struct image *image, struct image_facts *out)
{
    *out = (struct image_facts){
        .used = image->used,
        .frames = image_capacity(image),
        .resident = image->frames,
        .unsaved = image->queues[QUEUE_UNSAVED].count + image->queues[QUEUE_HELD_UNSAVED].count,
        .reads = image->reads,
        .evictions = image->evictions,
        .borrowed = image->borrowed,
        .dropped_frames = image->dropped_frames,
        .unseen_writes = image->unseen_writes,
    };
}
