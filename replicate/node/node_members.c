#include "replicate/node/node_members.h"

#include "consensus/group_roster.h"
#include "replicate/node/node_internal.h"

static bool has_roster(const struct node *node)
{
    return node->roster.head.generation != 0;
}

node_set node_peers(const struct node *node)
{
    return node->members & ~node_set_of(node->boot->node_number);
}

node_set node_members(const struct node *node)
{
    return node->members;
}

node_set node_voters(const struct node *node)
{
    const node_set voters = has_roster(node) ? group_voters(node->group) : node->members;
    return voters != 0 ? voters : roster_with_role(&node->roster.head, ROSTER_VOTER);
}

unsigned node_quorum(const struct node *node)
{
    return node_set_count(node_voters(node)) / 2 + 1;
}

node_set node_wanted_voters(const struct node *node)
{
    return has_roster(node) ? group_wanted_voters(node->group) : node->members;
}

node_set node_witnesses(const struct node *node)
{
    return roster_witnesses(&node->roster.head);
}

bool node_is_witness(const struct node *node)
{
    return node->roster.head.nodes[node->boot->node_number - 1].lead == ROSTER_LEAD_NEVER;
}

bool node_is_sole_voter(const struct node *node)
{
    return node_peers(node) == 0 || (has_roster(node) && group_is_sole_voter(node->group));
}

uint32_t node_common_capabilities(const struct node *node, enum absent_voter absent)
{
    const uint32_t for_running = CAPABILITY_PROGRAMS | CAPABILITY_AVX | CAPABILITY_DEDICATED;
    const node_set witnesses = node_witnesses(node);
    uint32_t common = node->release.capabilities | (node_is_witness(node) ? for_running : 0);
    FOR_EACH_NODE (peer, node_peers(node)) {
        const uint32_t last = node->last_capabilities[peer];
        const bool is_known = last != 0 && (absent != ABSENT_HAS_NONE ||
                                            peers_is_up(node->peers, peer, PEERS_LANE_RAFT));
        if (!is_known && absent != ABSENT_AS_LAST_OR_ALL && node_set_has(node_voters(node), peer)) {
            return 0;
        }
        common &= last != 0 ? last | (node_set_has(witnesses, peer) ? for_running : 0) : common;
    }
    return common;
}

bool node_all_are_dedicated(const struct node *node)
{
    return (node_common_capabilities(node, ABSENT_AS_LAST_OR_ALL) & CAPABILITY_DEDICATED) != 0;
}

/* What outlasts a link. The rest was reset when that ended. */
static void forget_peer(struct node *node, unsigned peer)
{
    node->last_capabilities[peer] = 0;
    node->disk_reports[peer] = (struct node_disk_report){0};
    node->features.peers[peer] = (struct node_features_message){0};
    node->agreement.differing &= ~node_set_of(peer);
    node->events.lost[peer] = node->events.joining[peer] = false;
    node->events.is_new[peer] = node->events.looked_ns != 0;
    node->placement.fit_ns[peer] = 0;
    node_links_forget(node, peer);
    repair_forget_peer(node, peer);
}

void node_members_changed(struct node *node, const struct roster_head *previous)
{
    node->members = roster_members(&node->roster.head);
    FOR_EACH_NODE (number, node_set_up_to(ROSTER_NODES_MAX)) {
        const struct roster_node *was = &previous->nodes[number - 1];
        const struct roster_node *is = &node->roster.head.nodes[number - 1];
        if (memcmp(was->key, is->key, sizeof is->key) != 0) {
            forget_peer(node, number);
        }
        if (was->lead != is->lead) {
            node_placement_preferences_changed(node);
        }
    }
    node_choose_cipher(node);
}
