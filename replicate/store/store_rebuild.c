/* Rebuilding a damaged map node.
 *
 * The node held the only record of where its children are, so they are stored again: as a map of
 * their own, in rounds like an install. Each outline must match the summary in its parent, and each
 * page the sums in its leaf, so the new subtree has the content of the old one.
 *
 * Invariants:
 *  1. The substitute is written after the commit that makes the new subtree and its bits durable.
 *  2. That commit says that slots have leaked. So a survey frees the old subtree, or the new one if
 *     the power fails before the substitute is durable.
 *  3. A last commit flushes the substitute before any slot is freed. The old node may have been
 *     only unreadable, and a power failure would bring it back.
 *  4. A rebuild begins only after the node has been read again. A power failure can tear the
 *     substitute, and would then destroy a node that was intact. */
#include "include/check.h"
#include "include/machine_log.h"
#include "replicate/store/store_private.h"
#include "replicate/world/image/page_check.h"

static bool is_running(const struct store *store)
{
    return store->job == JOB_REBUILD;
}

bool rebuild_is_of(const struct store *store, uint32_t slot)
{
    return is_running(store) && store->rebuild.slot == slot;
}

/* The node that is being rebuilt, or is next. NULL: none. */
static const struct damaged_block *node_at_hand(const struct store *store)
{
    for (uint32_t at = 0; at < store->repairs.count; at++) {
        const struct damaged_block *entry = &store->repairs.blocks[at];
        if (is_running(store) ? entry->reference.slot == store->rebuild.slot
                              : entry->level > 0 && entry->state == DAMAGE_NEW) {
            return entry;
        }
    }
    return NULL;
}

/* Moves the cursor to the next page that the outlines have, or to the next outline that is missing.
 * False: the subtree has no more. */
static bool seek(struct rebuild *rebuild, const struct damaged_block *node)
{
    struct store_damage *wanted = &rebuild->wanted;
    uint32_t level = node->level;
    while (map_index(wanted->page, node->level) == map_index(node->page, node->level)) {
        const struct store_outline *outline = &rebuild->path[level - 1];
        const uint64_t left = outline->present & map_children_from(wanted->page, level);
        const uint32_t child = left != 0 ? map_first_child(left) : STORE_FANOUT;
        const uint32_t index = outline->index * STORE_FANOUT + child;
        const uint32_t first = (uint32_t)(index * map_span(level - 1));
        wanted->page = first > wanted->page ? first : wanted->page;
        if (left == 0) {
            level = node->level;
        } else if (level > 1 && rebuild->path[level - 2].level != 0 &&
                   rebuild->path[level - 2].index == index) {
            level--;
        } else {
            *wanted = (struct store_damage){
                .slot = rebuild->slot, .of_map = true, .level = level - 1, .page = first};
            if (level == 1) {
                wanted->sums = outline->pages[child];
            } else {
                memcpy(wanted->summary, outline->summaries[child], STORE_SUMMARY_BYTES);
            }
            return true;
        }
    }
    return false;
}

bool rebuild_wants(const struct store *store, struct store_damage *out)
{
    const struct damaged_block *node = node_at_hand(store);
    if (is_running(store)) {
        *out = store->rebuild.wanted;
        return store->phase == PHASE_PULL && store->rebuild.stage == REBUILD_PULL;
    }
    if (node != NULL) {
        *out = (struct store_damage){
            .slot = node->reference.slot, .of_map = true, .level = node->level, .page = node->page};
        memcpy(out->summary, node->summary, sizeof out->summary);
        out->is_local = !map_summary_known(node->summary);
    }
    return node != NULL;
}

static enum status take_outline(struct store *store, const struct store_damage *wanted,
                                const uint8_t *content)
{
    struct store_outline outline;
    uint8_t summary[STORE_SUMMARY_BYTES];
    memcpy(&outline, content, sizeof outline);
    seal_summary(store->config.keys, &outline, sizeof outline, summary);
    if (memcmp(summary, wanted->summary, sizeof summary) != 0) {
        return STATUS_CORRUPT;
    }
    if (!is_running(store)) {
        if (!reread_confirms_damage(node_at_hand(store)) || !store_idle(store) || store->failed) {
            return STATUS_BUSY;
        }
        commit_open(store, JOB_REBUILD, PHASE_PULL);
        store->rebuild = (struct rebuild){.slot = wanted->slot, .wanted = *wanted};
        store->ledger.leaks = true;
    }
    store->rebuild.path[wanted->level - 1] = outline;
    return STATUS_OK;
}

