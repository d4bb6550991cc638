/* The image's entries: their hash table, their queues, and eviction. Every operation on one entry is
 * O(1), and so is the choice of a victim. */
#include "include/check.h"
#include "replicate/world/image/image_private.h"

enum status image_cache_create(struct image *image)
{
    const struct machine *machine = image->machine;
    image->entries_max = machine->pages_max;
    image->entries_max = image_capacity(image);
    while ((1ull << image->bucket_bits) < image->entries_max) {
        image->bucket_bits++;
    }
    const size_t entry_bytes = ((size_t)image->entries_max + 1) * sizeof *image->entries;
    image->entries = machine->reserve(machine->context, entry_bytes, 64);
    image->buckets =
        machine->reserve(machine->context, sizeof *image->buckets << image->bucket_bits, 64);
    return image->entries != NULL && image->buckets != NULL ? STATUS_OK : STATUS_NO_MEMORY;
}

uint32_t image_capacity(const struct image *image)
{
    const uint32_t frames = image->machine->frames_max;
    return frames != 0 && frames < image->entries_max ? frames : image->entries_max;
}

uint32_t image_free_frames(const struct image *image)
{
    const uint32_t taken = image->entries_made - image->queues[QUEUE_FREE].count + image->borrowed;
    return image_capacity(image) > taken ? image_capacity(image) - taken : 0;
}

/* -- queues -- */

static void enqueue(struct image *image, struct page *entry, enum page_queue which)
{
    struct queue *queue = &image->queues[which];
    const uint32_t at = (uint32_t)(entry - image->entries);
    entry->queue = (uint8_t)which;
    entry->previous = queue->newest;
    entry->next = ENTRY_NONE;
    *(queue->count == 0 ? &queue->oldest : &image->entries[queue->newest].next) = at;
    queue->newest = at;
    queue->count++;
}

static void dequeue(struct image *image, const struct page *entry)
{
    struct queue *queue = &image->queues[entry->queue];
    const uint32_t previous = entry->previous, next = entry->next;
    *(previous == ENTRY_NONE ? &queue->oldest : &image->entries[previous].next) = next;
    *(next == ENTRY_NONE ? &queue->newest : &image->entries[next].previous) = previous;
    queue->count--;
}

enum page_queue image_queue_for(const struct page *entry)
{
    static const enum page_queue by_heat[] = {
        [HEAT_SPARE] = QUEUE_SPARE, [HEAT_NEW] = QUEUE_ONCE, [HEAT_SEEN] = QUEUE_ONCE,
        [HEAT_AGAIN] = QUEUE_AGAIN, [HEAT_OWN] = QUEUE_OWN,
    };
    if (entry->generation != 0) {
        return entry->is_held ? QUEUE_HELD_UNSAVED : QUEUE_UNSAVED;
    }
    if (entry->is_held) {
        return QUEUE_HELD;
    }
    if (entry->state > PAGE_CLEAN || entry->is_reserved) {
        return QUEUE_PINNED;
    }
    return entry->is_locked ? QUEUE_LOCKED : by_heat[entry->heat];
}

void image_requeue(struct image *image, struct page *entry)
{
    const enum page_queue queue = image_queue_for(entry);
    if (queue != entry->queue) {
        dequeue(image, entry);
        enqueue(image, entry, queue);
    }
}

/* -- use -- */

static void promote(struct image *image, struct page *entry, enum page_heat heat)
{
    entry->heat = (uint8_t)heat;
    dequeue(image, entry);
    enqueue(image, entry, image_queue_for(entry));
}

void image_note_use(struct image *image, struct page *entry, enum page_heat heat)
{
    if (entry->heat < HEAT_SEEN) {
        entry->heat = HEAT_SEEN;
        image_requeue(image, entry);
    } else if (entry->swept != (uint8_t)image->sweeps) {
        promote(image, entry, entry->heat == HEAT_OWN ? HEAT_OWN : heat);
    }
    entry->swept = (uint8_t)image->sweeps;
}

