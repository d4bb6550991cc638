/* Who is to vote, and who could: computed from the roster, Raft's configuration and who is heard.
 * membership.c makes the changes.
 *
 * Nothing here is stored. A leader that does not know of a spare's swap gives the vote back to the
 * roster's voter once that is ready, so forgetting costs two changes and no redundancy. */
#include "consensus/group_internal.h"

#define SECOND_NS 1000000000ull

static unsigned own_number(const struct group *group)
{
    return group->config.boot->node_number;
}

void group_set_roster(struct group *group, const struct roster_head *head)
{
    struct membership *membership = &group->membership;
    FOR_EACH_NODE (node, node_set_up_to(ROSTER_NODES_MAX)) {
        const struct roster_node *old = &membership->roster.nodes[node - 1];
        if (memcmp(old->key, head->nodes[node - 1].key, sizeof old->key) != 0) {
            membership->seen_ns[node] = group->awake.now_ns;
        }
    }
    if (head->generation != membership->roster.generation) {
        membership->replaced = 0;
    }
    membership->roster = *head;
    membership->retry_ns = 0;
    group->poked = true;
}

void group_roster_submitted(struct group *group, uint64_t index)
{
    group->membership.roster_index = index;
}

void group_suspend_spares(struct group *group, uint32_t seconds)
{
    const uint32_t bounded = seconds < GROUP_SUSPEND_S_MAX ? seconds : GROUP_SUSPEND_S_MAX;
    group->membership.suspended_until_ns = group_now_ns(group) + bounded * SECOND_NS;
}

bool group_node_stays(const struct group *group, unsigned node)
{
    return node_set_has(roster_staying(&group->membership.roster), node);
}

/* -- the configuration -- */

static node_set applied_members(const struct group *group, bool only_voters)
{
    node_set nodes = 0;
    for (uint32_t i = 0; i < group->member_count; i++) {
        if (!only_voters || group->members[i].role == DISK_ROLE_VOTER) {
            nodes |= node_set_of(raft_id_node(group->members[i].raft_id));
        }
    }
    return nodes;
}

node_set group_voters(const struct group *group)
{
    if (!group->library_open) {
        const node_set last = group->membership.last_voters;
        return last != 0 ? last : applied_members(group, true);
    }
    node_set voters = 0;
    for (unsigned i = 0; i < group->raft.configuration.n; i++) {
        const struct raft_server *server = &group->raft.configuration.servers[i];
        voters |= server->role == RAFT_VOTER ? node_set_of(raft_id_node(server->id)) : 0;
    }
    return voters;
}

bool group_is_sole_voter(const struct group *group)
{
    return group_voters(group) == node_set_of(own_number(group));
}

/* -- who is heard -- */

/* A node whose disk has failed keeps its links, so a leader goes by its members' answers. */
static bool is_heard(const struct group *group, unsigned node)
{
    const struct group_peer *peer = &group->peers[node];
    if (node == own_number(group) || !peer->up) {
        return node == own_number(group);
    }
    const bool answers = group_is_leader(group) && membership_find(group, peer->raft_id) != NULL;
    const uint64_t at_ns = answers ? peer->answered_ns : peers_heard_ns(group_peers(group), node);
    const uint64_t window_ms = group->config.boot->election_timeout_ms + group->election.vote_ms;
    return at_ns != 0 && group_now_ns(group) - at_ns <= window_ms * 1000000;
}

static node_set silent_nodes(const struct group *group)
{
    const struct membership *membership = &group->membership;
    node_set silent = 0;
    FOR_EACH_NODE (node, roster_staying(&membership->roster) & ~node_set_of(own_number(group))) {
        const uint64_t seen_ns = membership->seen_ns[node];
        if (seen_ns != 0 &&
            group->awake.now_ns - seen_ns > membership->roster.spare_after_s * SECOND_NS) {
            silent |= node_set_of(node);
        }
    }
    const bool is_suspended = group_now_ns(group) < membership->suspended_until_ns;
    return is_suspended ? silent & ~group_voters(group) : silent;
}

void group_watch_members(struct group *group)
{
    struct membership *membership = &group->membership;
    FOR_EACH_NODE (node, roster_members(&membership->roster)) {
        if (membership->seen_ns[node] == 0 || is_heard(group, node)) {
            membership->seen_ns[node] = group->awake.now_ns;
        }
    }
    const node_set voters = applied_members(group, true);
    if ((voters & roster_with_role(&membership->roster, ROSTER_SPARE)) == 0) {
        membership->replaced = 0;
        return;
    }
    membership->replaced |= silent_nodes(group);
    membership->replaced &= roster_with_role(&membership->roster, ROSTER_VOTER) &
                            applied_members(group, false) & ~voters;
}