static enum status take_page(struct store *store, const struct store_damage *wanted,
                             const uint8_t *content)
{
    const struct store_page_reference reference = {.hash = wanted->sums.hash,
                                                   .check = wanted->sums.check};
    if (!map_page_is(&reference, page_sums_of(wanted->page, content))) {
        return STATUS_CORRUPT;
    }
    if (store->changes.count == store->round_pages || !commit_fits(store, 1 + store->levels) ||
        !writes_have_room(store)) {
        return STATUS_BUSY; /* for rebuild_step */
    }
    changes_add(store, wanted->page, &reference);
    const bool sealed = changes_seal(store, store->changes.count - 1, content);
    CHECK(sealed);
    writes_submit(store);
    store->rebuild.wanted.page++;
    return STATUS_OK;
}

enum status rebuild_take(struct store *store, const struct store_damage *wanted,
                         const uint8_t *content)
{
    const enum status status = wanted->level > 0 ? take_outline(store, wanted, content)
                                                 : take_page(store, wanted, content);
    if (status == STATUS_OK && !seek(&store->rebuild, node_at_hand(store))) {
        store->rebuild.stage = REBUILD_HAS_ALL;
    }
    return status;
}

void rebuild_cancel(struct store *store, uint32_t slot)
{
    if (rebuild_is_of(store, slot)) {
        commit_close(store);
    }
}

static enum status pull_step(struct store *store)
{
    writes_submit(store);
    if (store->writes.failed) {
        return STATUS_IO_ERROR;
    }
    if (store->rebuild.stage == REBUILD_HAS_ALL || store->changes.count == store->round_pages) {
        commit_begin(store, true);
        return STATUS_OK;
    }
    return commit_fits(store, 1 + store->levels) ? STATUS_BUSY : STATUS_NO_SPACE;
}

/* EMPTY: the substitute is written. */
static enum status graft_step(struct store *store)
{
    const struct damaged_block *damaged = node_at_hand(store);
    if (damaged == NULL) {
        return STATUS_EMPTY;
    }
    if (damaged->state == DAMAGE_WRITTEN) {
        return store->failed ? STATUS_IO_ERROR : STATUS_BUSY;
    }
    const uint32_t index = map_index(damaged->page, damaged->level);
    const struct disk_block_reference reference = map_block_of(&damaged->reference);
    const union store_node *node;
    enum status status = map_node(store, &store->work.tree, damaged->level, index, READ_NOW, &node);
    if (status == STATUS_OK) {
        status = repairs_rewrite_node(store, damaged->level, index, &reference, node);
    }
    if (status == STATUS_OK) {
        /* Old maps now have blocks that are younger than their roots. From here on all blocks count
         * as old, as after a start. */
        store->writes.era = 0;
    }
    return status;
}

/* A commit or the graft has ended. False: so has the job. */
static bool next_stage(struct store *store)
{
    struct rebuild *rebuild = &store->rebuild;
    switch (rebuild->stage) {
    case REBUILD_PULL:
        commit_open(store, JOB_REBUILD, PHASE_PULL);
        return true;
    case REBUILD_HAS_ALL:
        rebuild->stage = REBUILD_GRAFT;
        return true;
    case REBUILD_GRAFT:
        rebuild->stage = REBUILD_FLUSH;
        commit_open(store, JOB_REBUILD, PHASE_NODES);
        commit_begin(store, true);
        return true;
    case REBUILD_FLUSH:
        break;
    }
    return false;
}

enum status rebuild_step(struct store *store)
{
    const struct rebuild *rebuild = &store->rebuild;
    const enum status status = rebuild->stage == REBUILD_GRAFT ? graft_step(store)
                               : store->phase == PHASE_PULL    ? pull_step(store)
                                                               : commit_step(store);
    if (status == STATUS_OK || status == STATUS_BUSY) {
        return status;
    }
    if (status == STATUS_EMPTY && next_stage(store)) {
        return STATUS_OK;
    }
    store->failed |= status != STATUS_EMPTY && rebuild->stage == REBUILD_FLUSH;
    commit_close(store);
    if (status == STATUS_EMPTY) {
        store->repairs.rebuilt++;
        store->repairs.rebuilt_slot = rebuild->slot;
    } else {
        machine_log(store->machine, LOG_ERROR,
                    "page store: the map node in slot %u cannot be rebuilt: %s",
                    (unsigned)rebuild->slot, status_sentence(status));
        (void)repairs_lose(store, rebuild->slot, false);
    }
    return STATUS_OK;
}
