#include "replicate/node/node_internal.h"

#define MS 1000000ull

enum { LOOK_MS = 100 };

static bool is_elected(const struct node *node)
{
    return node_leader(node) == node->boot->node_number;
}

void node_blocked_by(struct node *node, uint32_t page)
{
    node->blocked.is_blocked = true;
    node->blocked.page = page;
}

void node_blocked_restart(struct node *node)
{
    node->blocked = (struct node_blocked){0};
    node->repair.gives_way = false;
    node_condition_clear(node, CONDITION_WORLD_BLOCKED, "the world no longer waits for that block");
}

/* --- Waiting --- */

static bool is_readable(struct node *node)
{
    const enum status status =
        store_source(node->store).read(node->store, node->blocked.page, 0, NULL, NULL);
    return status == STATUS_OK || status == STATUS_NOT_FOUND;
}

static void unblock(struct node *node)
{
    if (node->blocked.is_stuck) {
        group_image_missing(node->group, node->filling);
    }
    node_blocked_restart(node);
    world_paging_retry(node->world);
}

static void keep_waiting(struct node *node)
{
    struct node_blocked *blocked = &node->blocked;
    if (!world_hosting(node->world) && !blocked->is_stuck) {
        blocked->is_stuck = true;
        group_stuck(node->group);
    }
    if (is_elected(node)) {
        node_condition_raise(node, CONDITION_WORLD_BLOCKED,
                             "the world waits for page %u, which node %u can neither read nor "
                             "get from another",
                             (unsigned)blocked->page, (unsigned)node->boot->node_number);
        return;
    }
    node_condition_forget(node, CONDITION_WORLD_BLOCKED);
    if ((node->repair.have_damage >> node_leader(node) & 1) == 0) {
        keeper_ask_for_rescue(node);
    }
}

void node_blocked_tick(struct node *node)
{
    struct node_blocked *blocked = &node->blocked;
    if (!blocked->is_blocked || node_now_ns(node) < blocked->look_ns) {
        return;
    }
    blocked->look_ns = node_now_ns(node) + LOOK_MS * MS;
    if (!blocked->skips && is_readable(node)) {
        unblock(node);
    } else if (!blocked->skips) {
        keep_waiting(node);
    } else if (node_now_ns(node) - blocked->asked_ns > MOMENTS_REQUEST_MS * MS &&
               !node->keeper.submitted && node->keeper.back == BACK_NONE) {
        node_restart(node, "it has skipped its log for a rewind that did not follow");
    }
}

/* --- Skipping --- */

bool node_blocked_lacks_present(const struct node *node)
{
    return node->blocked.is_stuck && is_elected(node) && !world_hosting(node->world);
}

void node_blocked_skip(struct node *node)
{
    struct node_blocked *blocked = &node->blocked;
    if (!blocked->skips) {
        blocked->skipped_epoch = node->filling ? node->loading.epoch : node_applied_epoch(node);
        blocked->skips = node->filling = node->fill_waits = true;
    }
    blocked->asked_ns = node_now_ns(node);
}

/* A repeated reset has an old epoch. */
void node_blocked_pass(struct node *node, const struct group_entry *entry)
{
    if (entry->part + 1 >= entry->parts && entry->epoch == node->blocked.skipped_epoch + 1) {
        node->blocked.skipped_epoch++;
    }
}

uint64_t node_applied_epoch(const struct node *node)
{
    return node->blocked.skips ? node->blocked.skipped_epoch
                               : world_committed_record(node->world)->epoch;
}
