/* Reading damaged blocks again. A network, a bus or a cable may fail a read of an intact one. */
#include "replicate/store/store_private.h"
#include "replicate/store/substitute.h"
#include "replicate/world/image/page_check.h"

/* The first pauses grow fourfold, as each read of a bad sector may take the disk seconds. */
void reread_schedule(const struct store *store, struct damaged_block *entry)
{
    const uint32_t count = entry->rereads, fourfold = STORE_REREADS - 1;
    uint32_t doublings = count + (count < fourfold ? count : fourfold);
    doublings = doublings < STORE_REREAD_DOUBLINGS_MAX ? doublings : STORE_REREAD_DOUBLINGS_MAX;
    entry->reread_ns = store_now_ns(store) + (STORE_REREAD_MS * 1000000ull << doublings);
}

/* Errors come in bursts, as when a cable is loose. Wrong bytes rarely come twice. */
bool reread_confirms_damage(const struct damaged_block *entry)
{
    return entry->rereads >= (entry->is_unreadable ? STORE_REREADS : 1);
}

static enum status reread_node(struct store *store, const struct damaged_block *entry,
                               const struct disk_block_reference *reference)
{
    const uint32_t index = map_index(entry->page, entry->level);
    union store_node *node = (union store_node *)store->scratch;
    const uint8_t *sealed;
    enum status status = reads_get(store, reference, 1, READ_NOW, &sealed);
    if (status == STATUS_OK) {
        status =
            substitute_open_node(store->config.keys, entry->level, index, reference, sealed, node);
    }
    return status == STATUS_OK ? map_cache_put(store, entry->level, index, reference, node)
                               : status;
}

static enum status reread(struct store *store, const struct damaged_block *entry)
{
    const struct disk_block_reference reference = map_block_of(&entry->reference);
    if (entry->level == RECORD_LEVEL) {
        const struct seal_context context = seal_context_world_record(WORLD_NUMBER);
        return reads_open(store, &context, &reference, store->scratch);
    }
    if (entry->level > 0) {
        return reread_node(store, entry, &reference);
    }
    const struct seal_context context = seal_context_page(WORLD_NUMBER, entry->page);
    const enum status status = reads_open(store, &context, &reference, store->scratch);
    if (status != STATUS_OK) {
        return status;
    }
    return map_page_is(&entry->reference, page_sums_of(entry->page, store->scratch))
               ? STATUS_OK
               : STATUS_CORRUPT;
}

/* A rebuild can be cancelled only while it waits for content. */
static bool is_being_replaced(const struct store *store, const struct damaged_block *entry)
{
    struct store_damage wanted;
    return entry->state == DAMAGE_WRITTEN ||
           (rebuild_is_of(store, entry->reference.slot) && !rebuild_wants(store, &wanted));
}

/* NULL: none is due. */
static struct damaged_block *next_due(struct store *store)
{
    struct damaged_block *next = NULL;
    for (uint32_t at = 0; at < store->repairs.count; at++) {
        struct damaged_block *entry = &store->repairs.blocks[at];
        if (!is_being_replaced(store, entry) &&
            (next == NULL || entry->reread_ns < next->reread_ns)) {
            next = entry;
        }
    }
    return next != NULL && next->reread_ns <= store_now_ns(store) ? next : NULL;
}

uint32_t store_reread_step(struct store *store)
{
    struct damaged_block *entry = next_due(store);
    const enum status status = entry != NULL ? reread(store, entry) : STATUS_BUSY;
    if (status == STATUS_BUSY) {
        return 0;
    }
    if (status != STATUS_OK) {
        entry->rereads++;
        entry->is_unreadable = status == STATUS_IO_ERROR;
        reread_schedule(store, entry);
        return 0;
    }
    const uint32_t slot = entry->reference.slot;
    store->upkeep.commit_wanted |= entry->was_lost; /* the ledger counts those */
    rebuild_cancel(store, slot);
    repairs_forget(store, slot);
    return slot;
}

/* A scrub finds the blocks of a bad area one by one, and does not wait the full time for each. */
bool store_damage_lasts(struct store *store, const struct store_damage *damage)
{
    const struct damaged_block *entry = repairs_find(store, damage->slot);
    uint32_t needed = STORE_REREADS;
    for (uint32_t at = 0; at < store->repairs.count; at++) {
        const struct damaged_block *other = &store->repairs.blocks[at];
        needed = other->was_lost && other->rereads <= STORE_REREADS ? 1 : needed;
    }
    return entry == NULL || entry->rereads >= needed;
}
