/* The damaged pages that are known, and their repair. An entry goes when its slot is freed. */
#include "replicate/store/store_private.h"

struct damaged_page *repairs_find(struct store *store, uint32_t slot)
{
    for (uint32_t at = 0; at < store->repairs.count; at++) {
        if (store->repairs.pages[at].reference.slot == slot) {
            return &store->repairs.pages[at];
        }
    }
    return NULL;
}

void repairs_forget(struct store *store, uint32_t slot)
{
    struct repairs *repairs = &store->repairs;
    struct damaged_page *entry = repairs_find(store, slot);
    if (entry != NULL) {
        const struct damaged_page *last = &repairs->pages[--repairs->count];
        memmove(entry, entry + 1, (size_t)(last - entry) * sizeof *entry);
    }
}

/* False: no page is lost. */
static bool forget_oldest_lost(struct store *store)
{
    for (uint32_t at = 0; at < store->repairs.count; at++) {
        if (store->repairs.pages[at].state == DAMAGE_LOST) {
            repairs_forget(store, store->repairs.pages[at].reference.slot);
            return true;
        }
    }
    return false;
}

void store_damage_retry(struct store *store)
{
    while (forget_oldest_lost(store)) {
    }
}

void repairs_note(struct store *store, uint32_t page, const struct store_page_reference *reference)
{
    struct repairs *repairs = &store->repairs;
    if (repairs_find(store, reference->slot) == NULL &&
        (repairs->count < STORE_DAMAGED_MAX || forget_oldest_lost(store))) {
        repairs->pages[repairs->count++] = (struct damaged_page){page, DAMAGE_NEW, *reference};
    }
}

void repairs_note_node(struct store *store, uint32_t level, uint32_t index)
{
    struct repairs *repairs = &store->repairs;
    const uint32_t page = (uint32_t)(index * map_span(level));
    for (uint32_t at = 0; at < repairs->nodes_noted && at < STORE_DAMAGED_MAX; at++) {
        if (repairs->node_pages[at] == page) {
            return;
        }
    }
    repairs->node_pages[repairs->nodes_noted++ % STORE_DAMAGED_MAX] = page;
}

static uint64_t child_above(uint32_t page, uint32_t level, uint32_t index)
{
    return map_index(page, level) == index ? 1ull << map_index(page, level - 1) % STORE_FANOUT : 0;
}

uint64_t repairs_below(const struct store *store, uint32_t level, uint32_t index)
{
    const struct repairs *repairs = &store->repairs;
    uint64_t children = 0;
    for (uint32_t at = 0; at < repairs->count; at++) {
        children |= child_above(repairs->pages[at].page, level, index);
    }
    for (uint32_t at = 0; at < repairs->nodes_noted && at < STORE_DAMAGED_MAX; at++) {
        children |= child_above(repairs->node_pages[at], level, index);
    }
    return children;
}

bool store_damage_next(const struct store *store, struct store_damage *out)
{
    for (uint32_t at = 0; at < store->repairs.count; at++) {
        const struct damaged_page *entry = &store->repairs.pages[at];
        if (entry->state == DAMAGE_NEW) {
            *out = (struct store_damage){
                .page = entry->page,
                .slot = entry->reference.slot,
                .sums = {.hash = entry->reference.hash, .check = entry->reference.check},
            };
            return true;
        }
    }
    return false;
}

bool store_repairs(const struct store *store, uint32_t page)
{
    uint32_t pending = 0;
    for (uint32_t at = 0; at < store->repairs.count && store->config.awaits_repairs; at++) {
        const struct damaged_page *entry = &store->repairs.pages[at];
        if (entry->state != DAMAGE_LOST && entry->page == page) {
            return true;
        }
        pending += entry->state != DAMAGE_LOST;
    }
    return pending == STORE_DAMAGED_MAX; /* then it could not be noted yet */
}

