#include "replicate/node/node_placement.h"

#include "consensus/group_roster.h"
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
    PREFER_MS = 30000,
    SHORT_TERM_MS = 600 * 1000,
    PIN_MS = 30000, /* for the world to arrive at a chosen node */
};

static void back_off(struct placement_backoff *backoff, uint64_t now_ns)
{
    backoff->doublings += backoff->doublings < RELAPSES_MAX;
    backoff->changed_ns = now_ns;
}

static void forgive(struct placement_backoff *backoff, uint64_t now_ns)
{
    if (backoff->doublings > 0 && now_ns - backoff->changed_ns > FORGIVE_MS * MS_NS) {
        backoff->doublings--;
        backoff->changed_ns = now_ns;
    }
}

static bool is_avoided(const struct node *node, unsigned number)
{
    return node->roster.head.nodes[number - 1].lead >= ROSTER_LEAD_AVOID;
}

static bool is_preferred(const struct node *node, unsigned number)
{
    return node->roster.head.nodes[number - 1].lead == ROSTER_LEAD_PREFER;
}

/* An avoided leader was given the world for a reason: its predecessor may be about to stop. */
static bool is_resting(const struct node *node, unsigned peer)
{
    const struct node_placement *placement = &node->placement;
    return is_avoided(node, node->boot->node_number) && peer == placement->former_leader &&
           node_now_ns(node) - placement->leader_since_ns < PREFER_MS * MS_NS;
}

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

/* Is any possible leader much nearer to a majority than that? */
static bool is_far(const struct node *node, uint64_t majority_ns)
{
    bool far = false;
    FOR_EACH_NODE (peer, node_wanted_voters(node)) {
        far |= !is_avoided(node, peer) && !node_soundness_is_worse(node, peer) &&
               is_much_nearer(peer_majority_ns(node, peer), majority_ns);
    }
    return far;
}

/* --- The target --- */

/* 0: it cannot take the world. */
static uint64_t rank_of(const struct node *node, unsigned peer)
{
    struct group_member_facts member;
    group_member(node->group, peer, &member);
    if (!node_set_has(node_wanted_voters(node) & ~node_witnesses(node), peer) || !member.link ||
        member.role != DISK_ROLE_VOTER || !member.image_there || node_disk_unwell(node, peer)) {
        return 0;
    }
    const bool merits[] = {
        node_soundness_is_heir(node, peer),
        !node_soundness_is_denied(node, peer),
        node_disk_reported(node, peer),
        !peer_lacks_gateway(node, peer),
        !node_links_flaps(node, peer),
        !is_avoided(node, peer),
        !is_resting(node, peer),
        !is_far(node, peer_majority_ns(node, peer)),
        is_preferred(node, peer),
    };
    enum { INDEX_BITS = 64 - 1 - sizeof merits };
    static_assert(INDEX_BITS >= 48, "only logs of a length that none reaches rank alike");
    const uint64_t index_max = (1ull << INDEX_BITS) - 1;
    uint64_t rank = 1;
    for (size_t at = 0; at < sizeof merits / sizeof merits[0]; at++) {
        rank = rank << 1 | merits[at];
    }
    return rank << INDEX_BITS | (member.match_index < index_max ? member.match_index : index_max);
}

