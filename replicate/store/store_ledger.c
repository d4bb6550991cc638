/* Reading and writing the ledger (ledger_format.h). An index block has a lower number than the blocks
 * that it names, so blocks are read in ascending order and sealed in descending order. */
#include "include/check.h"
#include "replicate/store/store_private.h"
#include "replicate/world/image/delta.h"

bool ledger_create(struct store *store)
{
    struct ledger *ledger = &store->ledger;
    const size_t each = sizeof *ledger->references;
    ledger->block_count = LEDGER_BITMAP + store->slots.chunks_max;
    return store_reserve(store, &ledger->references, ledger->block_count, each) &&
           store_reserve(store, &ledger->next_references, ledger->block_count, each);
}

void ledger_clear(struct store *store)
{
    struct ledger *ledger = &store->ledger;
    slots_clear(&store->slots, (uint32_t)disk_store_slots(store->superblock.disk_bytes));
    memset(ledger->references, 0, ledger->block_count * sizeof *ledger->references);
    ledger->state = LEDGER_READY;
    ledger->leaks = false;
    ledger->warm_changed = ledger->warm_count != 0;
    ledger->warm_stored = 0;
    store->dropped_count = store->repairs.count = 0;
    store->holders_version++;
}

uint32_t ledger_slots_max(const struct store *store)
{
    const uint32_t count = store->ledger.block_count;
    return count - LEDGER_DROPPED + count / LEDGER_INDEX_REFERENCES + 1;
}

/* The part of an array that a block holds. */
struct piece {
    void *data;
    size_t bytes;
};

static struct piece piece_at(void *array, size_t each, uint32_t count, uint32_t first)
{
    const size_t left = count > first ? count - first : 0, most = STORE_BLOCK_BYTES / each;
    return (struct piece){(uint8_t *)array + (left > 0 ? first * each : 0),
                          (left < most ? left : most) * each};
}

/* Of a block before the bitmap. */
static struct piece piece_of(struct ledger *ledger, struct disk_block_reference *references,
                             uint32_t block)
{
    if (block < LEDGER_DROPPED) {
        return piece_at(references, sizeof *references, ledger->block_count,
                        LEDGER_HEADER_REFERENCES + block * LEDGER_INDEX_REFERENCES);
    }
    if (block < LEDGER_WARM) {
        return piece_at(ledger->listed, sizeof *ledger->listed, ledger->listed_count,
                        (block - LEDGER_DROPPED) * LEDGER_BLOCK_TREES);
    }
    return piece_at(ledger->warm, sizeof *ledger->warm, ledger->warm_stored,
                    (block - LEDGER_WARM) * LEDGER_BLOCK_WARM);
}

/* --- Reading --- */

bool ledger_open(struct store *store, const struct ledger_header *header)
{
    struct ledger *ledger = &store->ledger;
    uint64_t holders = (uint64_t)header->dropped_count + HOLDERS_NAMED;
    for (uint32_t row = 0; (row = table_next_row(store, row)) < MOMENTS_MAX; row++) {
        holders++;
    }
    if (header->magic != LEDGER_MAGIC || holders > DROPPED_MAX ||
        header->warm_count > WARM_PAGES_MAX || !map_tree_valid(store, &header->part.tree) ||
        header->part.tree.cursor != 0) {
        return false;
    }
    store->current.totals.nodes = header->nodes;
    store->part = header->part;
    store->part_index = header->part_index;
    store->scrub = header->scrub;
    store->repairs.lost_before = header->scrub.lost;
    memcpy(store->past.rows.measures, header->measures, sizeof header->measures);
    memcpy(ledger->references, header->references, sizeof header->references);
    memset(ledger->listed, 0, sizeof ledger->listed);
    ledger->leaks = header->leaks != 0;
    ledger->listed_count = header->dropped_count;
    ledger->warm_stored = header->warm_count;
    ledger->block = 0;
    ledger->state = LEDGER_LOADING;
    slots_mark_freed(&store->slots, header->swept_from != 0 ? header->swept_from - 1 : UINT32_MAX);
    return true;
}

