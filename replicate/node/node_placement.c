#include "replicate/node/node_placement.h"

#include "include/event.h"
#include "replicate/node/node_internal.h"

#define MS_NS 1000000ull

enum {
    LOOK_MS = 500,
    RETRY_MS = 1000, /* between two attempts to hand the world over */
    /* A node is far if it needs twice the round trip of another, and this much more. */
    FAR_MARGIN_MS = 8,
    FAR_MS = 30000,
    /* Above this traffic between two looks, a round trip measures queues that any leader has. */
    BUSY_BYTES = 256 * 1024,
    RELAPSES_MAX = 7,
    FORGIVE_MS = 3600 * 1000,
};

static bool is_much_nearer(uint64_t near_ns, uint64_t far_ns)
{
    const uint64_t margin_ns = FAR_MARGIN_MS * MS_NS;
    return near_ns != 0 && far_ns > margin_ns && near_ns < (far_ns - margin_ns) / 2;
}

static uint64_t peer_majority_ns(const struct node *node, unsigned peer)
{
    const struct link_report *report = node_links_report(node, peer);
    return report != NULL ? report->majority_ns : 0;
}

static uint32_t peer_gateway_answers(const struct node *node, unsigned peer)
{
    const struct link_report *report = node_links_report(node, peer);
    return report != NULL ? report->gateway_answers : 0;
}

static bool peer_lacks_gateway(const struct node *node, unsigned peer)
{
    const struct link_report *report = node_links_report(node, peer);
    return report != NULL && (report->flags & LINK_REPORT_GATEWAY_LOST) != 0;
}

/* Is any peer much nearer to a majority than that? */
static bool is_far(const struct node *node, uint64_t majority_ns)
{
    bool far = false;
    for (unsigned peer = 1; peer <= node->boot->node_count; peer++) {
        far |= is_much_nearer(peer_majority_ns(node, peer), majority_ns);
    }
    return far;
}

/* --- The target --- */

/* 0: it cannot take the world. */
static uint64_t rank_of(const struct node *node, unsigned peer)
{
    struct group_member_facts member;
    group_member(node->group, peer, &member);
    if (peer == node->boot->node_number || !member.link || member.role != DISK_ROLE_VOTER ||
        !member.image_there || node_disk_unwell(node, peer)) {
        return 0;
    }
    const bool merits[] = {
        node_disk_reported(node, peer),
        !peer_lacks_gateway(node, peer),
        !node_links_flaps(node, peer),
        !is_far(node, peer_majority_ns(node, peer)),
    };
    uint64_t rank = 1;
    for (size_t at = 0; at < sizeof merits / sizeof merits[0]; at++) {
        rank = rank << 1 | merits[at];
    }
    return rank << GROUP_NUMBER_BITS | member.match_index;
}

unsigned node_best_target(const struct node *node)
{
    unsigned best = 0;
    uint64_t best_rank = 0;
    for (unsigned peer = 1; peer <= node->boot->node_count; peer++) {
        const uint64_t rank = rank_of(node, peer);
        if (rank > best_rank) {
            best_rank = rank;
            best = peer;
        }
    }
    return best;
}

/* Has this node an answer from the gateway, and `peer` none? */
static bool loses_gateway(const struct node *node, unsigned peer)
{
    return node->arp.gateway_state == GATEWAY_OK && peer_lacks_gateway(node, peer);
}

/* --- Handing over --- */

void node_placement_choose(struct node *node)
{
    node->placement.is_chosen = is_far(node, node_links_majority_ns(node));
}

/* Why the world should move to `target`. NULL: it should stay. */
static const char *advantage_of(const struct node *node, unsigned target)
{
    const struct node_placement *placement = &node->placement;
    if (node->disk_health != DISK_HEALTH_OK) {
        const bool is_worse = node->disk_health == DISK_HEALTH_SLOW && loses_gateway(node, target);
        return is_worse ? NULL : "has a healthy disk";
    }
    if (node->arp.gateway_state == GATEWAY_LOST &&
        peer_gateway_answers(node, target) >= (uint32_t)ARP_MISSES << placement->relapses) {
        return "reaches the gateway";
    }
    const bool stays_far = placement->far_ns >= FAR_MS * MS_NS << placement->relapses;
    return stays_far && !placement->is_chosen ? "is much nearer to a majority" : NULL;
}

