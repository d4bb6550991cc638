#include "cluster-sim/command/nodes/status/store.h"

#include <stdio.h>

#include "cluster-sim/command/base/amount.h"
#include "cluster-sim/command/nodes/status/status.h"

bool status_store_left_ms(const struct node_store *store, uint64_t *left_ms)
{
    if (store->catchup_left == 0 || store->catchup_done == 0) {
        return false;
    }
    *left_ms = amount_left_ms(store->catchup_done, store->catchup_left, store->catchup_ms);
    return true;
}

void status_store_explain(const struct node_store *store, char *reason, size_t bytes_max)
{
    char done[AMOUNT_BYTES], all[AMOUNT_BYTES], left[AMOUNT_BYTES];
    const size_t used = strlen(reason);
    uint64_t left_ms;
    if (status_store_left_ms(store, &left_ms)) {
        (void)snprintf(
            reason + used, bytes_max - used, "%s (%s of %s, about %s left)",
            used == 0 ? "it catches up with the others" : "",
            amount_of_bytes(store->catchup_done * ABI_PAGE_BYTES, done),
            amount_of_bytes((store->catchup_done + store->catchup_left) * ABI_PAGE_BYTES, all),
            amount_of_time(left_ms, left));
    }
}

static uint64_t longer(uint64_t one_ms, uint64_t two_ms)
{
    return one_ms > two_ms ? one_ms : two_ms;
}

struct world_copies status_store_copies(const struct cluster *cluster,
                                        const struct cluster_status *status)
{
    struct world_copies copies = {.known = status->leader != 0, .left_known = status->leader != 0};
    FOR_EACH_NODE (number, cluster->members) {
        if (!copies.known) {
            break;
        }
        const struct node_status *node = &status->nodes[number];
        const struct node_peer *peer = &status->nodes[status->leader].peers[number];
        uint64_t left_ms = 0;
        if ((node->state == NODE_UP || status_awaits_vote(status, number)) &&
            (number == status->leader || peer->link) && node->store.catchup_left == 0 &&
            node->behind_ms < COMMAND_BEHIND_MS_MAX) {
            copies.count++;
            continue;
        }
        copies.short_ms = longer(copies.short_ms, longer(node->behind_ms, peer->silent_ms));
        if (node->store.catchup_left > 0) {
            copies.short_ms = longer(copies.short_ms, node->store.catchup_ms);
        }
        copies.left_known = status_store_left_ms(&node->store, &left_ms) && copies.left_known;
        copies.left_ms = longer(copies.left_ms, left_ms);
    }
    return copies;
}
