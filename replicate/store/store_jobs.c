/* Jobs that check and encrypt a checkpoint's pages ahead of the loop. They work on copies: a
 * program could change a frame under a job, and change it back before the next capture. */
#include "replicate/store/store_private.h"
#include "replicate/world/image/page_check.h"

struct job_page {
    bool is_valid; /* otherwise it is left to the loop, which also reports damage */
    uint32_t number, check;
    uint8_t nonce[SEAL_NONCE_BYTES], tag[SEAL_TAG_BYTES];
};

struct checkpoint_job {
    struct machine_job job;
    const struct seal_keys *keys;
    unsigned method; /* seal_keys_method */
    struct job_page pages[LOOKAHEAD_PAGES];
    _Alignas(64) uint8_t blocks[LOOKAHEAD_PAGES][STORE_BLOCK_BYTES];
};

static bool prepare(void *owner, struct machine_job *base, uint32_t batch)
{
    const struct store *store = owner;
    struct checkpoint_job *job = (struct checkpoint_job *)base;
    bool has_work = false;
    job->keys = store->config.keys;
    job->method = seal_keys_method(job->keys);
    for (uint32_t i = 0; i < LOOKAHEAD_PAGES; i++) {
        const uint32_t at = batch * LOOKAHEAD_PAGES + i;
        struct job_page *page = &job->pages[i];
        page->number = store->changes.pages[at];
        page->check = store->changes.references[at].check;
        const uint8_t *content = image_captured(store->saving.image, page->number);
        page->is_valid = content != NULL && checkpoint_is_in_image(store, at);
        if (page->is_valid) {
            memcpy(job->blocks[i], content, STORE_BLOCK_BYTES);
            writes_draw_nonce(store, page->nonce);
            has_work = true;
        }
    }
    return has_work;
}

static void run(struct machine_job *base)
{
    struct checkpoint_job *job = (struct checkpoint_job *)base;
    for (uint32_t i = 0; i < LOOKAHEAD_PAGES; i++) {
        struct job_page *page = &job->pages[i];
        uint8_t *block = job->blocks[i];
        page->is_valid = page->is_valid && page_check(page->number, block) == page->check;
        if (page->is_valid) {
            const struct seal_context context = seal_context_page(WORLD_NUMBER, page->number);
            seal_body(job->keys, &context, page->nonce, block, STORE_BLOCK_BYTES, block, page->tag);
        }
    }
}

bool store_jobs_create(struct store *store)
{
    static const struct lookahead_kind kind = {sizeof(struct checkpoint_job),
                                               LOOKAHEAD_PAGES_MIN / LOOKAHEAD_PAGES, prepare, run};
    return lookahead_create(store->machine, &kind, store, &store->saving.ahead) == STATUS_OK;
}

bool store_jobs_write(struct store *store, uint32_t at)
{
    const struct checkpoint_job *job = lookahead_get(store->saving.ahead, at / LOOKAHEAD_PAGES);
    const uint32_t i = at % LOOKAHEAD_PAGES;
    if (job == NULL || !job->pages[i].is_valid || job->method != seal_keys_method(job->keys)) {
        return false;
    }
    struct store_page_reference *reference = &store->changes.references[at];
    memcpy(writes_take(store, SEAL_PAGE, &reference->slot), job->blocks[i], STORE_BLOCK_BYTES);
    memcpy(reference->nonce, job->pages[i].nonce, sizeof reference->nonce);
    memcpy(reference->tag, job->pages[i].tag, sizeof reference->tag);
    store->changes.missing--;
    return true;
}

uint64_t store_jobs_count(const struct store *store)
{
    return lookahead_count(store->saving.ahead);
}