void node_placement_review(struct node *node)
{
    struct node_placement *placement = &node->placement;
    const uint64_t now_ns = node_now_ns(node);
    if (!world_hosting(node->world) || now_ns < placement->retry_ns) {
        return;
    }
    const unsigned target = node_best_target(node);
    const char *advantage = target != 0 ? advantage_of(node, target) : NULL;
    if (advantage == NULL || node_move_request(node, target) != 0) {
        return;
    }
    node_event(node, LOG_WARNING, EVENT_MOVE, "node %u hands the world to node %u, which %s",
               (unsigned)node->boot->node_number, target, advantage);
    placement->retry_ns = now_ns + RETRY_MS * MS_NS;
    if (node->disk_health == DISK_HEALTH_OK) {
        placement->relapses += placement->relapses < RELAPSES_MAX;
        placement->relapsed_ns = now_ns;
    }
}

static void report_distance(struct node *node, unsigned target)
{
    const unsigned self = node->boot->node_number;
    if (node->placement.far_ns < FAR_MS * MS_NS / 2) {
        node_condition_clear(node, CONDITION_LEADER_FAR, "no node would be a nearer leader than %u",
                             self);
        return;
    }
    node_condition_raise(
        node, CONDITION_LEADER_FAR,
        "the leader, node %u, needs %llu ms to reach a majority; node %u needs %llu", self,
        node_links_majority_ns(node) / MS_NS, target, peer_majority_ns(node, target) / MS_NS);
}

/* `quiet_ns`: the time since the last look, or 0 if the links were busy. */
static void look_as_leader(struct node *node, uint64_t quiet_ns)
{
    struct node_placement *placement = &node->placement;
    const unsigned target = node_best_target(node);
    const uint64_t own_ns = node_links_majority_ns(node);
    const bool has_nearer = target != 0 && is_much_nearer(peer_majority_ns(node, target), own_ns) &&
                            !loses_gateway(node, target) && !node_links_flaps(node, target);
    placement->far_ns = has_nearer ? placement->far_ns + quiet_ns : 0;
    placement->is_chosen &= own_ns == 0 || own_ns > FAR_MARGIN_MS * MS_NS;
    report_distance(node, target);
    node_placement_review(node);
}

static void look(struct node *node, uint64_t now_ns)
{
    struct node_placement *placement = &node->placement;
    struct peers_counters counters;
    peers_count(node->peers, &counters);
    const bool is_busy = counters.bytes_sent - placement->looked_bytes > BUSY_BYTES;
    const uint64_t passed_ns = now_ns - placement->looked_ns;
    const bool was_held_up = passed_ns > 4 * MS_NS * LOOK_MS;
    placement->looked_ns = now_ns;
    placement->looked_bytes = counters.bytes_sent;
    if (placement->relapses > 0 && now_ns - placement->relapsed_ns > FORGIVE_MS * MS_NS) {
        placement->relapses--;
        placement->relapsed_ns = now_ns;
    }
    group_expect_delays(node->group, node_disk_others_ns(node), node_links_majority_ns(node));
    node->arp.peer_hears_gateway = false;
    for (unsigned peer = 1; peer <= node->boot->node_count; peer++) {
        node->arp.peer_hears_gateway |= peer_gateway_answers(node, peer) > 0;
    }
    if (world_hosting(node->world)) {
        look_as_leader(node, is_busy || was_held_up ? 0 : passed_ns);
    } else {
        placement->far_ns = 0;
        placement->is_chosen = false;
        node_condition_forget(node, CONDITION_LEADER_FAR);
    }
}

void node_placement_tick(struct node *node)
{
    const uint64_t now_ns = node_now_ns(node);
    if (now_ns - node->placement.looked_ns >= LOOK_MS * MS_NS) {
        look(node, now_ns);
    }
    const bool lacks_gateway =
        node->arp.gateway_state == GATEWAY_LOST && node->arp.peer_hears_gateway;
    group_stand_late(node->group, lacks_gateway || node->disk_health != DISK_HEALTH_OK);
}