static enum status load_block(struct store *store, uint32_t block)
{
    struct ledger *ledger = &store->ledger;
    const struct seal_context context = seal_context_ledger(block);
    enum status status = reads_open(store, &context, &ledger->references[block], store->scratch);
    if (status != STATUS_OK) {
        return status;
    }
    if (block >= LEDGER_BITMAP) {
        const bool valid = slots_load_chunk(&store->slots, block - LEDGER_BITMAP, store->scratch);
        return valid ? STATUS_OK : STATUS_CORRUPT;
    }
    if (block < LEDGER_WARM || !ledger->warm_changed) {
        const struct piece piece = piece_of(ledger, ledger->references, block);
        memcpy(piece.data, store->scratch, piece.bytes);
    }
    return STATUS_OK;
}

static void hint_blocks(struct store *store)
{
    const struct ledger *ledger = &store->ledger;
    for (uint32_t block = ledger->block + 1;
         block < ledger->block_count && block <= ledger->block + STORE_HINTS_MAX; block++) {
        const uint8_t *sealed;
        enum status status = reads_get(store, &ledger->references[block], 1, READ_HINT, &sealed);
        (void)status; /* load_block reports an error */
    }
}

static enum status finish_loading(struct store *store)
{
    struct ledger *ledger = &store->ledger;
    const struct tree *holders[HOLDERS_MAX];
    CHECK(store->dropped_count == 0); /* only a commit replaces the last holder of a map */
    for (uint32_t at = 0; at < ledger->listed_count; at++) {
        if (!map_tree_valid(store, &ledger->listed[at])) {
            return STATUS_CORRUPT;
        }
        store->dropped[store->dropped_count++] = ledger->listed[at];
    }
    for (uint32_t at = holders_list(store, NULL, holders); at-- > 0;) {
        if (!slots_is_owned(&store->slots, holders[at]->root.slot)) {
            return STATUS_CORRUPT;
        }
    }
    holders_take_heads(store);
    store->holders_version++;
    ledger->state = LEDGER_READY;
    return STATUS_OK;
}

enum status ledger_load_step(struct store *store)
{
    struct ledger *ledger = &store->ledger;
    for (uint32_t read = 0; ledger->block < ledger->block_count; ledger->block++) {
        if (ledger->block == LEDGER_BITMAP && !ledger->warm_changed) {
            while (ledger->warm_count < ledger->warm_stored &&
                   ledger->warm[ledger->warm_count] < store->pages_max) {
                ledger->warm_count++;
            }
        }
        if (ledger->references[ledger->block].slot == 0) {
            continue;
        }
        if (read++ == STORE_HINTS_MAX) {
            return STATUS_OK;
        }
        const enum status status = load_block(store, ledger->block);
        if (status != STATUS_OK) {
            hint_blocks(store);
            return status;
        }
    }
    return finish_loading(store);
}

/* --- Warm pages --- */

void store_set_warm(struct store *store, const uint32_t *pages, uint32_t count)
{
    struct ledger *ledger = &store->ledger;
    CHECK(count <= WARM_PAGES_MAX);
    if (count > 0) {
        memmove(ledger->warm, pages, count * sizeof *pages);
    }
    ledger->warm_count = count;
    ledger->warm_changed = true;
}

enum status store_warm(const struct store *store, const uint32_t **pages, uint32_t *count)
{
    const struct ledger *ledger = &store->ledger;
    if (ledger->state == LEDGER_LOADING && ledger->block <= LEDGER_BITMAP &&
        !ledger->warm_changed) {
        return STATUS_BUSY;
    }
    *pages = ledger->warm;
    *count = ledger->warm_count;
    return STATUS_OK;
}

/* --- Writing --- */

static const struct stored_image *next_checkpoint_image(const struct store *store)
{
    return commit_replaces_checkpoint(store) ? &store->next : &store->current;
}

static bool has_root(const struct tree *trees, uint32_t count, uint32_t slot)
{
    for (uint32_t at = 0; at < count; at++) {
        if (trees[at].root.slot == slot) {
            return true;
        }
    }
    return false;
}

