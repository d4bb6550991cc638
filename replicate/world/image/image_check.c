/* The invariants that image.c lists. */
#include "include/check.h"
#include "replicate/world/image/image_private.h"

struct tally {
    uint64_t digest, checks;
    uint32_t used, shadows, hot, reserved, locked, locked_zeros, unmet;
    uint32_t states[PAGE_FROZEN + 1];
};

static void check_entry(const struct image *image, const struct page *entry, struct tally *tally)
{
    CHECK(image_entry(image, entry->number) == entry);
    CHECK(entry->queue == image_queue_for(entry));
    CHECK(entry->frame == image->machine->page_frame(image->machine->context, entry->number));
    CHECK((entry->state < PAGE_CLEAN) == (entry->frame == NULL));
    CHECK(entry->shadow == NULL || (entry->hash != 0 && entry->state > PAGE_CLEAN));
    CHECK(entry->frame != NULL || (entry->state == PAGE_ABSENT) == (entry->hash == 0));
    CHECK((entry->check == 0) == (entry->hash == 0));
    CHECK(!entry->is_hot || entry->state == PAGE_FROZEN);
    CHECK(image_scrub_page(image, entry->number) == STATUS_OK);
    if (image_entry_is_unread(entry)) {
        CHECK(image_has_source(image));
        CHECK(entry->generation == 0);
        CHECK(!entry->is_held);
    }
    tally->shadows += entry->shadow != NULL;
    tally->hot += entry->is_hot;
    tally->digest += entry->hash;
    tally->checks += entry->check;
    tally->used += entry->hash != 0;
    tally->reserved += entry->is_reserved;
    tally->locked += entry->is_locked;
    tally->locked_zeros += entry->is_locked && entry->hash == 0;
    tally->unmet += entry->is_locked && entry->lock_parity != image->locks.parity;
    tally->states[entry->state]++;
}

static void check_queues(const struct image *image, struct tally *tally)
{
    uint32_t entries = 0;
    for (unsigned which = 0; which < QUEUES; which++) {
        const struct queue *queue = &image->queues[which];
        uint32_t previous = ENTRY_NONE, count = 0;
        for (uint32_t at = queue->oldest; at != ENTRY_NONE; at = image->entries[at].next) {
            CHECK(image->entries[at].queue == which);
            CHECK(image->entries[at].previous == previous);
            if (which != QUEUE_FREE) {
                check_entry(image, &image->entries[at], tally);
            }
            previous = at;
            count++;
        }
        CHECK(previous == queue->newest);
        CHECK(count == queue->count);
        entries += count;
    }
    CHECK(entries == image->entries_made);
}

void image_check(const struct image *image)
{
    struct tally tally = {0};
    check_queues(image, &tally);
    CHECK(tally.digest + image->uncached_digest == image->digest);
    CHECK(tally.used + image->uncached == image->used);
    CHECK(!image_is_complete(image) || tally.checks == image->checks);
    CHECK(tally.reserved == image->reserved_count);
    CHECK(tally.locked == image->locks.count);
    CHECK(tally.locked_zeros == image->locks.zeros);
    CHECK(tally.unmet == image->locks.unmet);
    CHECK(tally.states[PAGE_DIRTY] == image->dirty_count);
    CHECK(tally.states[PAGE_FROZEN] == image->frozen_left);
    CHECK(tally.states[PAGE_CLEAN] + image->dirty_count + image->frozen_left == image->frames);
    for (uint32_t i = 0; i < image->dirty_count; i++) {
        CHECK(image->dirty[i]->state == PAGE_DIRTY);
    }
    uint32_t frozen = 0;
    for (uint32_t i = image->frozen_next; i < image->frozen_count; i++) {
        frozen += image->frozen[i]->state == PAGE_FROZEN;
    }
    CHECK(frozen == image->frozen_left);
    CHECK(tally.hot == image->hot_left);
    for (uint32_t i = 0; i < image->old_count; i++) {
        tally.shadows += image->old_pages[(image->old_first + i) % UNDO_PAGES_MAX].owns_shadow;
    }
    CHECK(tally.shadows + image->free_count == SHADOW_PAGES_OWN + image->borrowed);
}
