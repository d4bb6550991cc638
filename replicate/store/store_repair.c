/* The damaged blocks that are known, and their repair. An entry goes when its slot is freed. */
#include <stdio.h>

#include "replicate/store/store_private.h"
#include "replicate/store/substitute.h"

/* --- The list --- */

struct damaged_block *repairs_find(struct store *store, uint32_t slot)
{
    for (uint32_t at = 0; at < store->repairs.count; at++) {
        if (store->repairs.blocks[at].reference.slot == slot) {
            return &store->repairs.blocks[at];
        }
    }
    return NULL;
}

static bool is_local(const struct damaged_block *entry)
{
    return entry->level > 0 && !map_summary_known(entry->summary);
}

void repairs_forget(struct store *store, uint32_t slot)
{
    struct repairs *repairs = &store->repairs;
    struct damaged_block *entry = repairs_find(store, slot);
    if (entry != NULL) {
        store->past.changes += entry->was_lost && is_local(entry);
        const struct damaged_block *last = &repairs->blocks[--repairs->count];
        memmove(entry, entry + 1, (size_t)(last - entry) * sizeof *entry);
    }
}

/* False: no block is lost. */
static bool forget_oldest_lost(struct store *store)
{
    for (uint32_t at = 0; at < store->repairs.count; at++) {
        if (store->repairs.blocks[at].state == DAMAGE_LOST) {
            repairs_forget(store, store->repairs.blocks[at].reference.slot);
            return true;
        }
    }
    return false;
}

void repairs_forget_lost(struct store *store)
{
    struct store_damage_facts facts;
    store_damage_facts(store, &facts);
    store->repairs.lost_before = facts.lost;
    while (forget_oldest_lost(store)) {
    }
}

void repairs_leave_checkpoint(struct store *store)
{
    for (uint32_t at = 0; at < store->repairs.count; at++) {
        store->repairs.blocks[at].in_checkpoint = false;
    }
}

/* On an old disk a lost leaf may have become pages without a tag, which nothing can repair. */
static bool is_written_off(const struct store_page_reference *reference)
{
    return (hash64_load(reference->tag) | hash64_load(reference->tag + 8)) == 0;
}

void store_damage_retry(struct store *store)
{
    for (uint32_t at = 0; at < store->repairs.count; at++) {
        struct damaged_block *entry = &store->repairs.blocks[at];
        if (entry->state == DAMAGE_LOST && !is_written_off(&entry->reference)) {
            entry->state = DAMAGE_NEW;
        }
    }
}

/* The entry of that slot, which may be an earlier one. NULL: the list is full. */
static struct damaged_block *note(struct store *store, const struct damaged_block *block)
{
    struct repairs *repairs = &store->repairs;
    struct damaged_block *entry = repairs_find(store, block->reference.slot);
    if (entry == NULL && (repairs->count < STORE_DAMAGED_MAX || forget_oldest_lost(store))) {
        entry = &repairs->blocks[repairs->count++];
        const struct disk_block_reference reference = map_block_of(&block->reference);
        *entry = *block;
        reads_forget(store, &reference); /* a hint leaves its result behind */
        reread_schedule(store, entry);
    }
    return entry;
}

void repairs_note(struct store *store, uint32_t page, const struct store_page_reference *reference)
{
    (void)note(store, &(struct damaged_block){.page = page, .reference = *reference});
    if (is_written_off(reference)) {
        (void)repairs_lose(store, reference->slot, true);
    }
}

void repairs_note_place(struct store *store, uint32_t page)
{
    struct repairs *repairs = &store->repairs;
    for (uint32_t at = 0; at < repairs->nodes_noted && at < STORE_DAMAGED_MAX; at++) {
        if (repairs->node_pages[at] == page) {
            return;
        }
    }
    repairs->node_pages[repairs->nodes_noted++ % STORE_DAMAGED_MAX] = page;
}

static struct damaged_block describe(uint32_t level, const struct disk_block_reference *reference)
{
    struct damaged_block block = {.level = level, .reference.slot = reference->slot};
    memcpy(block.reference.nonce, reference->nonce, sizeof reference->nonce);
    memcpy(block.reference.tag, reference->tag, sizeof reference->tag);
    return block;
}

void repairs_note_record(struct store *store, const struct disk_block_reference *reference)
{
    const struct damaged_block block = describe(RECORD_LEVEL, reference);
    if (store->config.awaits_repairs) {
        (void)note(store, &block);
    }
}

