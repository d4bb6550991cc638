/* The block of the checkpoint's record, which also leads to the table and the ledger. */
#include <stdio.h>

#include "include/abi/abi.h"
#include "include/release.h"
#include "replicate/store/store_private.h"

uint64_t record_page_hashes(const struct checkpoint *checkpoint)
{
    return checkpoint->epoch == 0 ? 0 : checkpoint->digest - world_record_hash(&checkpoint->record);
}

/* Only of a world that can grow may the disk have been made for a smaller size. */
static enum status check_size(const struct store *store, bool can_grow,
                              char reason[REASON_BYTES_MAX])
{
    if (can_grow || store->superblock.world_pages_max == store->pages_max) {
        return STATUS_OK;
    }
    (void)snprintf(reason, REASON_BYTES_MAX, "the disk was made for a world of %u MiB",
                   (unsigned)(store->superblock.world_pages_max / 256));
    return STATUS_FOREIGN;
}

/* The record is in scratch, if `status` says so. */
static enum status take_record(struct store *store, enum status status,
                               char reason[REASON_BYTES_MAX])
{
    struct world_record record;
    memcpy(&record, store->scratch, sizeof record);
    if (status == STATUS_OK) {
        if (check_size(store, record.abi_version != ABI_VERSION_OLDEST, reason) != STATUS_OK) {
            return STATUS_FOREIGN;
        }
        status = world_record_check(&record, (uint64_t)store->pages_max * STORE_BLOCK_BYTES);
    }
    switch (status) {
    case STATUS_OK:
        store->checkpoint.record = record;
        return STATUS_OK;
    case STATUS_UNKNOWN_VERSION:
        (void)snprintf(
            reason, REASON_BYTES_MAX,
            "the world on this disk has record version %u and ABI version %u; release %s "
            "knows %u and %u to %u: start the node with a newer one",
            (unsigned)record.version, (unsigned)record.abi_version, RELEASE_TEXT,
            WORLD_RECORD_VERSION, ABI_VERSION_OLDEST, ABI_VERSION);
        return status;
    case STATUS_UNSUPPORTED:
        (void)snprintf(reason, REASON_BYTES_MAX,
                       "the world on this disk has %u MiB of memory, more than this node has for "
                       "it: give the node more",
                       (unsigned)(record.memory_bytes >> 20));
        return STATUS_FOREIGN;
    default:
        (void)snprintf(reason, REASON_BYTES_MAX, "page store: world record in slot %u: %s",
                       (unsigned)store->superblock.world_record.slot, status_sentence(status));
        return status == STATUS_IO_ERROR ? STATUS_IO_ERROR : STATUS_CORRUPT;
    }
}

static enum status load_root(struct store *store, char reason[REASON_BYTES_MAX])
{
    const struct disk_superblock *superblock = &store->superblock;
    const struct tree tree = {.root = superblock->map_root, .levels = superblock->map_levels};
    const struct seal_context context = seal_context_map_node(WORLD_NUMBER, tree.levels, 0);
    union store_node *root = &store->merge.levels[0].node;
    store->current.totals = (struct totals){.hashes = record_page_hashes(&store->checkpoint),
                                            .pages = (uint32_t)superblock->page_count};
    if (tree.levels == 0) {
        return STATUS_OK;
    }
    enum status status = copies_open(store, COPY_ROOT, &context, &tree.root, root);
    status = status == STATUS_OK ? map_cache_put(store, tree.levels, 0, &tree.root, root) : status;
    if (status == STATUS_OK) {
        store->current.tree = tree;
    } else {
        (void)snprintf(reason, REASON_BYTES_MAX,
                       "page store: map node 0 of level %u in slot %u: %s", (unsigned)tree.levels,
                       (unsigned)tree.root.slot, status_sentence(status));
    }
    return status;
}

enum status record_load(struct store *store, char reason[REASON_BYTES_MAX])
{
    const struct seal_context context = seal_context_world_record(WORLD_NUMBER);
    struct disk_superblock *superblock = &store->superblock;
    struct ledger_header header = {0};
    enum status status =
        copies_open(store, COPY_RECORD, &context, &superblock->world_record, store->scratch);
    if (status == STATUS_OK) {
        memcpy(&header, store->scratch + LEDGER_OFFSET, sizeof header);
    } else if (superblock->epoch == 0) { /* without a world the block has only the ledger */
        superblock->world_record = (struct disk_block_reference){0};
    }
    status = superblock->epoch == 0 ? check_size(store, false, reason)
                                    : take_record(store, status, reason);
    if (status == STATUS_OK && disk_has_table(superblock)) {
        struct rows *rows = &store->past.rows;
        memcpy(rows->blocks, store->scratch + TABLE_REFERENCES_OFFSET, sizeof rows->blocks);
        status = table_load(store, reason);
    }
    status = status == STATUS_OK ? load_root(store, reason) : status;
    const bool is_empty = superblock->world_record.slot == 0 && superblock->map_levels == 0;
    if (status == STATUS_OK && !is_empty && (store->past.differs || !ledger_open(store, &header))) {
        salvage_open(store, &header);
        survey_begin(store);
    } else if (is_empty && superblock->joining != 0) { /* it may have held a world */
        slots_mark_freed(&store->slots, UINT32_MAX);
        store->discard.awaits_commit = true;
    }
    store->base = store->current;
    return status;
}

bool record_seal(struct store *store)
{
    const struct seal_context context = seal_context_world_record(WORLD_NUMBER);
    const struct rows *rows = &store->past.next;
    struct ledger_header header;
    ledger_describe(store, &header);
    memset(store->scratch, 0, STORE_BLOCK_BYTES);
    memcpy(store->scratch, &commit_checkpoint(store)->record, sizeof(struct world_record));
    memcpy(store->scratch + TABLE_REFERENCES_OFFSET, rows->blocks, sizeof rows->blocks);
    memcpy(store->scratch + LEDGER_OFFSET, &header, sizeof header);
    if (!writes_seal(store, &context, store->scratch, &store->commit.record)) {
        return false;
    }
    copies_seal(store, COPY_RECORD, &context, &store->commit.record, store->scratch);
    return true;
}
