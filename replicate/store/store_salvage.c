/* A node that gives its disk up keeps the old map as the part, and so fetches only what differs.
 * It reads all pages first: a damaged one that stayed would make it give the disk up again.
 *
 * Until its first commit the disk holds nothing else. So blocks are rewritten in place: a power
 * failure meanwhile costs only the saving. */
#include "include/machine_log.h"
#include "replicate/store/store_private.h"

/* Seals scratch for the slot that `reference` has. */
static void seal_scratch(struct store *store, const struct seal_context *context,
                         struct disk_block_reference *reference)
{
    store->machine->entropy(store->machine->context, reference->nonce, sizeof reference->nonce);
    seal_body(store->config.keys, context, reference->nonce, store->scratch, STORE_BLOCK_BYTES,
              store->scratch, reference->tag);
}

enum status salvage_write(struct store *store, uint32_t slot)
{
    const struct machine *machine = store->machine;
    return machine->block_write(machine->context, store_slot_offset(store, slot), store->scratch,
                                STORE_BLOCK_BYTES);
}

struct disk_block_reference salvage_seal(struct store *store)
{
    const struct seal_context context = seal_context_world_record(WORLD_NUMBER);
    const struct ledger_header header = {
        .magic = SALVAGE_MAGIC,
        .part.tree = store->part_index != 0 ? store->part.tree : store->current.tree,
    };
    struct disk_block_reference reference = {0};
    if (header.part.tree.levels != 0) {
        memset(store->scratch, 0, STORE_BLOCK_BYTES);
        memcpy(store->scratch + LEDGER_OFFSET, &header, sizeof header);
        reference.slot = store->superblock.world_record.slot;
        seal_scratch(store, &context, &reference);
    }
    return reference;
}

void salvage_open(struct store *store, const struct ledger_header *header)
{
    const struct tree *tree = &header->part.tree;
    if (header->magic == SALVAGE_MAGIC && store->superblock.epoch == 0 &&
        store->superblock.map_levels == 0 && map_tree_valid(store, tree) && tree->cursor == 0) {
        store->part.tree = *tree;
        store->part_index = 1;
        store->upkeep.salvages = true;
        store->upkeep.verified = 0;
    }
}

enum status salvage_verify(struct store *store, const struct visit *visit)
{
    uint32_t *cursor = &store->upkeep.verified, count = 0;
    struct visit left = *visit;
    if (*cursor > visit->first_page) {
        left.pages &= map_children_from(*cursor, 1);
    }
    const enum status status = pages_verify(store, &left, cursor, &count);
    store->repairs.count = 0; /* the leaf goes, so its slots will be free */
    return status;
}

bool salvage_prune(struct store *store, uint32_t damaged_level, uint32_t page)
{
    struct tree *tree = &store->part.tree;
    struct open_node *path = store->merge.levels; /* no commit is under way */
    struct disk_block_reference reference = tree->root;
    uint32_t slots[STORE_LEVELS_MAX + 1];
    for (uint32_t level = tree->levels; level > damaged_level; level--) {
        const struct seal_context context =
            seal_context_map_node(WORLD_NUMBER, level, map_index(page, level));
        if (reads_open_waiting(store, &context, &reference, &path[level].node) != STATUS_OK) {
            return false;
        }
        slots[level] = reference.slot;
        reference = path[level].node.nodes[map_index(page, level - 1) % STORE_FANOUT];
    }
    machine_log(store->machine, LOG_WARNING,
                "page store: the pages below the map node in slot %u are fetched again",
                (unsigned)reference.slot);
    reference = (struct disk_block_reference){0};
    for (uint32_t level = damaged_level + 1; level <= tree->levels; level++) {
        const struct seal_context context =
            seal_context_map_node(WORLD_NUMBER, level, map_index(page, level));
        const uint32_t child = map_index(page, level - 1) % STORE_FANOUT;
        path[level].node.nodes[child] = reference;
        memset(path[level].node.summaries[child], 0, STORE_SUMMARY_BYTES);
        if (map_children(&path[level].node, level) == 0) {
            continue;
        }
        memcpy(store->scratch, &path[level].node, STORE_BLOCK_BYTES);
        reference.slot = slots[level];
        seal_scratch(store, &context, &reference);
        if (salvage_write(store, reference.slot) != STATUS_OK) {
            return false;
        }
    }
    tree->root = reference.slot != 0 ? reference : tree->root;
    return reference.slot != 0;
}