unsigned node_best_target(const struct node *node)
{
    unsigned best = 0;
    uint64_t best_rank = 0;
    FOR_EACH_NODE (peer, node_peers(node)) {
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

/* Could `peer` take the world, and would it have no reason to give it back? */
static bool is_fit(const struct node *node, unsigned peer)
{
    const uint64_t peer_ns = peer_majority_ns(node, peer);
    const bool is_near =
        !is_far(node, peer_ns) && !is_much_nearer(node_links_majority_ns(node), peer_ns);
    return rank_of(node, peer) != 0 && !loses_gateway(node, peer) &&
           !node_links_flaps(node, peer) && (is_near || is_avoided(node, node->boot->node_number));
}

/* --- Handing over --- */

unsigned node_give_way(struct node *node)
{
    const unsigned target = node_best_target(node);
    return target != 0 && group_give_way(node->group, target) == STATUS_OK ? target : 0;
}

void node_placement_choose(struct node *node)
{
    node->placement.is_chosen = is_far(node, node_links_majority_ns(node));
    node->placement.is_pinned = true;
    node->placement.pinned_ns = node_now_ns(node);
}

void node_placement_preferences_changed(struct node *node)
{
    node->placement.is_pinned = false;
    node->placement.short_terms.doublings = 0;
    node->placement.attempt_ns = 0;
}

/* Why the world should move to `target`. NULL: it should stay. */
static const char *advantage_of(const struct node *node, unsigned target)
{
    const struct node_placement *placement = &node->placement;
    const unsigned doublings = placement->relapses.doublings;
    if (node_soundness_is_worse(node, target) && node->disk_health != DISK_HEALTH_SILENT) {
        return NULL;
    }
    if (node->disk_health != DISK_HEALTH_OK) {
        const bool is_worse = node->disk_health == DISK_HEALTH_SLOW && loses_gateway(node, target);
        return is_worse ? NULL : "has a healthy disk";
    }
    if (node->arp.gateway_state == GATEWAY_LOST &&
        peer_gateway_answers(node, target) >= (uint32_t)ARP_MISSES << doublings) {
        return "reaches the gateway";
    }
    const bool stays_far = placement->far_ns >= FAR_MS * MS_NS << doublings;
    return stays_far && !placement->is_chosen ? "is much nearer to a majority" : NULL;
}

/* Does the roster want the world on `target` now, rather than here? */
static bool is_favoured(const struct node *node, unsigned target)
{
    const struct node_placement *placement = &node->placement;
    const unsigned self = node->boot->node_number;
    if (placement->is_pinned || node_soundness_is_worse(node, target)) {
        return false;
    }
    if (is_avoided(node, self)) {
        return !is_avoided(node, target) && !is_resting(node, target) && is_fit(node, target);
    }
    return !is_preferred(node, self) && is_preferred(node, target) &&
           placement->fit_ns[target] >= PREFER_MS * MS_NS << placement->short_terms.doublings;
}

/* An attempt that fails has paused the world for nothing, so the next one waits. */
static void delay_attempts(struct node_placement *placement, uint64_t now_ns)
{
    placement->attempt_ns = now_ns + (NODE_MOVE_DEADLINE_MS * MS_NS << placement->attempts);
    placement->attempts += placement->attempts < RELAPSES_MAX;
}

static bool hand_over(struct node *node, unsigned target, enum log_level level, const char *why)
{
    if (node_move_request(node, target) != 0) {
        return false;
    }
    node_event(node, level, EVENT_MOVE, "node %u hands the world to node %u, which %s",
               (unsigned)node->boot->node_number, target, why);
    node->placement.retry_ns = node_now_ns(node) + RETRY_MS * MS_NS;
    return true;
}

/* After an election or a rewind, a leader needs its disk to resume the world. Until then there is
 * nothing to drain, so it only passes the leadership on. */
static void leave_to_another(struct node *node)
{
    const bool is_silent = node->disk_health == DISK_HEALTH_SILENT;
    const bool has_heir = node->leading && !node_soundness_allows_resume(node) &&
                          node_soundness_is_heir(node, node_best_target(node));
    const unsigned target = is_silent || has_heir ? node_give_way(node) : 0;
    if (target != 0) {
        node_event(node, LOG_WARNING, EVENT_MOVE, "node %u leaves the world to node %u, which %s",
                   (unsigned)node->boot->node_number, target,
                   is_silent ? "has a healthy disk" : "is sound");
        node->placement.retry_ns = node_now_ns(node) + RETRY_MS * MS_NS;
    }
}

/* The voters take turns, so that one which fails to take over cannot block the others. */
static void pass_leadership_on(struct node *node)
{
    struct group_facts group;
    group_facts(node->group, &group);
    node_set heirs = 0;
    FOR_EACH_NODE (peer, group.role == GROUP_LEADER ? node_voters(node) : 0) {
        struct group_member_facts member;
        group_member(node->group, peer, &member);
        heirs |=
            member.image_there && member.match_index == group.last_index ? node_set_of(peer) : 0;
    }
    heirs &= ~node_witnesses(node);
    const unsigned next = node_set_next(heirs, node->placement.offered);
    const unsigned heir = next != 0 ? next : node_set_next(heirs, 0);
    if (heir != 0 && group_give_way(node->group, heir) == STATUS_OK) {
        node->placement.offered = heir;
        node_log(node, LOG_INFO, "this witness offers the leadership to node %u", heir);
    }
}

void node_placement_review(struct node *node)
{
    struct node_placement *placement = &node->placement;
    const uint64_t now_ns = node_now_ns(node);
    if (now_ns < placement->retry_ns) {
        return;
    }
    if (!world_hosting(node->world)) {
        leave_to_another(node);
        return;
    }
    const unsigned best = node_best_target(node), successor = group_successor(node->group);
    const unsigned target = best != 0 ? best : successor;
    if (target == 0) {
        return;
    }
    const char *advantage = advantage_of(node, target);
    if (successor != 0) {
        (void)hand_over(node, target, LOG_INFO, "remains a voter");
    } else if (node_is_witness(node)) {
        (void)hand_over(node, target, LOG_INFO, "is no witness");
    } else if (advantage != NULL) {
        if (hand_over(node, target, LOG_WARNING, advantage) &&
            node->disk_health == DISK_HEALTH_OK) {
            back_off(&placement->relapses, now_ns);
        }
    } else if (now_ns >= placement->attempt_ns) {
        const bool is_heir = node_soundness_is_heir(node, target);
        if ((is_heir || is_favoured(node, target)) &&
            hand_over(node, target, LOG_INFO, is_heir ? "is sound" : "is preferred")) {
            delay_attempts(placement, now_ns);
        }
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
                            !loses_gateway(node, target) && !node_links_flaps(node, target) &&
                            !is_avoided(node, target) && !node_soundness_is_worse(node, target);
    placement->far_ns = has_nearer ? placement->far_ns + quiet_ns : 0;
    placement->is_chosen &= own_ns == 0 || own_ns > FAR_MARGIN_MS * MS_NS;
    report_distance(node, target);
    node_placement_review(node);
}

static void follow_leader(struct node *node, uint64_t now_ns)
{
    struct node_placement *placement = &node->placement;
    const unsigned former = placement->leader, leader = node_leader(node);
    if (leader == 0 || leader == former) {
        return;
    }
    if (former != 0 && is_preferred(node, former) &&
        now_ns - placement->leader_since_ns < SHORT_TERM_MS * MS_NS) {
        back_off(&placement->short_terms, now_ns);
    }
    placement->is_pinned &= former != node->boot->node_number;
    placement->former_leader = former;
    placement->leader = leader;
    placement->leader_since_ns = now_ns;
    placement->attempt_ns = placement->attempts = 0;
}

/* Does the roster want some other node to lead rather than this one? */
static bool is_last_choice(const struct node *node)
{
    const unsigned self = node->boot->node_number;
    const node_set wanted = node_wanted_voters(node);
    bool has_better = node_is_witness(node);
    FOR_EACH_NODE (voter, wanted & node_voters(node) & ~node_witnesses(node)) {
        has_better |=
            !node_set_has(wanted, self) || (is_avoided(node, self) && !is_avoided(node, voter));
    }
    return has_better;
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
    forgive(&placement->relapses, now_ns);
    forgive(&placement->short_terms, now_ns);
    follow_leader(node, now_ns);
    placement->stands_late = is_last_choice(node);
    group_expect_delays(node->group, node_disk_others_ns(node), node_links_majority_ns(node));
    node->arp.peer_hears_gateway = false;
    FOR_EACH_NODE (peer, node_peers(node)) {
        node->arp.peer_hears_gateway |= peer_gateway_answers(node, peer) > 0;
        const bool counts = world_hosting(node->world) && is_fit(node, peer);
        placement->fit_ns[peer] =
            counts ? placement->fit_ns[peer] + (was_held_up ? 0 : passed_ns) : 0;
    }
    if (world_hosting(node->world)) {
        look_as_leader(node, is_busy || was_held_up ? 0 : passed_ns);
    } else {
        placement->far_ns = 0;
        placement->is_chosen = false;
        placement->is_pinned &= now_ns - placement->pinned_ns < PIN_MS * MS_NS;
        node_condition_forget(node, CONDITION_LEADER_FAR);
    }
}

void node_placement_tick(struct node *node)
{
    const uint64_t now_ns = node_now_ns(node);
    if (now_ns - node->placement.looked_ns >= LOOK_MS * MS_NS) {
        look(node, now_ns);
    }
    if (node_is_witness(node) && !world_hosting(node->world)) {
        pass_leadership_on(node);
    } else if (node->soundness.is_unsound && node->leading && !world_hosting(node->world)) {
        node_placement_review(node);
    }
    const bool lacks_gateway =
        node->arp.gateway_state == GATEWAY_LOST && node->arp.peer_hears_gateway;
    group_stand_late(node->group, node->placement.stands_late || lacks_gateway ||
                                      node->disk_health != DISK_HEALTH_OK ||
                                      node_soundness_stands_late(node));
}
