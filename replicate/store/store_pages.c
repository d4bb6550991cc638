/* Reading the pages of the base and of the pin. */
#include "replicate/store/store_private.h"
#include "replicate/world/image/page_check.h"

/* The sealed block of `page`. Those of `wanted` that follow it in the leaf and on the disk come too. */
static enum status fetch(struct store *store, const union store_node *leaf, uint32_t page,
                         uint64_t wanted, enum read_need need, const uint8_t **sealed)
{
    const uint32_t at = page % STORE_FANOUT;
    const struct store_page_reference *pages = &leaf->pages[at];
    struct disk_block_reference run[STORE_READ_BLOCKS];
    uint32_t count = 1;
    if (pages->slot == 0) {
        return STATUS_NOT_FOUND;
    }
    if (store->config.awaits_repairs && repairs_find(store, pages->slot) != NULL) {
        return STATUS_CORRUPT;
    }
    run[0] = map_block_of(pages);
    wanted = wanted >> at > 1 && !reads_have(store, run) ? wanted >> at : 1;
    for (; count < STORE_READ_BLOCKS && (wanted >> count & 1) != 0; count++) {
        run[count] = map_block_of(&pages[count]);
        if (run[count].slot != pages->slot + count || reads_have(store, &run[count])) {
            break;
        }
    }
    const enum status status = reads_get(store, run, count, need, sealed);
    if (status != STATUS_IO_ERROR) {
        return status;
    }
    repairs_note(store, page, pages); /* a write usually cures an unreadable sector */
    return store->config.awaits_repairs ? STATUS_CORRUPT : status;
}

static uint64_t pages_ahead(uint32_t page, uint32_t ahead)
{
    ahead = ahead < STORE_READ_BLOCKS ? ahead : STORE_READ_BLOCKS;
    return ((2ull << ahead) - 1) << page % STORE_FANOUT;
}

static enum status verify(struct store *store, uint32_t page,
                          const struct store_page_reference *reference, const uint8_t *sealed)
{
    const struct seal_context context = seal_context_page(WORLD_NUMBER, page);
    const enum status status = seal_verify_body(store->config.keys, &context, reference->nonce,
                                                sealed, STORE_BLOCK_BYTES, reference->tag);
    if (status != STATUS_OK) {
        repairs_note(store, page, reference);
    }
    return status;
}

enum status pages_read(struct store *store, const struct tree *tree, uint32_t page, uint32_t ahead,
                       uint8_t *content, struct page_sums *out)
{
    const enum read_need need = content != NULL ? READ_NOW : READ_HINT;
    const union store_node *leaf;
    const uint8_t *sealed;
    enum status status = map_node(store, tree, 1, page / STORE_FANOUT, need, &leaf);
    if (status == STATUS_OK) {
        status = fetch(store, leaf, page, pages_ahead(page, ahead), need, &sealed);
    }
    if (status != STATUS_OK || content == NULL) {
        return status;
    }
    const struct store_page_reference *reference = &leaf->pages[page % STORE_FANOUT];
    const struct seal_context context = seal_context_page(WORLD_NUMBER, page);
    status = seal_open_body(store->config.keys, &context, reference->nonce, sealed,
                            STORE_BLOCK_BYTES, reference->tag, content);
    if (status == STATUS_OK) {
        const struct page_sums sums = page_sums_of(page, content);
        if (map_page_is(reference, sums)) {
            *out = sums;
            return STATUS_OK;
        }
    }
    repairs_note(store, page, reference);
    return STATUS_CORRUPT;
}

enum status pages_verify(struct store *store, const struct visit *visit, uint32_t *cursor,
                         uint32_t *count)
{
    uint32_t verified = 0;
    for (uint64_t left = visit->pages; left != 0; left &= left - 1) {
        const uint32_t at = map_first_child(left);
        const uint8_t *sealed;
        *cursor = visit->first_page + at;
        if (verified++ == STORE_READ_BLOCKS) {
            return STATUS_OK;
        }
        enum status status = fetch(store, visit->leaf, *cursor, left, READ_NOW, &sealed);
        if (status == STATUS_OK) {
            status = verify(store, *cursor, &visit->leaf->pages[at], sealed);
        }
        if (status != STATUS_OK) {
            return status;
        }
        (*count)++;
    }
    return STATUS_EMPTY;
}

static enum status find(struct store *store, const struct tree *tree, uint32_t page,
                        struct page_sums *out)
{
    struct store_page_reference reference;
    const enum status status = map_page(store, tree, page, &reference);
    if (status == STATUS_OK) {
        *out = (struct page_sums){.hash = reference.hash, .check = reference.check};
    }
    return status;
}

/* --- The base --- */

static enum status base_find(void *context, uint32_t page, struct page_sums *out)
{
    struct store *store = context;
    return find(store, &store->base.tree, page, out);
}

static enum status base_read(void *context, uint32_t page, uint32_t ahead, uint8_t *content,
                             struct page_sums *out)
{
    struct store *store = context;
    return pages_read(store, &store->base.tree, page, ahead, content, out);
}

static enum status base_next(void *context, uint32_t from, uint32_t *page)
{
    struct store *store = context;
    return map_next_page(store, &store->base.tree, from, page);
}

static void base_clear(void *context)
{
    struct store *store = context;
    store->saving.base_replaced = true;
    holders_set(store, &store->base, NULL);
}

