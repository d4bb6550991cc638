#include "tests/unit/support/store_survey.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "replicate/store/store_restore_points.h"
#include "replicate/store/substitute.h"

/* Stores take the lowest free slots, and no test fills more. */
enum { SLOTS_MAX = 1 << 20, LEVEL_BITS = 6, HEAD_LEVEL = 99 };

/* What a slot was met as. */
struct meaning {
    uint32_t walk;   /* the rest is valid if this is the current one */
    uint32_t cursor; /* the lowest with which its children were visited */
    uint32_t level, index;
    uint8_t tag[16];
};

struct walk {
    struct survey survey;
    struct store_holder holder;
    struct meaning *meanings;
    uint32_t number, slots;
    bool idle;
};

static bool open_block(const struct survey *survey, const struct disk_block_reference *reference,
                       uint32_t level, uint32_t index, union store_node *out)
{
    const struct seal_context context = seal_context_page(WORLD_NUMBER, index);
    const uint8_t *cipher = survey->disk + store_slot_offset(survey->store, reference->slot);
    return (level > 0 ? substitute_open_node(survey->keys, level, index, reference, cipher, out)
                      : seal_open_body(survey->keys, &context, reference->nonce, cipher,
                                       sizeof *out, reference->tag, out->bytes)) == STATUS_OK;
}

static struct disk_block_reference child_of(const union store_node *node, uint32_t level,
                                            uint32_t at)
{
    if (level > 1) {
        return node->nodes[at];
    }
    struct disk_block_reference child = {.slot = node->pages[at].slot};
    memcpy(child.nonce, node->pages[at].nonce, sizeof child.nonce);
    memcpy(child.tag, node->pages[at].tag, sizeof child.tag);
    return child;
}

static void expect(const struct walk *walk, uint32_t slot, bool holds, const char *otherwise)
{
    if (!holds) {
        fail_msg("slot %u (level %u, index %u; role %d, cursor %u) %s", slot,
                 walk->meanings[slot].level, walk->meanings[slot].index, (int)walk->holder.role,
                 walk->holder.cursor, otherwise);
    }
}

/* NOLINTNEXTLINE(misc-no-recursion): at most STORE_LEVELS_MAX + 1 deep */
static void visit(struct walk *walk, struct disk_block_reference block, uint32_t level,
                  uint32_t index)
{
    const uint32_t slot = block.slot, cursor = walk->holder.cursor;
    if (slot == 0 || (index + 1ull) << (LEVEL_BITS * level) <= cursor) {
        return;
    }
    assert_true(slot < SLOTS_MAX);
    struct meaning *met = &walk->meanings[slot];
    if (met->walk != walk->number) {
        *met = (struct meaning){walk->number, UINT32_MAX, level, index, {0}};
        memcpy(met->tag, block.tag, sizeof met->tag);
        walk->slots++;
    }
    const bool same = met->level == level && met->index == index &&
                      memcmp(met->tag, block.tag, sizeof met->tag) == 0;
    expect(walk, slot, same, "has two meanings");
    expect(walk, slot, !walk->idle || store_slot_owned(walk->survey.store, slot), "is not owned");
    expect(walk, slot, !walk->idle || !store_slot_free(walk->survey.store, slot), "is free");
    /* After a restart a dropped image is walked again, and its pages may be overwritten. */
    const bool opens_pages = walk->survey.opens_pages && walk->holder.role != STORE_ROLE_DROPPED;
    if (met->cursor <= cursor || (level == 0 && !opens_pages)) {
        return;
    }
    met->cursor = cursor;
    union store_node node;
    expect(walk, slot, open_block(&walk->survey, &block, level, index, &node), "does not verify");
    for (uint32_t at = 0; level > 0 && at < STORE_FANOUT; at++) {
        const struct disk_block_reference child = child_of(&node, level, at);
        if (child.slot != 0) {
            visit(walk, child, level - 1, index * STORE_FANOUT + at);
        }
    }
}

static void visit_head(void *user, enum store_head kind, uint32_t slot)
{
    struct walk *walk = user;
    assert_in_range(slot, 1, SLOTS_MAX - 1);
    struct meaning *met = &walk->meanings[slot];
    /* Restore points of one epoch share their record. */
    const bool shared =
        kind == STORE_HEAD_RESTORE_POINT && met->level == HEAD_LEVEL && met->index == kind;
    expect(walk, slot, met->walk != walk->number || shared, "is a head too");
    *met = (struct meaning){.walk = walk->number, .level = HEAD_LEVEL, .index = kind};
    expect(walk, slot, !walk->idle || !store_slot_free(walk->survey.store, slot), "is a free head");
}

uint32_t survey_check(struct survey survey)
{
    static struct meaning meanings[SLOTS_MAX];
    static uint32_t walks;
    struct walk walk = {.survey = survey,
                        .meanings = meanings,
                        .number = ++walks,
                        .idle = store_idle(survey.store)};
    store_check(survey.store);
    for (uint32_t at = 0; store_holder(survey.store, at, &walk.holder); at++) {
        if (walk.holder.levels > 0) {
            visit(&walk, walk.holder.root, walk.holder.levels, 0);
        }
    }
    store_heads(survey.store, visit_head, &walk);
    if (walk.idle && !store_leaks(survey.store)) {
        assert_int_equal(store_owned_slots(survey.store), walk.slots);
    }
    return walk.slots;
}

uint32_t survey_slot(struct survey survey, uint32_t moment, uint32_t level, uint32_t index)
{
    const enum store_role role = moment == 0 ? STORE_ROLE_CHECKPOINT : STORE_ROLE_RESTORE_POINT;
    struct store_holder holder;
    uint32_t at = 0;
    do {
        assert_true(store_holder(survey.store, at++, &holder));
    } while (holder.role != role || (moment != 0 && holder.moment != moment));
    if (level > holder.levels || index >> (LEVEL_BITS * (holder.levels - level)) != 0) {
        return 0;
    }
    struct disk_block_reference block = holder.root;
    for (uint32_t above = holder.levels; above > level && block.slot != 0; above--) {
        union store_node node;
        const uint32_t child = index >> (LEVEL_BITS * (above - 1 - level));
        assert_true(open_block(&survey, &block, above, child / STORE_FANOUT, &node));
        block = child_of(&node, above, child % STORE_FANOUT);
    }
    return block.slot;
}

struct wanted_head {
    enum store_head kind;
    uint32_t at, met, slot;
};

static void match_head(void *user, enum store_head kind, uint32_t slot)
{
    struct wanted_head *wanted = user;
    if (kind == wanted->kind && wanted->met++ == wanted->at) {
        wanted->slot = slot;
    }
}

uint32_t survey_head(const struct store *store, enum store_head kind, uint32_t at)
{
    struct wanted_head wanted = {.kind = kind, .at = at};
    store_heads(store, match_head, &wanted);
    return wanted.slot;
}
