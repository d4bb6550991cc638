/* The invariant SLOTS, checked from the disks and independently of the store's own accounting:
 *
 *   1. The slots that the store owns are exactly those that its maps name.
 *   2. A slot holds one block, whichever maps name it. No such slot is free.
 *   3. No write changes a block of the checkpoint that a power failure would leave, except to
 *      repair it: then the new content verifies against the same reference. A ledger that the
 *      store has discarded is no such block: a start rebuilds one that does not verify.
 *   4. Nor is such a block discarded, or an owned one. No write overlaps a pending discard.
 *      Peers would repair what that destroys, and hide the defect. */
#include <string.h>

#include "cluster-sim/sim/sim.h"
#include "replicate/node/node_internal.h"
#include "replicate/store/substitute.h"

struct sim_mark {
    uint32_t surveyed, guarded; /* the number of the walk that met it last */
    uint32_t tag;               /* its first bytes */
    uint32_t cursor;            /* its children were visited from this page on */
    uint32_t page;              /* of a guarded slot; UINT32_MAX: it holds no page */
    bool is_ledger;             /* of a guarded slot */
};

struct census {
    struct sim_node *node;
    struct store_holder holder;
    uint32_t slots;
};

static size_t marks_bytes(const struct sim_node *node)
{
    return (disk_store_slots(node->sim->disk_bytes) + 1) * sizeof(struct sim_mark);
}

void sim_survey_create(struct sim_node *node)
{
    node->survey.marks = sim_sparse_create(marks_bytes(node));
}

void sim_survey_destroy(struct sim_node *node)
{
    sim_sparse_destroy(node->survey.marks, marks_bytes(node));
}

/* --- The bitmap --- */

static bool count_block(void *user, const struct sim_block *block)
{
    struct census *census = user;
    struct sim_node *node = census->node;
    const struct store *store = node->node->store;
    struct sim_mark *mark = &node->survey.marks[block->slot];
    const bool is_new = mark->surveyed != node->survey.number;
    uint32_t tag;
    memcpy(&tag, block->tag, sizeof tag);
    if (is_new ? !store_slot_owned(store, block->slot) || store_slot_free(store, block->slot)
               : mark->tag != tag) {
        sim_fail(node->sim, SIM_EXIT_INVARIANT + SIM_SLOTS,
                 "SLOTS node %u: slot %u (level %u, index %u of a map with role %u) %s",
                 node->number, block->slot, block->level, block->index,
                 (unsigned)census->holder.role, is_new ? "is not owned" : "holds another block");
    }
    if (!is_new && mark->cursor <= census->holder.cursor) {
        return false;
    }
    census->slots += is_new;
    mark->surveyed = node->survey.number;
    mark->tag = tag;
    mark->cursor = census->holder.cursor;
    return true;
}

static void check_head(void *user, enum store_head kind, uint32_t slot)
{
    struct sim_node *node = user;
    if (store_slot_free(node->node->store, slot) ||
        node->survey.marks[slot].surveyed == node->survey.number) {
        sim_fail(node->sim, SIM_EXIT_INVARIANT + SIM_SLOTS,
                 "SLOTS node %u: slot %u, a head of kind %u, is free or part of a map",
                 node->number, slot, (unsigned)kind);
    }
}

void sim_survey_turn(struct sim_node *node)
{
    struct sim_survey *survey = &node->survey;
    const struct store *store = node->node->store;
    const uint64_t sequence = store_superblock(store)->sequence;
    const uint32_t owned = store_owned_slots(store);
    const bool has_freed = survey->owned != owned && store_upkeep_deadline_ns(store) == UINT64_MAX;
    if ((survey->life == node->life && survey->sequence == sequence && !has_freed) ||
        !store_idle(store)) {
        return;
    }
    survey->life = node->life;
    survey->sequence = sequence;
    survey->owned = owned;
    survey->number++;
    node->sim->paging.surveys++;
    struct census census = {.node = node};
    bool verifies = true;
    for (uint32_t at = 0; store_holder(store, at, &census.holder); at++) {
        verifies &= sim_map_walk(node, &census.holder, count_block, &census);
    }
    store_heads(store, check_head, node);
    if (!verifies && !node->disk.harmed) {
        sim_fail(node->sim, SIM_EXIT_INVARIANT + SIM_SLOTS,
                 "SLOTS node %u: a map node in use was overwritten", node->number);
    } else if (verifies && census.slots != owned && !store_leaks(store)) {
        sim_fail(node->sim, SIM_EXIT_INVARIANT + SIM_SLOTS,
                 "SLOTS node %u owns %u slots, and its maps name %u", node->number, owned,
                 census.slots);
    }
}

/* --- Writes --- */

static bool guard_block(void *user, const struct sim_block *block)
{
    struct sim_survey *survey = user;
    survey->marks[block->slot].guarded = survey->guard_number;
    survey->marks[block->slot].page = block->level == 0 ? block->index : UINT32_MAX;
    survey->marks[block->slot].is_ledger = false;
    return true;
}

