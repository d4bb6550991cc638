/* Nodes report which images their disks have; the leader also reports a rewind's target. */
#include <string.h>

#include "consensus/message_types.h"
#include "replicate/node/node_internal.h"

bool keeper_node_holds(const struct node *node, unsigned number, uint32_t moment)
{
    if (number == node->boot->node_number) {
        return store_moment_held(node->store, moment);
    }
    const uint32_t *numbers = node->keeper.reports[number].numbers;
    for (uint32_t i = 0; i < MOMENTS_MAX && numbers[i] != 0; i++) {
        if (numbers[i] == moment) {
            return true;
        }
    }
    return false;
}

static bool is_damaged_here(const struct node *node, uint32_t point)
{
    return store_keeps_point(node->store, point) && !store_moment_held(node->store, point);
}

bool keeper_is_damaged(const struct node *node, uint32_t point)
{
    FOR_EACH_NODE (peer, node_peers(node)) {
        for (uint32_t i = 0; i < MOMENTS_MAX; i++) {
            if (node->keeper.reports[peer].numbers[i] == point &&
                !keeper_node_holds(node, peer, point)) {
                return true;
            }
        }
    }
    return is_damaged_here(node, point);
}

unsigned keeper_holders(const struct node *node, uint32_t moment)
{
    unsigned holders = 0;
    FOR_EACH_NODE (number, node_members(node)) {
        holders += keeper_node_holds(node, number, moment);
    }
    return holders;
}

bool keeper_most_hold(const struct node *node, uint32_t point)
{
    unsigned holders = 0;
    FOR_EACH_NODE (voter, node_voters(node)) {
        holders += keeper_node_holds(node, voter, point);
    }
    return holders >= node_quorum(node);
}

bool keeper_node_holds_all(const struct node *node, unsigned number)
{
    const struct moment_list *list = &node->keeper.list;
    for (uint32_t row = 0; row < list->count; row++) {
        const uint32_t point = list->moments[row].number;
        if (!keeper_node_holds(node, number, point) && keeper_holders(node, point) > 0) {
            return false;
        }
    }
    return true;
}

/* -- reports -- */

static uint32_t rewind_target_of(const struct keeper_report *report)
{
    for (uint32_t i = 1; i < MOMENTS_MAX; i++) {
        if (report->numbers[i] <= report->numbers[i - 1]) {
            return report->numbers[i];
        }
    }
    return 0;
}

void keeper_peer_changed(struct node *node, unsigned peer)
{
    node->keeper.told[peer] = node->keeper.heard[peer] = false;
    node->keeper.targets[peer] = 0;
    memset(&node->keeper.reports[peer], 0, sizeof node->keeper.reports[peer]);
}

enum status keeper_message(struct node *node, unsigned peer, const struct peers_message *message)
{
    struct keeper *keeper = &node->keeper;
    if (message->header_bytes != sizeof keeper->reports[peer] || message->body_bytes != 0) {
        return STATUS_INVALID;
    }
    memcpy(&keeper->reports[peer], message->header, sizeof keeper->reports[peer]);
    keeper->targets[peer] = rewind_target_of(&keeper->reports[peer]);
    keeper->speaks = keeper->heard[peer] = true;
    keeper_fetch_offers_changed(node);
    return STATUS_OK;
}

static void note_own(struct node *node)
{
    struct keeper *keeper = &node->keeper;
    const struct moment_list *list = store_moments(node->store);
    uint64_t index = store_checkpoint(node->store)->raft_index;
    uint64_t stamp = 1 + index + keeper->list_index + store_moments_changes(node->store);
    uint32_t target = keeper->request.kind == REQUEST_REWIND ? keeper->request.number : 0;
    if (stamp == keeper->stamp && target == keeper->targets[node->boot->node_number]) {
        return;
    }
    keeper->stamp = stamp;
    keeper->targets[node->boot->node_number] = target;
    struct keeper_report own = {0};
    uint32_t count = 0;
    for (uint32_t row = 0; row < list->count; row++) {
        const uint32_t number = list->moments[row].number;
        if (number != target && store_moment_held(node->store, number)) {
            own.numbers[count++] = number;
        }
    }
    const uint32_t end = count + (store_moment_held(node->store, target) ? 2 : 0);
    while (count < end && count < MOMENTS_MAX) {
        own.numbers[count++] = target;
    }
    for (uint32_t row = 0; row < list->count && count + 1 < MOMENTS_MAX; row++) {
        if (is_damaged_here(node, list->moments[row].number)) {
            own.numbers[++count] = list->moments[row].number;
        }
    }
    if (memcmp(&own, &keeper->own, sizeof own) != 0) {
        keeper->own = own;
        memset(keeper->told, 0, sizeof keeper->told);
    }
}

static void report(struct node *node)
{
    struct keeper *keeper = &node->keeper;
    FOR_EACH_NODE (peer, node_peers(node)) {
        if (!keeper->told[peer]) {
            keeper->told[peer] =
                peers_send(node->peers, peer, PEERS_LANE_RAFT, NODE_MESSAGE_MOMENTS,
                           (const uint8_t *)&keeper->own, sizeof keeper->own, NULL, 0) == STATUS_OK;
        }
    }
}

void keeper_peers_tick(struct node *node)
{
    if (node->keeper.speaks) {
        note_own(node);
        report(node);
        keeper_fetch_tick(node);
    }
}