enum status repairs_note_node(struct store *store, const struct tree *tree, uint32_t level,
                              uint32_t index, const struct disk_block_reference *reference,
                              const uint8_t summary[STORE_SUMMARY_BYTES], enum status status)
{
    struct damaged_block block = describe(level, reference);
    const bool is_needed = holders_is_needed(store, tree);
    block.page = (uint32_t)(index * map_span(level));
    repairs_note_place(store, block.page);
    if (store->config.awaits_repairs && !store->upkeep.salvages &&
        !holders_is_dropped(store, tree)) {
        if (store->ledger.state != LEDGER_SURVEYING) { /* a rebuild needs the bitmap */
            memcpy(block.summary, summary, sizeof block.summary);
        }
        struct damaged_block *entry = note(store, &block);
        if (entry != NULL) {
            entry->in_checkpoint |= is_needed;
            store->past.changes += is_local(entry) && entry->root_slot != tree->root.slot;
            entry->root_slot = tree->root.slot;
        }
        return STATUS_CORRUPT;
    }
    if (status == STATUS_CORRUPT && is_needed) {
        (void)snprintf(store->broken, sizeof store->broken,
                       "page store: map node %u of level %u in slot %u: %s", (unsigned)index,
                       (unsigned)level, (unsigned)reference->slot, status_sentence(status));
    }
    return status;
}

bool repairs_lose(struct store *store, uint32_t slot, bool is_certain)
{
    struct damaged_block *entry = repairs_find(store, slot);
    if (entry == NULL || entry->state != DAMAGE_NEW) {
        return false;
    }
    const bool is_news = !entry->was_lost;
    entry->state = DAMAGE_LOST;
    entry->was_lost = true;
    entry->is_certain = is_certain;
    store->upkeep.commit_wanted |= is_news; /* persist it in the ledger */
    store->past.changes += is_news && is_local(entry);
    return is_news;
}

/* --- Questions --- */

static uint64_t child_above(uint32_t page, uint32_t level, uint32_t index)
{
    return map_index(page, level) == index ? 1ull << map_index(page, level - 1) % STORE_FANOUT : 0;
}

uint64_t repairs_below(const struct store *store, uint32_t level, uint32_t index)
{
    const struct repairs *repairs = &store->repairs;
    uint64_t children = 0;
    for (uint32_t at = 0; at < repairs->count; at++) {
        children |= child_above(repairs->blocks[at].page, level, index);
    }
    for (uint32_t at = 0; at < repairs->nodes_noted && at < STORE_DAMAGED_MAX; at++) {
        children |= child_above(repairs->node_pages[at], level, index);
    }
    return children;
}

bool repairs_need_image(const struct store *store, const struct table_image *image)
{
    for (uint32_t at = 0; at < store->repairs.count; at++) {
        const struct damaged_block *entry = &store->repairs.blocks[at];
        if (entry->was_lost && is_local(entry) &&
            (entry->level == RECORD_LEVEL ? entry->reference.slot == image->world_record.slot
                                          : entry->root_slot == image->map_root.slot)) {
            return true;
        }
    }
    return false;
}

bool repairs_list_nodes(const struct store *store)
{
    for (uint32_t at = 0; at < store->repairs.count; at++) {
        if (store->repairs.blocks[at].level > 0) {
            return true;
        }
    }
    return false;
}

/* `page` UINT32_MAX: no page. */
static bool is_pending(const struct store *store, uint32_t page)
{
    uint32_t pending = 0;
    for (uint32_t at = 0; at < store->repairs.count && store->config.awaits_repairs; at++) {
        const struct damaged_block *entry = &store->repairs.blocks[at];
        if (entry->state != DAMAGE_LOST && (entry->level > 0 || entry->page == page)) {
            return true;
        }
        pending += entry->state != DAMAGE_LOST;
    }
    return pending == STORE_DAMAGED_MAX; /* then it could not be noted yet */
}

bool store_repairs(const struct store *store, uint32_t page)
{
    return is_pending(store, page);
}

bool store_repairs_map(const struct store *store)
{
    return is_pending(store, UINT32_MAX);
}

void store_damage_facts(const struct store *store, struct store_damage_facts *out)
{
    const struct repairs *repairs = &store->repairs;
    *out = (struct store_damage_facts){.lost_before = repairs->lost_before > 0,
                                       .rebuilt = repairs->rebuilt,
                                       .rebuilt_slot = repairs->rebuilt_slot};
    for (uint32_t at = 0; at < repairs->count; at++) {
        const struct damaged_block *entry = &repairs->blocks[at];
        out->lost += entry->was_lost;
        if (entry->state == DAMAGE_LOST && entry->in_checkpoint) {
            out->checkpoint_lacks = true;
            out->peers_may_have |= !entry->is_certain;
            out->may_return |= entry->rereads < STORE_REREADS;
        }
    }
    out->lost = out->lost > repairs->lost_before ? out->lost : repairs->lost_before;
}