static void guard_head(void *user, enum store_head kind, uint32_t slot)
{
    struct sim_survey *survey = user;
    (void)guard_block(survey, &(struct sim_block){.index = UINT32_MAX, .slot = slot});
    survey->marks[slot].is_ledger = kind == STORE_HEAD_LEDGER;
}

static void guard(struct sim_node *node, const struct disk_superblock *superblock)
{
    struct sim_survey *survey = &node->survey;
    const struct store_holder map = sim_map_of(superblock);
    survey->guarded_checksum = superblock->checksum;
    survey->guard_number++;
    (void)sim_map_walk(node, &map, guard_block, survey); /* the survey reports damage */
    if (store_superblock(node->node->store)->checksum == superblock->checksum) {
        store_heads(node->node->store, guard_head, survey);
    }
}

static bool repairs_page(struct sim_node *node, uint32_t page, const uint8_t *cipher)
{
    const struct store_holder map = sim_map_of(&node->disk.durable);
    const struct seal_context context = seal_context_page(WORLD_NUMBER, page);
    struct store_page_reference found;
    return !sim_map_find(node, &map, page, &found) ||
           seal_verify_body(&node->node->keys, &context, found.nonce, cipher, SIM_PAGE_BYTES,
                            found.tag) == STATUS_OK;
}

struct rewrite {
    const struct sim_node *node;
    uint32_t slot;
    const uint8_t *cipher;
    bool verifies;
};

static bool verify_rewrite(void *user, const struct sim_block *block)
{
    struct rewrite *rewrite = user;
    if (block->slot == rewrite->slot) {
        struct disk_block_reference reference = {.slot = block->slot};
        union store_node plain;
        memcpy(reference.nonce, block->nonce, sizeof reference.nonce);
        memcpy(reference.tag, block->tag, sizeof reference.tag);
        rewrite->verifies =
            substitute_open_node(&rewrite->node->node->keys, block->level, block->index, &reference,
                                 rewrite->cipher, &plain) == STATUS_OK;
    }
    return true;
}

static bool is_repair(struct sim_node *node, uint32_t slot, const uint8_t *cipher)
{
    const uint32_t page = node->survey.marks[slot].page;
    if (page != UINT32_MAX) {
        return repairs_page(node, page, cipher);
    }
    const struct store_holder map = sim_map_of(&node->disk.durable);
    struct rewrite rewrite = {.node = node, .slot = slot, .cipher = cipher};
    (void)sim_map_walk(node, &map, verify_rewrite, &rewrite); /* it visits a damaged node, too */
    return rewrite.verifies;
}

static void count_ledger_block(void *count, enum store_head kind, uint32_t slot)
{
    (void)slot;
    *(uint32_t *)count += kind == STORE_HEAD_LEDGER;
}

static bool has_ledger(const struct store *store)
{
    uint32_t count = 0;
    store_heads(store, count_ledger_block, &count);
    return count > 0;
}

static void check_discards(struct sim_node *node, const struct block_request *request,
                           uint32_t slot)
{
    const struct store *store = node->node->store;
    const struct block_request *pending = node->disk.discard;
    if (request->operation == BLOCK_DISCARD
            ? store_slot_owned(store, slot)
            : pending != NULL &&
                  store_slot_offset(store, slot) - pending->offset < pending->bytes) {
        sim_fail(node->sim, SIM_EXIT_INVARIANT + SIM_SLOTS,
                 "SLOTS node %u uses slot %u while it is discarded", node->number, slot);
    }
}

void sim_survey_write(struct sim_node *node, const struct block_request *request)
{
    const struct sim_survey *survey = &node->survey;
    if (request->offset < node->disk.created.store_offset || node->disk.lying) {
        return;
    }
    if (survey->guard_number == 0 || survey->guarded_checksum != node->disk.durable.checksum) {
        guard(node, &node->disk.durable);
    }
    const uint64_t first_offset = store_slot_offset(node->node->store, 1);
    for (size_t at = 0; at < request->bytes; at += SIM_PAGE_BYTES) {
        const uint32_t slot =
            (uint32_t)((request->offset + at - first_offset) / SIM_PAGE_BYTES) + 1;
        check_discards(node, request, slot);
        if (survey->marks[slot].guarded != survey->guard_number ||
            (survey->marks[slot].is_ledger && !has_ledger(node->node->store))) {
            continue;
        }
        if (request->operation == BLOCK_DISCARD) {
            sim_fail(node->sim, SIM_EXIT_INVARIANT + SIM_SLOTS,
                     "SLOTS node %u discards slot %u of its durable checkpoint", node->number,
                     slot);
            return;
        }
        node->sim->paging.repairs++;
        if (!is_repair(node, slot, (const uint8_t *)request->buffer + at)) {
            sim_fail(node->sim, SIM_EXIT_INVARIANT + SIM_SLOTS,
                     "SLOTS node %u overwrites slot %u of its durable checkpoint", node->number,
                     slot);
        }
    }
}
