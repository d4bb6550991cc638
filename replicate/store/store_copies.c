/* Second copies of the blocks without which a store does not open: the record, the table and the
 * root of the map. No peer has them, since they describe this disk.
 *
 * Each commit writes them to one of two fixed places, before its first flush. A copy is the sealed
 * block itself, so it verifies only for the reference of its original. */
#include "include/machine_log.h"
#include "replicate/store/store_private.h"

static_assert(COPY_BLOCKS == DISK_COPY_BLOCKS, "a block for each");

static uint64_t offset_of(uint64_t sequence, enum store_copy which)
{
    return (DISK_COPY_BLOCK_FIRST + sequence % 2 * COPY_BLOCKS + which) * STORE_BLOCK_BYTES;
}

void copies_seal(struct store *store, enum store_copy which, const struct seal_context *context,
                 const struct disk_block_reference *reference, const void *plain)
{
    union store_node *copy = &store->copies[which];
    if (reference->slot == 0 || !repairs_seal_again(store, context, reference, plain, copy)) {
        memset(copy, 0, sizeof *copy);
    }
}

enum status copies_complete(struct store *store)
{
    const struct rows *rows = &store->past.next;
    const struct tree *tree =
        commit_replaces_checkpoint(store) ? &store->next.tree : &store->current.tree;
    const struct seal_context of_root = seal_context_map_node(WORLD_NUMBER, tree->levels, 0);
    const union store_node *root;
    const enum status status = map_cache_get(store, tree->levels, 0, &tree->root, READ_NOW, &root);
    if (status == STATUS_BUSY) {
        return status;
    }
    if (status == STATUS_OK) { /* otherwise the copy of the last commit may still be of use */
        copies_seal(store, COPY_ROOT, &of_root, &tree->root, root);
    }
    for (uint32_t block = 0; block < TABLE_BLOCKS; block++) {
        const struct seal_context context = seal_context_table(block);
        copies_seal(store, COPY_TABLE + block, &context, &rows->blocks[block],
                    (const uint8_t *)&rows->table + (size_t)block * STORE_BLOCK_BYTES);
    }
    return STATUS_OK;
}

uint64_t copies_next_offset(const struct store *store)
{
    return offset_of(store->sequence_seen + 1, COPY_RECORD);
}

enum status copies_open(struct store *store, enum store_copy which,
                        const struct seal_context *context,
                        const struct disk_block_reference *reference, void *plain)
{
    const struct machine *machine = store->machine;
    const enum status status = reads_open_waiting(store, context, reference, plain);
    uint8_t *copy = store->copies[which].bytes;
    if (status == STATUS_OK || !store_has_slot(store, reference->slot) ||
        machine->block_read(machine->context, offset_of(store->superblock.sequence, which), copy,
                            STORE_BLOCK_BYTES) != STATUS_OK ||
        seal_open_body(store->config.keys, context, reference->nonce, copy, STORE_BLOCK_BYTES,
                       reference->tag, plain) != STATUS_OK) {
        return status;
    }
    machine_log(machine, LOG_WARNING, "page store: the damaged slot %u is rewritten from its copy",
                (unsigned)reference->slot);
    return machine->block_write(machine->context, store_slot_offset(store, reference->slot), copy,
                                STORE_BLOCK_BYTES);
}