static void rewrite_done(struct block_request *request, enum status status)
{
    struct store *store = request->context;
    struct disk_block_reference *written = &store->repairs.written;
    struct damaged_page *entry = repairs_find(store, written->slot);
    reads_forget(store, written);
    if (status == STATUS_OK) {
        repairs_forget(store, written->slot);
    } else if (entry != NULL) {
        entry->state = DAMAGE_LOST;
    }
    written->slot = 0;
    store->completions++;
}

enum status repairs_rewrite(struct store *store, const struct seal_context *context,
                            const struct disk_block_reference *reference, const void *plain)
{
    struct repairs *repairs = &store->repairs;
    uint8_t tag[SEAL_TAG_BYTES];
    if (repairs->written.slot != 0) {
        return STATUS_BUSY;
    }
    /* With another content the nonce would be used twice, so that result never leaves memory. */
    seal_body(store->config.keys, context, reference->nonce, plain, STORE_BLOCK_BYTES,
              repairs->buffer, tag);
    if (memcmp(tag, reference->tag, sizeof tag) != 0) {
        return STATUS_CORRUPT;
    }
    repairs->request = (struct block_request){
        .operation = BLOCK_WRITE,
        .offset = store_slot_offset(store, reference->slot),
        .buffer = repairs->buffer,
        .bytes = STORE_BLOCK_BYTES,
        .done = rewrite_done,
        .context = store,
    };
    enum status status = store->machine->block_submit(store->machine->context, &repairs->request);
    if (status == STATUS_FULL) {
        return STATUS_BUSY;
    }
    repairs->written = *reference;
    store->written_bytes += STORE_BLOCK_BYTES;
    if (status != STATUS_OK) {
        rewrite_done(&repairs->request, status);
    }
    return STATUS_OK;
}

static struct damaged_page *find_new(struct store *store, const struct store_damage *damage)
{
    struct damaged_page *entry = repairs_find(store, damage->slot);
    const bool is_it = entry != NULL && entry->page == damage->page &&
                       entry->reference.hash == damage->sums.hash && entry->state == DAMAGE_NEW;
    return is_it ? entry : NULL;
}

enum status store_repair(struct store *store, const struct store_damage *damage,
                         const uint8_t *content)
{
    const struct seal_context context = seal_context_page(WORLD_NUMBER, damage->page);
    struct damaged_page *entry = find_new(store, damage);
    if (entry == NULL) {
        return STATUS_STALE;
    }
    const struct disk_block_reference reference = map_block_of(&entry->reference);
    const enum status status = repairs_rewrite(store, &context, &reference, content);
    if (status == STATUS_OK && entry->state == DAMAGE_NEW) {
        entry->state = DAMAGE_WRITTEN;
    }
    return status;
}

void store_damage_give_up(struct store *store, const struct store_damage *damage)
{
    struct damaged_page *entry = find_new(store, damage);
    if (entry != NULL) {
        entry->state = DAMAGE_LOST;
    }
}

enum status store_find_content(struct store *store, uint32_t page, const struct page_sums *sums,
                               uint32_t *cursor, uint8_t *content)
{
    const struct tree *holders[HOLDERS_MAX];
    const uint32_t count = holders_list(store, NULL, holders);
    for (; *cursor < count && !store->upkeep.salvages; (*cursor)++) {
        const struct tree *tree = holders[*cursor];
        struct store_page_reference reference;
        struct page_sums found;
        if (holders_is_dropped(store, tree)) { /* its pages may have been overwritten */
            continue;
        }
        enum status status = map_page(store, tree, page, &reference);
        if (status == STATUS_OK) {
            status = map_page_is(&reference, *sums)
                         ? pages_read(store, tree, page, 0, content, &found)
                         : STATUS_NOT_FOUND;
        }
        if (status == STATUS_OK || status == STATUS_BUSY) {
            return status;
        }
    }
    return STATUS_NOT_FOUND;
}

const char *store_broken(const struct store *store)
{
    return store->broken[0] != '\0' ? store->broken : NULL;
}