struct page_source store_source(struct store *store)
{
    return (struct page_source){store, base_find, base_read, base_next, base_clear};
}

/* The sum of the checkpoint's checks, into the tally's `hashes`. */
static enum status add_checks(struct store *store)
{
    const struct tree *tree = &store->current.tree;
    struct tally *tally = &store->checks;
    for (uint32_t work = 0; work < 4096 || store->config.synchronous; work++) {
        struct page_sums sums;
        enum status status = map_next_page(store, tree, tally->cursor, &tally->cursor);
        status = status == STATUS_OK ? find(store, tree, tally->cursor, &sums) : status;
        if (status == STATUS_OK && sums.check == 0) {
            status =
                pages_read(store, tree, tally->cursor, STORE_READ_BLOCKS, store->scratch, &sums);
            work += 64;
        }
        if (status == STATUS_CORRUPT && store_repairs(store, tally->cursor)) {
            break;
        }
        if (status != STATUS_OK) {
            return status == STATUS_EMPTY ? STATUS_OK : status;
        }
        tally->totals.hashes += sums.check;
        tally->cursor++;
    }
    return STATUS_BUSY;
}

enum status store_rebase(struct store *store, struct image_sums *out)
{
    const struct world_record *record = &store->checkpoint.record;
    const bool tells_checks = record->epoch != 0 && record->checks_epoch == record->epoch;
    const enum status status = tells_checks ? STATUS_OK : add_checks(store);
    if (status == STATUS_OK) {
        store->saving.base_replaced = true;
        store->stale.was_overtaken = false;
        repairs_leave_checkpoint(store);
        holders_set(store, &store->base, &store->current);
        *out = (struct image_sums){
            .digest = store->base.totals.hashes,
            .checks = tells_checks ? record->checks : store->checks.totals.hashes,
            .pages = store->base.totals.pages,
        };
    }
    return status;
}

void store_base_overtaken(struct store *store)
{
    if (store->base.tree.levels != 0) { /* else a reset may have followed that checkpoint */
        store->stale.was_overtaken = true;
        holders_set(store, &store->base, &store->current);
    }
}

/* --- The pin --- */

void store_pin(struct store *store)
{
    holders_set(store, &store->pin, &store->current);
    store->pinned_checkpoint = store->checkpoint;
    store->past.pinned = *store_moments(store);
    store->has_pin = true;
    store->pin_lost = false;
}

void store_unpin(struct store *store)
{
    holders_set(store, &store->pin, NULL);
    store->has_pin = store->pin_lost = false;
}

const struct checkpoint *store_pinned(const struct store *store)
{
    return store->has_pin ? &store->pinned_checkpoint : NULL;
}

bool store_pin_takes_room(const struct store *store)
{
    return store->has_pin && store->pin.tree.root.slot != store->current.tree.root.slot;
}

uint32_t store_pinned_pages(const struct store *store)
{
    return store->pin.totals.pages;
}

static enum status pin_find(void *context, uint32_t page, struct page_sums *out)
{
    struct store *store = context;
    return store->pin_lost ? STATUS_CORRUPT : find(store, &store->pin.tree, page, out);
}

static enum status pin_read(void *context, uint32_t page, uint32_t ahead, uint8_t *content,
                            struct page_sums *out)
{
    struct store *store = context;
    return store->pin_lost ? STATUS_CORRUPT
                           : pages_read(store, &store->pin.tree, page, ahead, content, out);
}

static enum status pin_next(void *context, uint32_t from, uint32_t *page)
{
    struct store *store = context;
    return store->pin_lost ? STATUS_CORRUPT : map_next_page(store, &store->pin.tree, from, page);
}

struct page_source store_pinned_source(struct store *store)
{
    return (struct page_source){store, pin_find, pin_read, pin_next, NULL};
}

enum status store_pinned_outline(struct store *store, uint32_t level, uint32_t index,
                                 struct store_outline *out)
{
    if (level < 1 || level > STORE_LEVELS_MAX || index >= map_span(STORE_LEVELS_MAX - level)) {
        return STATUS_INVALID;
    }
    return store->pin_lost ? STATUS_CORRUPT
                           : map_outline(store, &store->pin.tree, level, index, out);
}

enum status store_pinned_page(struct store *store, uint32_t page, uint32_t ahead,
                              struct sealed_page *out)
{
    const union store_node *leaf;
    const uint8_t *sealed;
    if (store->pin_lost) {
        return STATUS_CORRUPT;
    }
    enum status status = map_node(store, &store->pin.tree, 1, page / STORE_FANOUT, READ_NOW, &leaf);
    if (status == STATUS_OK) {
        status = fetch(store, leaf, page, pages_ahead(page, ahead), READ_NOW, &sealed);
    }
    if (status != STATUS_OK) {
        return status;
    }
    const struct store_page_reference *reference = &leaf->pages[page % STORE_FANOUT];
    status = verify(store, page, reference, sealed);
    if (status == STATUS_OK) {
        out->page = page;
        out->is_lost = 0;
        out->hash = reference->hash;
        memcpy(out->nonce, reference->nonce, sizeof out->nonce);
        memcpy(out->tag, reference->tag, sizeof out->tag);
        memcpy(out->cipher, sealed, STORE_BLOCK_BYTES);
    }
    return status;
}
