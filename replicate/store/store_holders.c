/* The maps that keep slots in use (store_private.h, invariants 1 and 3). */
#include "include/check.h"
#include "replicate/store/store_private.h"

/* NULL: there are no more. Dropped images and restore points come newest first: a walk then
 * finds what its map shares in the first one that it asks, and need not read the older ones. */
static const struct tree *holder_at(const struct store *store, uint32_t at, enum store_role *role)
{
    const struct stored_image *named[HOLDERS_NAMED] = {
        [STORE_ROLE_CHECKPOINT] = &store->current,
        [STORE_ROLE_BASE] = &store->base,
        [STORE_ROLE_PIN] = &store->pin,
        [STORE_ROLE_PART] = &store->part,
        [STORE_ROLE_WORK] = &store->work,
    };
    if (at < HOLDERS_NAMED) {
        *role = (enum store_role)at;
        return &named[at]->tree;
    }
    at -= HOLDERS_NAMED;
    if (at < store->dropped_count) {
        *role = STORE_ROLE_DROPPED;
        return &store->dropped[store->dropped_count - 1 - at];
    }
    at -= store->dropped_count;
    *role = STORE_ROLE_RESTORE_POINT;
    const uint32_t rows = store_moments(store)->count;
    return at < rows ? &store->past.rows.trees[rows - 1 - at] : NULL;
}

bool store_holder(const struct store *store, uint32_t at, struct store_holder *out)
{
    enum store_role role;
    const struct tree *tree = holder_at(store, at, &role);
    if (tree == NULL) {
        return false;
    }
    *out = (struct store_holder){
        .role = role, .levels = tree->levels, .cursor = tree->cursor, .root = tree->root};
    if (role == STORE_ROLE_RESTORE_POINT) {
        out->moment = store_moments(store)->moments[tree - store->past.rows.trees].number;
    }
    return true;
}

uint32_t holders_list(const struct store *store, const struct tree *except,
                      const struct tree *out[HOLDERS_MAX])
{
    enum store_role role;
    const struct tree *tree;
    uint32_t count = 0;
    for (uint32_t at = 0; (tree = holder_at(store, at, &role)) != NULL; at++) {
        const bool repeats = count > 0 && out[count - 1]->root.slot == tree->root.slot;
        if (tree != except && tree->levels != 0 && !repeats) {
            out[count++] = tree;
        }
    }
    return count;
}

bool holders_is_dropped(const struct store *store, const struct tree *tree)
{
    return (uintptr_t)tree - (uintptr_t)store->dropped < sizeof store->dropped;
}

/* Sorted by age, so that no dropped image is newer than the one being released. */
static void add_dropped(struct store *store, struct tree tree)
{
    const uint32_t birth = writes_birth(store, tree.root.nonce);
    CHECK(store->dropped_count < DROPPED_MAX);
    uint32_t at = store->dropped_count++;
    for (; at > 0 && writes_birth(store, store->dropped[at - 1].root.nonce) > birth; at--) {
        store->dropped[at] = store->dropped[at - 1];
    }
    store->dropped[at] = tree;
}

void holders_drop(struct store *store, struct tree tree)
{
    const struct tree *holders[HOLDERS_MAX];
    bool is_held = tree.levels == 0;
    store->holders_version++;
    for (uint32_t at = is_held ? 0 : holders_list(store, NULL, holders); at-- > 0 && !is_held;) {
        is_held = holders[at]->root.slot == tree.root.slot;
    }
    if (!is_held) {
        add_dropped(store, tree);
    }
}

void holders_set(struct store *store, struct stored_image *holder, const struct stored_image *image)
{
    const struct tree before = holder->tree;
    *holder = image != NULL ? *image : (struct stored_image){0};
    if (holder->tree.root.slot != before.root.slot) {
        holders_drop(store, before);
    }
}

bool holders_is_needed(const struct store *store, const struct tree *tree)
{
    const bool is_leaving = tree == &store->stale.base; /* no page will be read from it again */
    return tree->root.slot == store->current.tree.root.slot ||
           (tree->root.slot == store->base.tree.root.slot && !is_leaving);
}

void holders_drop_if_part(struct store *store, const struct tree *tree)
{
    if (store->part.tree.root.slot == tree->root.slot) {
        (void)store_drop_part(store);
    }
}

bool store_drop_part(struct store *store)
{
    const bool has_part = store->part.tree.levels != 0;
    store->part_index = 0;
    store->upkeep.commit_wanted |= has_part;
    return has_part;
}

/* --- Blocks outside the maps --- */

typedef void head_fn(void *user, enum store_head kind, uint32_t slot);

static void report_heads(const struct disk_block_reference *references, uint32_t count,
                         enum store_head kind, head_fn *each, void *user)
{
    for (uint32_t at = 0; at < count; at++) {
        if (references[at].slot != 0) {
            each(user, kind, references[at].slot);
        }
    }
}

void store_heads(const struct store *store, head_fn *each, void *user)
{
    const struct rows *rows = &store->past.rows;
    report_heads(&store->superblock.world_record, 1, STORE_HEAD_RECORD, each, user);
    report_heads(rows->blocks, TABLE_BLOCKS, STORE_HEAD_TABLE, each, user);
    for (uint32_t row = 0; row < rows->table.list.count; row++) {
        report_heads(&rows->table.images[row].world_record, 1, STORE_HEAD_RESTORE_POINT, each,
                     user);
    }
    report_heads(store->ledger.references, store->ledger.block_count, STORE_HEAD_LEDGER, each,
                 user);
}

static void take_head(void *slots, enum store_head kind, uint32_t slot)
{
    (void)kind;
    slots_take(slots, slot);
}

void holders_take_heads(struct store *store)
{
    store_heads(store, take_head, &store->slots);
}

/* The ledger has many blocks, and retires only those that it replaces. */
static void retire_head(void *slots, enum store_head kind, uint32_t slot)
{
    if (kind != STORE_HEAD_LEDGER && !slots_is_owned(slots, slot)) {
        slots_retire(slots, slot);
    }
}

void holders_retire_heads(struct store *store)
{
    store_heads(store, retire_head, &store->slots);
}

/* --- Slots --- */

bool store_slot_owned(const struct store *store, uint32_t slot)
{
    return slots_is_owned(&store->slots, slot);
}

bool store_slot_free(const struct store *store, uint32_t slot)
{
    return slots_is_free(&store->slots, slot);
}

uint32_t store_owned_slots(const struct store *store)
{
    return store->slots.owned_count;
}

uint32_t store_free_slots(const struct store *store)
{
    return store->slots.count - store->slots.taken_count;
}

bool store_leaks(const struct store *store)
{
    return store->ledger.leaks;
}

uint64_t store_slot_offset(const struct store *store, uint32_t slot)
{
    return store->superblock.store_offset + (uint64_t)(slot - 1) * STORE_BLOCK_BYTES;
}