static void note_swept(void *user, uint32_t page, bool by_program)
{
    struct page *entry = image_entry(user, page);
    if (entry != NULL) {
        image_note_use(user, entry, by_program ? HEAT_AGAIN : HEAT_OWN);
    }
}

void image_sweep(struct image *image)
{
    if (!machine_cores_stop(image->machine)) {
        return; /* the accessed bits stay for the next one */
    }
    image->sweeps++;
    image->added_since_sweep = 0;
    if (image->machine->pages_sweep != NULL) {
        image->machine->pages_sweep(image->machine->context, note_swept, image);
        image_flush_rights(image);
    }
}

void image_favour(struct image *image, uint32_t page, bool is_own)
{
    struct page *entry = image_entry(image, page);
    if (entry != NULL) {
        promote(image, entry, is_own || entry->heat == HEAT_OWN ? HEAT_OWN : HEAT_AGAIN);
    }
}

uint32_t image_list_warm(const struct image *image, uint32_t *pages, uint32_t count_max)
{
    static const enum page_queue queues[] = {QUEUE_OWN, QUEUE_AGAIN, QUEUE_PINNED, QUEUE_UNSAVED};
    enum { COUNT = sizeof queues / sizeof *queues };
    uint32_t cursors[COUNT], count = 0;
    for (unsigned i = 0; i < COUNT; i++) {
        cursors[i] = image->queues[queues[i]].newest;
    }
    bool has_more = true;
    for (uint32_t depth = 0; has_more && depth < count_max; depth++) {
        has_more = false;
        for (unsigned i = 0; i < COUNT && count < count_max; i++) {
            if (cursors[i] == ENTRY_NONE) {
                continue;
            }
            const struct page *entry = &image->entries[cursors[i]];
            if (entry->heat >= HEAT_AGAIN && entry->hash != 0) {
                pages[count++] = entry->number;
            }
            cursors[i] = entry->previous;
            has_more = true;
        }
    }
    return count;
}

/* -- eviction -- */

static uint32_t evictable(const struct image *image)
{
    const struct queue *queues = image->queues;
    return image_has_source(image)
               ? queues[QUEUE_ONCE].count + queues[QUEUE_AGAIN].count + queues[QUEUE_OWN].count
               : 0;
}

/* Locked pages that count as candidates, because too few others are left. */
static uint32_t yielding_locks(const struct image *image)
{
    const uint32_t least = image_capacity(image) / LOCKS_YIELD_SHARE;
    const uint32_t locked = image->queues[QUEUE_LOCKED].count;
    if (locked == 0 || !image_has_source(image) || evictable(image) >= least) {
        return 0;
    }
    return locked < least ? locked : least;
}

/* The queue has at least a third of the candidates. So the pages that came last stay, and an
 * instruction that needs several gets them all. */
static enum page_queue victims_queue(const struct image *image)
{
    const uint32_t third = (evictable(image) + 2) / 3;
    if (yielding_locks(image) > 0) {
        return QUEUE_LOCKED;
    }
    if (image->queues[QUEUE_ONCE].count >= third) {
        return QUEUE_ONCE;
    }
    return image->queues[QUEUE_AGAIN].count >= third ? QUEUE_AGAIN : QUEUE_OWN;
}

/* False: the world has just locked it, so it has changed its queue and used one of *locks_left. */
static bool evict_oldest(struct image *image, enum page_queue queue, uint32_t *locks_left)
{
    struct page *entry = &image->entries[image->queues[queue].oldest];
    CHECK(entry->generation == 0);
    if (!entry->is_locked && *locks_left > 0 && image_lock_if_listed(image, entry)) {
        --*locks_left;
        return false;
    }
    image->locks.evictions += entry->is_locked;
    image->evictions += entry->hash != 0 && entry->frame != NULL;
    image_remove_entry(image, entry);
    return true;
}