const char *store_broken(const struct store *store)
{
    return store->broken[0] != '\0' ? store->broken : NULL;
}

/* --- Writing in place --- */

/* A disk that cannot write the block has failed. The entry stays, so no reader sees a loss. */
static void rewrite_done(struct block_request *request, enum status status)
{
    struct store *store = request->context;
    struct disk_block_reference *written = &store->repairs.written;
    reads_forget(store, written);
    if (status == STATUS_OK) {
        repairs_forget(store, written->slot);
    }
    store->failed |= status != STATUS_OK;
    written->slot = 0;
    store->completions++;
}

static union store_node *take_buffer(struct repairs *repairs)
{
    repairs->rewritten[repairs->next_buffer].slot = 0;
    return &repairs->buffers[repairs->next_buffer];
}

bool repairs_seal_again(const struct store *store, const struct seal_context *context,
                        const struct disk_block_reference *reference, const void *plain,
                        union store_node *buffer)
{
    return seal_reproduce_body(store->config.keys, context, reference->nonce, plain,
                               STORE_BLOCK_BYTES, reference->tag, buffer);
}

/* Of the buffer that was taken. OK, BUSY. */
static enum status submit(struct store *store, const struct disk_block_reference *reference)
{
    struct repairs *repairs = &store->repairs;
    repairs->request = (struct block_request){
        .operation = BLOCK_WRITE,
        .offset = store_slot_offset(store, reference->slot),
        .buffer = &repairs->buffers[repairs->next_buffer],
        .bytes = STORE_BLOCK_BYTES,
        .done = rewrite_done,
        .context = store,
    };
    enum status status = store->machine->block_submit(store->machine->context, &repairs->request);
    if (status == STATUS_FULL) {
        return STATUS_BUSY;
    }
    for (uint32_t at = 0; at < STORE_REWRITTEN_MAX; at++) {
        if (repairs->rewritten[at].slot == reference->slot) {
            repairs->rewritten[at].slot = 0;
        }
    }
    struct damaged_block *entry = repairs_find(store, reference->slot);
    if (entry != NULL) {
        entry->state = DAMAGE_WRITTEN;
    }
    repairs->written = repairs->rewritten[repairs->next_buffer] = *reference;
    repairs->next_buffer = (repairs->next_buffer + 1) % STORE_REWRITTEN_MAX;
    store->written_bytes += STORE_BLOCK_BYTES;
    if (status != STATUS_OK) {
        rewrite_done(&repairs->request, status);
    }
    return STATUS_OK;
}

static enum status rewrite_page(struct store *store, const struct damaged_block *entry,
                                const uint8_t *content)
{
    const struct seal_context context = seal_context_page(WORLD_NUMBER, entry->page);
    const struct disk_block_reference reference = map_block_of(&entry->reference);
    if (store->repairs.written.slot != 0) {
        return STATUS_BUSY;
    }
    return repairs_seal_again(store, &context, &reference, content, take_buffer(&store->repairs))
               ? submit(store, &reference)
               : STATUS_CORRUPT;
}

enum status repairs_rewrite_node(struct store *store, uint32_t level, uint32_t index,
                                 const struct disk_block_reference *reference,
                                 const union store_node *node)
{
    const struct seal_context context = seal_context_map_node(WORLD_NUMBER, level, index);
    if (store->repairs.written.slot != 0) {
        return STATUS_BUSY;
    }
    union store_node *buffer = take_buffer(&store->repairs);
    if (!repairs_seal_again(store, &context, reference, node, buffer)) {
        uint8_t nonce[SEAL_NONCE_BYTES];
        store->machine->entropy(store->machine->context, nonce, sizeof nonce);
        substitute_seal(store->config.keys, level, index, reference, node, nonce, buffer);
    }
    return submit(store, reference);
}

const uint8_t *repairs_rewritten(const struct store *store,
                                 const struct disk_block_reference *reference)
{
    for (uint32_t at = 0; at < STORE_REWRITTEN_MAX; at++) {
        const struct disk_block_reference *kept = &store->repairs.rewritten[at];
        if (kept->slot == reference->slot &&
            memcmp(kept->tag, reference->tag, sizeof kept->tag) == 0) {
            return store->repairs.buffers[at].bytes;
        }
    }
    return NULL;
}

/* --- Taking --- */

