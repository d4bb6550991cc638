/* An install whose pages are plain, and come in the caller's order. */
#include "include/check.h"
#include "replicate/store/store_private.h"
#include "replicate/world/image/delta.h"
#include "replicate/world/image/page_check.h"

/* Continue the commit of a round. OK: pages can be added. EMPTY: the last round is durable. */
static enum status advance(struct store *store)
{
    enum status status = store->failed || store->writes.failed ? STATUS_IO_ERROR : STATUS_OK;
    while (status == STATUS_OK && store->phase != PHASE_PULL) {
        status = commit_step(store);
    }
    if (status == STATUS_EMPTY && store->commit.is_part) {
        commit_open(store, JOB_INSTALL, PHASE_PULL);
        status = STATUS_OK;
    }
    while (status == STATUS_OK && store->dropped_count > 0) {
        store_upkeep_step(store);
        status = store_broken(store) != NULL ? STATUS_CORRUPT : STATUS_OK;
    }
    return status;
}

static enum status prepare(struct store *store)
{
    if (store->job != JOB_INSTALL) {
        if (!store_idle(store)) {
            store_upkeep_step(store);
            return store_broken(store) != NULL ? STATUS_CORRUPT
                   : store->failed             ? STATUS_IO_ERROR
                                               : STATUS_BUSY;
        }
        commit_open(store, JOB_INSTALL, PHASE_PULL);
        store->next_checkpoint = store->checkpoint;
        store->past.next_list = store->past.told;
        holders_set(store, &store->work, &store->current);
    }
    enum status status = advance(store);
    if (status == STATUS_OK && !commit_fits(store, 1 + store->levels)) {
        status = STATUS_NO_SPACE;
    }
    if (status != STATUS_OK && status != STATUS_BUSY) {
        commit_close(store);
    }
    return status;
}

enum status store_import_page(struct store *store, uint32_t page, const uint8_t *content)
{
    const struct changes *changes = &store->changes;
    const enum status status = page < store->pages_max ? prepare(store) : STATUS_INVALID;
    if (status != STATUS_OK) {
        return status;
    }
    if (changes->count == store->round_pages ||
        (changes->count > 0 && changes->pages[changes->count - 1] >= page)) {
        commit_begin(store, true);
        return STATUS_BUSY;
    }
    writes_submit(store);
    if (!writes_have_room(store)) {
        return STATUS_BUSY;
    }
    struct store_page_reference reference = {0};
    if (content != NULL && !delta_page_is_zero(content)) {
        reference.hash = image_hash_content(page, content);
        reference.check = page_check(page, content);
    }
    changes_add(store, page, &reference);
    const bool sealed = reference.hash == 0 || changes_seal(store, changes->count - 1, content);
    CHECK(sealed);
    return STATUS_OK;
}

enum status store_import_end(struct store *store, const struct checkpoint *checkpoint)
{
    const enum status status = prepare(store);
    if (status != STATUS_OK) {
        return status == STATUS_EMPTY ? STATUS_OK : status;
    }
    const enum status valid = install_check(store, checkpoint);
    if (valid != STATUS_OK) {
        commit_close(store);
        return valid;
    }
    store->next_checkpoint = *checkpoint;
    commit_begin(store, false);
    return STATUS_BUSY;
}
