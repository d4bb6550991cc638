/* Nodes tell each other which images their disks have, and take those that they lack from any node
 * that has them: one at a time, the newest first, while the store has nothing else to do. */
#include <string.h>

#include "consensus/message_types.h"
#include "replicate/node/node_internal.h"

/* After so many questions in vain the pause between two grows no more: 17 minutes. */
enum { ASKS_DOUBLED_MAX = 10 };

static bool knows_moments(const struct node *node, unsigned peer)
{
    return (node_peer_capabilities(node, peer) & CAPABILITY_MOMENTS) != 0;
}

static bool is_older(const struct node *node, unsigned peer)
{
    return peers_is_up(node->peers, peer, PEERS_LANE_RAFT) && !knows_moments(node, peer);
}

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

unsigned keeper_holders(const struct node *node, uint32_t moment)
{
    unsigned holders = 0;
    for (unsigned number = 1; number <= node->boot->node_count; number++) {
        holders += keeper_node_holds(node, number, moment);
    }
    return holders;
}

bool keeper_disk_plain(const struct node *node)
{
    return node->keeper.list.count == 0 && store_moments(node->store)->count == 0 &&
           node->keeper.list_index <= store_checkpoint(node->store)->raft_index;
}

bool keeper_all_plain(const struct node *node)
{
    const struct keeper *keeper = &node->keeper;
    bool plain = keeper_disk_plain(node);
    for (unsigned peer = 1; peer <= node->boot->node_count && keeper->speaks; peer++) {
        uint64_t index = keeper->reports[peer].plain_index;
        plain = plain && (peer == node->boot->node_number || is_older(node, peer) ||
                          (index != 0 && index >= keeper->list_index));
    }
    return plain;
}

unsigned keeper_older_node(const struct node *node)
{
    for (unsigned peer = 1; peer <= node->boot->node_count; peer++) {
        if (peer != node->boot->node_number && is_older(node, peer)) {
            return peer;
        }
    }
    return 0;
}

/* -- reports -- */

void keeper_peer_changed(struct node *node, unsigned peer)
{
    node->keeper.told[peer] = false;
    memset(&node->keeper.reports[peer], 0, sizeof node->keeper.reports[peer]);
}

enum status keeper_message(struct node *node, unsigned peer, const struct peers_message *message)
{
    struct keeper *keeper = &node->keeper;
    if (message->header_bytes != sizeof keeper->reports[peer] || message->body_bytes != 0) {
        return STATUS_INVALID;
    }
    memcpy(&keeper->reports[peer], message->header, sizeof keeper->reports[peer]);
    keeper->speaks = true;
    keeper->asks = 0;
    uint64_t soon_ns = node_now_ns(node) + MOMENTS_ASK_MS * 1000000ull;
    keeper->ask_ns = keeper->ask_ns < soon_ns ? keeper->ask_ns : soon_ns;
    return STATUS_OK;
}

static void note_own(struct node *node)
{
    struct keeper *keeper = &node->keeper;
    const struct moment_list *list = store_moments(node->store);
    uint64_t index = store_checkpoint(node->store)->raft_index;
    uint64_t stamp = 1 + index + keeper->list_index + store_moments_changes(node->store);
    if (stamp == keeper->stamp) {
        return;
    }
    keeper->stamp = stamp;
    struct keeper_report own = {.plain_index = keeper_disk_plain(node) ? index : 0};
    for (uint32_t row = 0, count = 0; row < list->count; row++) {
        if (store_moment_held(node->store, list->moments[row].number)) {
            own.numbers[count++] = list->moments[row].number;
        }
    }
    if (memcmp(&own, &keeper->own, sizeof own) != 0) {
        keeper->own = own;
        memset(keeper->told, 0, sizeof keeper->told);
    }
}

static void tell(struct node *node)
{
    struct keeper *keeper = &node->keeper;
    for (unsigned peer = 1; peer <= node->boot->node_count; peer++) {
        if (!keeper->told[peer] && peer != node->boot->node_number && knows_moments(node, peer)) {
            keeper->told[peer] =
                peers_send(node->peers, peer, PEERS_LANE_RAFT, NODE_MESSAGE_MOMENTS,
                           (const uint8_t *)&keeper->own, sizeof keeper->own, NULL, 0) == STATUS_OK;
        }
    }
}

/* -- images -- */

struct offer {
    unsigned peer;
    uint32_t moment;
};

/* The offer at place `wanted` among those for images that this disk lacks: the newest first, and the
 * leader's last, which has the world to run. Returns how many there are. */
static uint32_t find_offer(const struct node *node, uint32_t wanted, struct offer *out)
{
    const struct moment_list *list = store_moments(node->store);
    unsigned count = node->boot->node_count, leader = node_leader(node);
    uint32_t found = 0;
    for (uint32_t row = list->count; row-- > 0;) {
        uint32_t moment = list->moments[row].number;
        bool lacks = !store_moment_held(node->store, moment) &&
                     moment_list_find(&node->keeper.list, moment) != NULL;
        for (unsigned behind = 0; lacks && behind < count; behind++) {
            unsigned peer = (leader + behind) % count + 1;
            if (keeper_node_holds(node, peer, moment) && found++ == wanted) {
                *out = (struct offer){.peer = peer, .moment = moment};
            }
        }
    }
    return found;
}

static void ask(struct node *node)
{
    struct keeper *keeper = &node->keeper;
    struct catchup_facts facts;
    catchup_facts(node->catchup, &facts);
    if (facts.receiving || node->filling || node->checkpoint_wanted || keeper->waits ||
        keeper->holds || node->keep_until_ns != 0 || !store_idle(node->store)) {
        return;
    }
    if (facts.pages_received + facts.moments != keeper->brought) {
        keeper->brought = facts.pages_received + facts.moments;
        keeper->asks = 0;
    } else if (node_now_ns(node) < keeper->ask_ns) {
        return;
    }
    struct offer offer = {0};
    uint32_t offers = find_offer(node, UINT32_MAX, &offer), rounds = 0;
    if (offers > 0) {
        rounds = keeper->asks / offers;
        (void)find_offer(node, keeper->asks++ % offers, &offer);
        catchup_ask(node->catchup, offer.peer, offer.moment);
    }
    rounds = rounds < ASKS_DOUBLED_MAX ? rounds : ASKS_DOUBLED_MAX;
    keeper->ask_ns = node_now_ns(node) + (MOMENTS_ASK_MS * 1000000ull << rounds);
}

void keeper_peers_tick(struct node *node)
{
    if (node->keeper.speaks) {
        note_own(node);
        tell(node);
        ask(node);
    }
}
