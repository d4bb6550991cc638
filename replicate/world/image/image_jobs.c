/* Jobs that compare and hash frozen pages ahead of the capture. A result counts only while its page
 * is still FROZEN, as until then neither its frame nor its shadow has changed. */
#include "replicate/world/image/image_private.h"

struct capture_job {
    struct machine_job job;
    struct {
        const uint8_t *frame, *shadow; /* no frame: the page is left to the loop */
        uint32_t number;
        bool verifies;
        struct comparison result;
    } pages[LOOKAHEAD_PAGES];
    uint8_t buffer[DELTA_BYTES_FOR(LOOKAHEAD_PAGES)];
};

static bool prepare(void *owner, struct machine_job *base, uint32_t batch)
{
    const struct image *image = owner;
    struct capture_job *job = (struct capture_job *)base;
    for (uint32_t i = 0; i < LOOKAHEAD_PAGES; i++) {
        const struct page *entry = image->frozen[batch * LOOKAHEAD_PAGES + i];
        const bool is_wanted = entry->state == PAGE_FROZEN && !image_entry_is_unread(entry);
        job->pages[i].frame = is_wanted ? entry->frame : NULL;
        job->pages[i].shadow = entry->shadow;
        job->pages[i].number = entry->number;
        job->pages[i].verifies = image_shadow_is_in_doubt(entry);
    }
    return true;
}

static void run(struct machine_job *base)
{
    struct capture_job *job = (struct capture_job *)base;
    size_t used = 0;
    for (uint32_t i = 0; i < LOOKAHEAD_PAGES; i++) {
        struct comparison *result = &job->pages[i].result;
        const uint8_t *frame = job->pages[i].frame;
        result->item = (struct page_items){.buffer = job->buffer + used,
                                           .capacity = sizeof job->buffer - used};
        if (frame != NULL && job->pages[i].verifies) {
            result->shadow_check = page_check(job->pages[i].number, job->pages[i].shadow);
        }
        if (frame != NULL &&
            delta_append_page(&result->item, job->pages[i].number, job->pages[i].shadow, frame)) {
            result->sums = image_sums_of(job->pages[i].number, frame);
            used += result->item.bytes;
        }
    }
}

enum status image_jobs_create(struct image *image)
{
    static const struct lookahead_kind kind = {sizeof(struct capture_job),
                                               LOOKAHEAD_PAGES_MIN / LOOKAHEAD_PAGES, prepare, run};
    return lookahead_create(image->machine, &kind, image, &image->ahead);
}

const struct comparison *image_jobs_result(struct image *image, uint32_t index)
{
    const struct capture_job *job = lookahead_get(image->ahead, index / LOOKAHEAD_PAGES);
    const uint32_t i = index % LOOKAHEAD_PAGES;
    return job != NULL && job->pages[i].frame != NULL ? &job->pages[i].result : NULL;
}

uint64_t image_jobs_count(const struct image *image)
{
    return lookahead_count(image->ahead);
}