bool store_damage_next(const struct store *store, struct store_damage *out)
{
    for (uint32_t at = 0; at < store->repairs.count; at++) {
        const struct damaged_block *entry = &store->repairs.blocks[at];
        if (entry->state == DAMAGE_NEW && entry->level == 0) {
            *out = (struct store_damage){
                .page = entry->page,
                .slot = entry->reference.slot,
                .sums = {.hash = entry->reference.hash, .check = entry->reference.check},
            };
            return true;
        }
    }
    return rebuild_wants(store, out);
}

bool store_damage_same(const struct store_damage *one, const struct store_damage *other)
{
    return one->slot == other->slot && one->level == other->level && one->page == other->page &&
           one->sums.hash == other->sums.hash &&
           memcmp(one->summary, other->summary, sizeof one->summary) == 0;
}

static bool is_wanted(struct store *store, const struct store_damage *damage)
{
    const struct damaged_block *entry = repairs_find(store, damage->slot);
    struct store_damage wanted;
    if (damage->of_map) {
        return rebuild_wants(store, &wanted) && store_damage_same(&wanted, damage);
    }
    return entry != NULL && entry->page == damage->page &&
           entry->reference.hash == damage->sums.hash && entry->state == DAMAGE_NEW;
}

enum status store_repair(struct store *store, const struct store_damage *damage,
                         const uint8_t *content)
{
    if (!is_wanted(store, damage)) {
        return STATUS_STALE;
    }
    return damage->of_map ? rebuild_take(store, damage, content)
                          : rewrite_page(store, repairs_find(store, damage->slot), content);
}

bool store_damage_give_up(struct store *store, const struct store_damage *damage, bool is_certain)
{
    if (!is_wanted(store, damage)) {
        return false;
    }
    rebuild_cancel(store, damage->slot);
    return repairs_lose(store, damage->slot, is_certain);
}

/* --- Giving --- */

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

bool store_offer_outline(const struct store *store, const struct store_damage *wanted,
                         const struct store_outline *outline, uint8_t *content)
{
    uint8_t summary[STORE_SUMMARY_BYTES];
    seal_summary(store->config.keys, outline, sizeof *outline, summary);
    if (memcmp(summary, wanted->summary, sizeof summary) != 0) {
        return false;
    }
    memset(content, 0, STORE_BLOCK_BYTES);
    memcpy(content, outline, sizeof *outline);
    return true;
}

enum status store_find_outline(struct store *store, const struct store_damage *wanted,
                               uint32_t *cursor, uint8_t *content)
{
    const struct tree *holders[HOLDERS_MAX];
    const uint32_t count = holders_list(store, NULL, holders);
    struct store_outline outline;
    if (wanted->level < 1 || wanted->level > store->levels || wanted->page >= store->pages_max ||
        store->upkeep.salvages) {
        return STATUS_NOT_FOUND;
    }
    const uint32_t index = map_index(wanted->page, wanted->level);
    for (; *cursor < count; (*cursor)++) {
        const enum status status =
            holders_is_dropped(store, holders[*cursor])
                ? STATUS_NOT_FOUND
                : map_outline(store, holders[*cursor], wanted->level, index, &outline);
        if (status == STATUS_BUSY) {
            return status;
        }
        if (status == STATUS_OK && store_offer_outline(store, wanted, &outline, content)) {
            return STATUS_OK;
        }
    }
    const enum status status =
        map_outline(store, &store->current.tree, wanted->level, index, &outline);
    return status == STATUS_BUSY || status == STATUS_CORRUPT ? status : STATUS_NOT_FOUND;
}

bool store_pinned_lost_node(struct store *store, uint32_t level, uint32_t index,
                            bool needs_certainty)
{
    const union store_node *parent;
    if (map_node(store, &store->pin.tree, level + 1, index / STORE_FANOUT, READ_NOW, &parent) !=
        STATUS_OK) {
        return false;
    }
    const struct damaged_block *entry =
        repairs_find(store, parent->nodes[index % STORE_FANOUT].slot);
    return entry != NULL && entry->state == DAMAGE_LOST && !is_local(entry) &&
           (entry->is_certain || !needs_certainty);
}

bool store_pinned_lost_page(struct store *store, uint32_t page, struct sealed_page *out)
{
    struct store_page_reference reference;
    if (map_page(store, &store->pin.tree, page, &reference) != STATUS_OK) {
        return false;
    }
    const struct damaged_block *entry = repairs_find(store, reference.slot);
    if (entry == NULL || entry->state != DAMAGE_LOST || !entry->is_certain) {
        return false;
    }
    *out = (struct sealed_page){.page = page, .is_lost = 1, .hash = reference.hash};
    memcpy(out->nonce, reference.nonce, sizeof out->nonce);
    memcpy(out->tag, reference.tag, sizeof out->tag);
    return true;
}
