/* Pins a checkpoint for an external reader of the disk (include/agent/management.h,
 * keep-checkpoint). Catch-up needs the store's only pin too, and has priority: the reader's data
 * then fails verification, and it retries. */
#include "replicate/node/node_internal.h"

static bool catchup_needs_store(const struct node *node)
{
    struct catchup_facts facts;
    catchup_facts(node->catchup, &facts);
    return catchup_receiving_checkpoint(node->catchup) || facts.serving > 0;
}

enum status node_keep_checkpoint(struct node *node, uint64_t epoch, uint64_t *kept)
{
    struct world_facts world;
    catchup_yield_moment(node->catchup);
    const struct checkpoint *pinned = store_pinned(node->store);
    world_facts(node->world, &world);
    if (node->filling || catchup_needs_store(node)) {
        return STATUS_BUSY;
    }
    if (pinned == NULL || pinned->epoch < epoch) {
        pinned = store_checkpoint(node->store);
        if (pinned->epoch >= epoch) {
            store_pin(node->store);
        } else if (!store_checkpointing(node->store) && world.committed >= epoch) {
            node_want_checkpoint(node); /* one under way may be of an earlier epoch */
        }
    }
    *kept = pinned->epoch >= epoch ? pinned->epoch : 0;
    node->keep_until_ns = node_now_ns(node) + (uint64_t)NODE_KEEP_MS * 1000000u;
    return STATUS_OK;
}

void node_keep_nothing(struct node *node)
{
    if (node->keep_until_ns != 0 && !catchup_needs_store(node)) {
        store_unpin(node->store);
    }
    node->keep_until_ns = 0;
}

void node_keep_tick(struct node *node)
{
    if (node->keep_until_ns != 0 && node_now_ns(node) >= node->keep_until_ns) {
        node_keep_nothing(node);
    }
}