node_set group_replaced_voters(const struct group *group)
{
    return group->membership.replaced;
}

node_set group_up_to_date(const struct group *group)
{
    const bool lags = !group_is_leader(group) &&
                      group->applied_index + GROUP_HOST_LAG_ENTRIES < group->leader_commit;
    if (lags || membership_find(group, group->raft_id) == NULL) {
        return 0;
    }
    node_set nodes = node_set_of(own_number(group));
    FOR_EACH_NODE (node, roster_members(&group->membership.roster)) {
        raft_index match = 0;
        if (group->peers[node].up && is_heard(group, node) &&
            raft_match_index(&group->raft, group->peers[node].raft_id, &match) == 0 &&
            match >= group->configuration_index &&
            (match + GROUP_HOST_LAG_ENTRIES >= raft_commit_index(&group->raft) ||
             group_peer_keeps_up(group, node))) {
            nodes |= node_set_of(node);
        }
    }
    return nodes;
}

node_set group_ready(const struct group *group)
{
    const node_set up_to_date = group_up_to_date(group);
    node_set ready = 0;
    FOR_EACH_NODE (node, up_to_date) {
        if (node == own_number(group) ? !group_unready(group) : group->peers[node].image_there) {
            ready |= node_set_of(node);
        }
    }
    return ready;
}

/* -- what is wanted -- */

node_set group_wanted_voters(const struct group *group)
{
    const struct roster_head *roster = &group->membership.roster;
    const node_set named = roster_with_role(roster, ROSTER_VOTER);
    /* A witness replaces no voter: that might be the last one that can run the world. */
    const node_set staying = named | (roster_staying(roster) & ~roster_witnesses(roster));
    if (named == staying) {
        return named;
    }
    const node_set voters = group_voters(group), silent = silent_nodes(group);
    const node_set by_preference[] = {
        named & ~silent & ~group->membership.replaced,
        group_is_leader(group) ? node_set_of(own_number(group)) : 0,
        voters & ~silent,
        group_is_leader(group) ? group_up_to_date(group) : 0,
        voters,
        named,
    };
    node_set wanted = 0;
    for (size_t rank = 0; rank < sizeof by_preference / sizeof *by_preference; rank++) {
        FOR_EACH_NODE (node, by_preference[rank] & staying) {
            wanted |= node_set_count(wanted) < node_set_count(named) ? node_set_of(node) : 0;
        }
    }
    return wanted;
}

unsigned group_successor(const struct group *group)
{
    const node_set wanted = group_wanted_voters(group);
    if (!group_is_leader(group) || node_set_has(wanted, own_number(group)) ||
        (wanted & ~applied_members(group, true)) != 0) {
        return 0;
    }
    const struct roster_head *roster = &group->membership.roster;
    const node_set ready = wanted & group_ready(group) & ~roster_witnesses(roster);
    const node_set preferred = ready & roster_with_lead(roster, ROSTER_LEAD_PREFER);
    const node_set willing = ready & roster_with_lead(roster, ROSTER_LEAD_ANY);
    return node_set_next(preferred != 0 ? preferred : willing != 0 ? willing : ready, 0);
}

bool group_roster_reached(const struct group *group)
{
    const node_set wanted = group_wanted_voters(group);
    return group->library_open && applied_members(group, true) == wanted &&
           group_voters(group) == wanted &&
           (applied_members(group, false) & ~roster_staying(&group->membership.roster)) == 0;
}

/* Either configuration may be the one that counts after a failover. */
bool group_keeps_quorum(const struct group *group, const struct roster_head *next)
{
    const node_set newest = group_voters(group), applied = applied_members(group, true);
    node_set revoked = 0;
    FOR_EACH_NODE (node, (newest | applied) & roster_members(&group->membership.roster)) {
        const struct roster_node *old = &group->membership.roster.nodes[node - 1];
        if (memcmp(old->key, next->nodes[node - 1].key, sizeof old->key) != 0) {
            revoked |= node_set_of(node);
        }
    }
    const node_set rest = group_up_to_date(group) & ~revoked;
    return revoked == 0 ||
           (node_set_is_majority(rest, newest) && node_set_is_majority(rest, applied));
}