static void evict_batch(struct image *image)
{
    uint32_t count = 0, locks_left = image->locks.table.root != 0 ? LOCKS_STEP_ENTRIES : 0;
    image->owes_eviction = !machine_cores_stop(image->machine);
    if (image->owes_eviction) {
        return;
    }
    while (count < EVICTION_PAGES && image->queues[QUEUE_SPARE].count > 0) {
        count += evict_oldest(image, QUEUE_SPARE, &locks_left);
    }
    const uint32_t eighth = (evictable(image) + yielding_locks(image) + 7) / 8;
    const uint32_t batch = eighth < EVICTION_PAGES ? eighth : EVICTION_PAGES;
    if (count <= batch / 8) {
        image_sweep(image);
        while (count < batch) {
            count += evict_oldest(image, victims_queue(image), &locks_left);
        }
    }
    image_flush_rights(image);
}

/* Sweeps begin before the pool is full, so that the first eviction knows what is in use. */
bool image_make_room(struct image *image)
{
    const uint32_t free = image_free_frames(image);
    if (free == 0) {
        evict_batch(image);
    } else if (++image->added_since_sweep > EVICTION_PAGES &&
               free < 4 * EVICTION_PAGES + image_capacity(image) / 8 && !image_fits(image)) {
        image_sweep(image);
    }
    return image_free_frames(image) > 0;
}

bool image_owes_eviction(const struct image *image)
{
    return image->owes_eviction;
}

void image_finish_eviction(struct image *image)
{
    image->owes_eviction &= image_free_frames(image) == 0;
    if (image->owes_eviction) {
        evict_batch(image);
    }
}

/* -- entries and frames -- */

struct page *image_add_entry(struct image *image, uint32_t page, const struct page_sums *sums)
{
    if (!image_make_room(image)) {
        return NULL;
    }
    uint32_t at = image->queues[QUEUE_FREE].newest;
    if (at != ENTRY_NONE) {
        dequeue(image, &image->entries[at]);
    } else {
        at = ++image->entries_made;
    }
    uint32_t *bucket = image_bucket(image, page);
    struct page *entry = &image->entries[at];
    *entry = (struct page){
        .hash = sums->hash,
        .check = sums->check,
        .number = page,
        .chain = *bucket,
        .state = sums->hash != 0 ? PAGE_STORED : PAGE_ABSENT,
        .heat = HEAT_NEW,
        .written = (uint16_t)(image->freezes - HOT_EPOCHS),
    };
    *bucket = at;
    enqueue(image, entry, QUEUE_ONCE);
    image->uncached -= entry->hash != 0;
    image->uncached_digest -= entry->hash;
    return entry;
}

void image_remove_entry(struct image *image, struct page *entry)
{
    if (entry->is_locked) {
        image_unlock_entry(image, entry);
        image->locks.needs_pass = true;
    }
    image_remove_frame(image, entry);
    uint32_t *link = image_bucket(image, entry->number);
    while (&image->entries[*link] != entry) {
        link = &image->entries[*link].chain;
    }
    *link = entry->chain;
    dequeue(image, entry);
    enqueue(image, entry, QUEUE_FREE);
    image->uncached += entry->hash != 0;
    image->uncached_digest += entry->hash;
}

enum status image_add_frame(struct image *image, struct page *entry)
{
    const struct machine *machine = image->machine;
    CHECK(entry->frame == NULL);
    if (machine->page_add(machine->context, entry->number) != STATUS_OK) {
        return STATUS_NO_MEMORY;
    }
    entry->frame = machine->page_frame(machine->context, entry->number);
    entry->state = PAGE_CLEAN;
    entry->rights = (uint8_t)image->config.segment_rights(image->config.context, entry->number);
    image->frames++;
    image_protect_page(image, entry);
    if (entry->heat == HEAT_SPARE) {
        promote(image, entry, HEAT_NEW);
    }
    return STATUS_OK;
}

void image_remove_frame(struct image *image, struct page *entry)
{
    if (entry->frame == NULL) {
        return;
    }
    CHECK(entry->state == PAGE_CLEAN);
    image->machine->page_remove(image->machine->context, entry->number);
    entry->frame = NULL;
    entry->state = entry->hash != 0 ? PAGE_STORED : PAGE_ABSENT;
    entry->heat = HEAT_SPARE;
    image->frames--;
    image->locks.needs_pass |= entry->is_locked && entry->hash != 0;
    image_requeue(image, entry);
}