void ledger_seal_begin(struct store *store)
{
    struct ledger *ledger = &store->ledger;
    const struct tree *holders[HOLDERS_MAX + 1];
    const struct tree kept[] = {next_checkpoint_image(store)->tree, store->commit.part.tree};
    uint32_t count = holders_list(store, NULL, holders);
    if (store->job != JOB_REBUILD && store->next.tree.levels != 0) {
        holders[count++] = &store->next.tree; /* it becomes the work */
    }
    ledger->listed_count = 0;
    for (uint32_t at = 0; at < count; at++) {
        const uint32_t slot = holders[at]->root.slot;
        if (!has_root(kept, 2, slot) && !has_root(store->past.next.trees, MOMENTS_MAX, slot) &&
            !has_root(ledger->listed, ledger->listed_count, slot)) {
            CHECK(ledger->listed_count < DROPPED_MAX);
            ledger->listed[ledger->listed_count++] = *holders[at];
        }
    }
    memcpy(ledger->next_references, ledger->references,
           ledger->block_count * sizeof *ledger->references);
    memset(ledger->index_changed, 0, sizeof ledger->index_changed);
    ledger->seals_warm |= ledger->warm_changed;
    ledger->warm_changed = false;
    ledger->warm_stored = ledger->warm_count;
    ledger->block = ledger->block_count;
}

static bool has_changed(const struct store *store, uint32_t block)
{
    if (block >= LEDGER_BITMAP) {
        return store->slots.chunks[block - LEDGER_BITMAP].changed;
    }
    return block >= LEDGER_WARM ? store->ledger.seals_warm
                                : block >= LEDGER_DROPPED || store->ledger.index_changed[block];
}

/* False: no room now. */
static bool seal_block(struct store *store, uint32_t block)
{
    struct ledger *ledger = &store->ledger;
    const struct seal_context context = seal_context_ledger(block);
    struct disk_block_reference reference = {0};
    const void *plain = store->scratch;
    if (block >= LEDGER_BITMAP) {
        plain = slots_chunk(&store->slots, block - LEDGER_BITMAP);
    } else {
        const struct piece piece = piece_of(ledger, ledger->next_references, block);
        memcpy(store->scratch, piece.data, piece.bytes);
        memset(store->scratch + piece.bytes, 0, STORE_BLOCK_BYTES - piece.bytes);
    }
    if (!delta_page_is_zero(plain) && !writes_seal(store, &context, plain, &reference)) {
        return false;
    }
    if (block >= LEDGER_HEADER_REFERENCES && reference.slot != ledger->references[block].slot) {
        ledger->index_changed[(block - LEDGER_HEADER_REFERENCES) / LEDGER_INDEX_REFERENCES] = true;
    }
    ledger->next_references[block] = reference;
    return true;
}

enum status ledger_seal_step(struct store *store)
{
    struct ledger *ledger = &store->ledger;
    for (uint32_t sealed = 0; ledger->block > 0; ledger->block--) {
        if (!has_changed(store, ledger->block - 1)) {
            continue;
        }
        if (sealed++ == 2 * STORE_STEP_BLOCKS) {
            return STATUS_OK;
        }
        if (!seal_block(store, ledger->block - 1)) {
            return STATUS_BUSY;
        }
    }
    return STATUS_EMPTY;
}

void ledger_describe(const struct store *store, struct ledger_header *out)
{
    const struct ledger *ledger = &store->ledger;
    *out = (struct ledger_header){
        .magic = LEDGER_MAGIC,
        .nodes = next_checkpoint_image(store)->totals.nodes,
        .leaks = ledger->leaks,
        .dropped_count = ledger->listed_count,
        .warm_count = ledger->warm_stored,
        .part = store->commit.part,
        .part_index = store->commit.part_index,
        .scrub = store->scrub,
        .swept_from = slots_unswept_chunks(&store->slots) + 1,
    };
    struct store_damage_facts damage;
    store_damage_facts(store, &damage);
    out->scrub.lost = damage.lost;
    memcpy(out->measures, store->past.next.measures, sizeof out->measures);
    memcpy(out->references, ledger->next_references, sizeof out->references);
}

void ledger_adopt(struct store *store)
{
    struct ledger *ledger = &store->ledger;
    struct disk_block_reference *before = ledger->references;
    ledger->references = ledger->next_references;
    ledger->next_references = before;
    for (uint32_t block = 0; block < ledger->block_count; block++) {
        if (before[block].slot != 0 && before[block].slot != ledger->references[block].slot) {
            slots_retire(&store->slots, before[block].slot);
        }
    }
    ledger->seals_warm = false;
}
