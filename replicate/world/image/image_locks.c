#include "replicate/world/image/image_locks.h"

#include <string.h>

#include "replicate/world/image/image_private.h"

/* -- entries -- */

uint32_t image_locks_max(const struct image *image)
{
    const uint32_t capacity = image_capacity(image);
    if (capacity == image->pages_max) {
        return capacity;
    }
    return capacity >= POOL_FRAMES_ENOUGH ? capacity / LOCKS_POOL_SHARE : 0;
}

/* `entry` may be NULL. */
static bool may_lock(const struct image *image, const struct page *entry)
{
    return (entry != NULL && entry->is_locked) || image->locks.count < image_locks_max(image);
}

static bool is_unmet(const struct image *image, const struct page *entry)
{
    return entry->is_locked && entry->lock_parity != image->locks.parity;
}

static void lock_entry(struct image *image, struct page *entry)
{
    struct image_locks *locks = &image->locks;
    locks->unmet -= is_unmet(image, entry);
    entry->lock_parity = locks->parity;
    if (!entry->is_locked && !entry->is_held && may_lock(image, entry)) {
        entry->is_locked = true;
        locks->count++;
        locks->zeros += entry->hash == 0;
        image_requeue(image, entry);
    }
}

void image_unlock_entry(struct image *image, struct page *entry)
{
    struct image_locks *locks = &image->locks;
    locks->unmet -= is_unmet(image, entry);
    locks->count--;
    locks->zeros -= entry->hash == 0;
    entry->is_locked = false;
    image_requeue(image, entry);
}

/* -- the table -- */

/* A uint32_t of a page of the table; 0 also if that is not resident. */
static uint32_t read_word(const struct image *image, uint32_t table, size_t offset)
{
    const struct page *entry = table == 0 ? NULL : image_entry(image, table);
    uint32_t word = 0;
    if (entry != NULL && entry->frame != NULL) {
        memcpy(&word, entry->frame + offset, sizeof word);
    }
    return word;
}

static uint32_t follow_link(const struct image *image, uint32_t table, unsigned level,
                            uint32_t page)
{
    return read_word(image, table, abi_locks_index(page, level) * sizeof(struct abi_locks_link));
}

static bool leaf_lists(const struct image *image, uint32_t leaf, uint32_t page)
{
    return read_word(image, leaf, page % ABI_LOCKS_LEAF_PAGES * sizeof(uint32_t)) != 0;
}

bool image_lock_if_listed(struct image *image, struct page *entry)
{
    uint32_t table = image->locks.table.root;
    for (unsigned level = 0; level < ABI_LOCKS_LEVELS; level++) {
        table = follow_link(image, table, level, entry->number);
    }
    if (leaf_lists(image, table, entry->number)) {
        lock_entry(image, entry);
    }
    return entry->is_locked;
}

/* -- a pass. Each function that returns a bool says whether it waits for the source. -- */

/* A page of zeros gets an entry too, so that its first use needs no read of the map. */
static bool load_and_lock(struct image *image, uint32_t page, uint32_t ahead)
{
    struct page *entry;
    if (page == 0 || page >= image->pages_max) {
        return false;
    }
    const enum status status = image_load(image, page, ahead, &entry);
    if (status == STATUS_OK) {
        lock_entry(image, entry);
    }
    return status == STATUS_BUSY;
}

static uint32_t next_multiple(uint32_t page, uint32_t span)
{
    return page - page % span + span;
}

/* How many pages after `page` have to be read too. */
static uint32_t pages_ahead(const struct image *image, uint32_t leaf, uint32_t page, uint32_t end)
{
    uint32_t next = page + 1;
    while (next < end && next - page < STORE_READ_BLOCKS && leaf_lists(image, leaf, next) &&
           image_entry(image, next) == NULL) {
        next++;
    }
    return next - page - 1;
}

/* The leaf stays resident: either it is locked, or the bound is reached and nothing is added. If it
 * is evicted in spite of its lock, another pass follows. */
static bool walk_leaf(struct image *image, uint32_t leaf)
{
    struct image_locks *locks = &image->locks;
    const uint32_t leaf_end = next_multiple(locks->next, ABI_LOCKS_LEAF_PAGES);
    const uint32_t end = leaf_end < image->pages_max ? leaf_end : image->pages_max;
    const uint64_t reads_max = image->reads + FETCH_STEP_PAGES;
    uint32_t busy = 0;
    for (uint32_t page = locks->next;
         page < end && busy < FETCH_STEP_PAGES && image->reads < reads_max; page++) {
        const bool is_listed = leaf_lists(image, leaf, page);
        if (is_listed && may_lock(image, image_entry(image, page))) {
            busy += load_and_lock(image, page, pages_ahead(image, leaf, page, end));
        } else {
            locks->refused += is_listed && busy == 0;
        }
        locks->next += busy == 0;
    }
    return busy > 0;
}

static bool walk_table(struct image *image)
{
    struct image_locks *locks = &image->locks;
    uint32_t table = locks->table.root;
    for (unsigned level = 0; level < ABI_LOCKS_LEVELS; level++) {
        if (load_and_lock(image, table, 0)) {
            return true;
        }
        while (follow_link(image, table, level, locks->next) == 0) {
            locks->next = next_multiple(locks->next, abi_locks_span(level));
            if (locks->next >= image->pages_max || abi_locks_index(locks->next, level) == 0) {
                return false;
            }
        }
        table = follow_link(image, table, level, locks->next);
    }
    return load_and_lock(image, table, 0) || walk_leaf(image, table);
}

static void begin_pass(struct image_locks *locks)
{
    locks->is_in_pass = true;
    locks->needs_pass = false;
    locks->parity = !locks->parity;
    locks->unmet = locks->count;
    locks->next = locks->swept = locks->refused = 0;
}

static void end_pass(struct image *image)
{
    struct image_locks *locks = &image->locks;
    const uint32_t room = image_locks_max(image) - locks->count;
    locks->is_in_pass = false;
    locks->excess = locks->refused > room ? locks->refused - room : 0;
    locks->needs_pass |= locks->refused > 0 && room > 0;
}

static void unlock_unmet(struct image *image)
{
    struct image_locks *locks = &image->locks;
    for (uint32_t i = 0; i < LOCKS_STEP_ENTRIES && locks->unmet > 0; i++) {
        struct page *entry = &image->entries[++locks->swept];
        if (is_unmet(image, entry)) {
            image_unlock_entry(image, entry);
        }
    }
}

/* -- the loop -- */

void image_locks_note(struct image *image, struct abi_locks table)
{
    struct image_locks *locks = &image->locks;
    locks->needs_pass |= table.root != locks->table.root || table.changes != locks->table.changes;
    locks->table = table;
}

bool image_locks_have_work(const struct image *image)
{
    const struct image_locks *locks = &image->locks;
    const bool is_used = locks->table.root != 0 || locks->count > 0 || locks->excess > 0;
    return locks->is_in_pass || (locks->needs_pass && is_used);
}

bool image_locks_step(struct image *image)
{
    struct image_locks *locks = &image->locks;
    if (image->is_torn) {
        return true; /* and so may the table be */
    }
    if (!locks->is_in_pass) {
        begin_pass(locks);
    }
    if (locks->next < image->pages_max) {
        return walk_table(image);
    }
    unlock_unmet(image);
    if (locks->unmet == 0) {
        end_pass(image);
    }
    return false;
}

struct image_locks_facts image_locks_facts(const struct image *image)
{
    const struct image_locks *locks = &image->locks;
    return (struct image_locks_facts){locks->count, locks->excess, locks->evictions};
}
