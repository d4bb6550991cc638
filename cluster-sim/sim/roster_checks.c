/* The invariant ROSTER, checked after each turn of a node:
 *
 *   1. Each generation has one roster, and no node with an intact disk goes back to an older one.
 *   2. The previous roster's administrator, or most of its nodes, signed it.
 *   3. A node has links only to the keys of its roster, and none once that lacks its own.
 *   4. A vote is taken only while enough voters remain. A sole voter waits for all newcomers.
 *      No voter has the entry that takes its vote before that is committed.
 *   5. Entries and pages from after a rotation do not open with the older keys. */
#include <sodium.h>

#include "cluster-sim/sim/sim.h"
#include "consensus/group_internal.h"
#include "include/abi/abi.h"
#include "replicate/node/node_internal.h"

void sim_roster_require(struct sim_node *node, bool holds, const char *otherwise)
{
    if (!holds) {
        sim_fail(node->sim, SIM_EXIT_INVARIANT + SIM_ROSTER, "ROSTER node %u: %s", node->number,
                 otherwise);
    }
}

/* The operator forges no signature, so it suffices to see whose there are. */
static bool has_authority(const struct roster *roster, const struct roster_head *known)
{
    node_set endorsers = 0;
    FOR_EACH_NODE (node, roster_staying(known)) {
        if (!sodium_is_zero(roster->endorsements[node - 1], sizeof *roster->endorsements)) {
            endorsers |= node_set_of(node);
        }
    }
    return memcmp(roster->signer, known->admins[0].key, sizeof roster->signer) == 0 ||
           node_set_is_majority(endorsers, roster_staying(known));
}

static void note_roster(struct sim_node *node, const struct roster *roster)
{
    struct sim *sim = node->sim;
    struct sim_rosters *rosters = &sim->rosters;
    const struct roster_head *known = &rosters->draft.head;
    sim_roster_require(node, has_authority(roster, known), "its roster has no authority");
    rosters->checksums = sim_slot(rosters->checksums, &rosters->checksum_count,
                                  roster->head.generation, sizeof *rosters->checksums);
    rosters->checksums[roster->head.generation] = roster->checksum;
    if (roster->head.key_count > known->key_count) {
        roster_update_keys(known, &rosters->draft.secrets, &rosters->old_keys);
        rosters->rotated_ns = sim->now_ns;
        rosters->rotated_index = log_last_index(node->node->group->log);
    }
    sim_roster_committed(sim, roster);
}

static void check_generation(struct sim_node *node)
{
    const struct sim_rosters *rosters = &node->sim->rosters;
    const struct roster *roster = node_roster(node->node);
    const uint64_t generation = node_roster_head(node->node)->generation;
    if (generation > rosters->draft.head.generation) {
        note_roster(node, roster);
    }
    sim_roster_require(node, generation == 0 || rosters->checksums[generation] == roster->checksum,
                       "another roster of its generation is committed");
    if (sim_serving(node)) {
        sim_roster_require(node, generation >= node->member.generation || node->damaged,
                           "it has gone back to an older roster");
        node->member.generation = generation;
    }
}

static bool is_named(const struct roster_head *head, const struct sim_node *node)
{
    const struct roster_node *entry = &head->nodes[node->number - 1];
    return memcmp(entry->key, node->boot.identities[node->number - 1], sizeof entry->key) == 0;
}

static void check_links(struct sim_node *node)
{
    struct sim *sim = node->sim;
    const struct roster_head *head = node_roster_head(node->node);
    const bool is_member = is_named(head, node);
    sim_roster_require(node, is_member != node_is_removed(node->node),
                       "it is wrong about its own removal");
    FOR_EACH_NODE (peer, node_set_up_to(sim->node_count) & ~node_set_of(node->number)) {
        if (is_member && is_named(head, &sim->nodes[peer])) {
            continue;
        }
        for (unsigned lane = 0; lane < MACHINE_LANES; lane++) {
            sim_roster_require(node,
                               sim_link_life(sim, node->number, peer, lane) == 0 ||
                                   !peers_is_up(node->node->peers, peer, lane),
                               "it has a link with a key that its roster lacks");
        }
    }
}

static void note_configuration(struct sim *sim, const struct group *group)
{
    struct sim_rosters *rosters = &sim->rosters;
    const node_set named = roster_with_role(&rosters->draft.head, ROSTER_VOTER);
    const node_set before = rosters->voters;
    rosters->configuration_index = group->configuration_index;
    rosters->voters = 0;
    memset(rosters->ids, 0, sizeof rosters->ids);
    for (uint32_t i = 0; i < group->member_count; i++) {
        const unsigned number = raft_id_node(group->members[i].raft_id);
        rosters->ids[number] = group->members[i].raft_id;
        rosters->voters |= group->members[i].role == DISK_ROLE_VOTER ? node_set_of(number) : 0;
    }
    rosters->changes += rosters->voters != before;
    rosters->swaps += (rosters->voters & ~before & ~named) != 0;
}

/* The leader has just appended it. */
static void check_change(struct sim_node *node)
{
    const struct group *group = node->node->group;
    const node_set before = node->sim->rosters.voters, after = group_voters(group);
    const unsigned wanted =
        node_set_count(roster_with_role(node_roster_head(node->node), ROSTER_VOTER));
    FOR_EACH_NODE (number, before & ~after) {
        sim_roster_require(
            node, membership_find_node(group, number) == NULL || node_set_count(after) >= wanted,
            "it takes a vote before the successor has one");
    }
    if (after != before) {
        sim_roster_require(node, node_set_count(before) > 1 || group->member_count >= wanted,
                           "as the sole voter it does not wait for all newcomers");
        sim_rosters_aim(node);
    }
}

static void check_entry_key(struct sim_node *node, uint64_t index)
{
    struct group *group = node->node->group;
    struct log_view view;
    if (log_fetch(group->log, index, group->apply_scratch, &view) != STATUS_OK ||
        view.type != LOG_COMMAND || view.entry.world == GROUP_ROSTER_WORLD) {
        return;
    }
    const struct group_entry *entry = &view.entry;
    const struct seal_context context =
        seal_context_delta(entry->world, entry->epoch, entry->part, entry->parts);
    sim_roster_require(node,
                       seal_verify_body(&node->sim->rosters.old_keys, &context, entry->nonce,
                                        view.body, view.body_bytes, entry->tag) != STATUS_OK,
                       "an entry from after a rotation opens with the older keys");
}

/* The program's state says when it was written. */
static void check_page_key(struct sim_node *node)
{
    const struct sim_rosters *rosters = &node->sim->rosters;
    const struct store_holder checkpoint = sim_map_of(store_superblock(node->node->store));
    struct abi_info info;
    if (node->node->filling || !sim_page_peek(node, 0, &info, sizeof info) || info.heap_base == 0) {
        return;
    }
    const uint32_t page = (uint32_t)((info.heap_base - ABI_WORLD_BASE) / SIM_PAGE_BYTES);
    const struct seal_context context = seal_context_page(1, page);
    struct store_page_reference found;
    union {
        uint8_t bytes[SIM_PAGE_BYTES];
        struct sim_state state;
    } plain;
    if (sim_map_find(node, &checkpoint, page, &found) && found.slot != 0 &&
        seal_open_body(&rosters->old_keys, &context, found.nonce,
                       node->disk.bytes + store_slot_offset(node->node->store, found.slot),
                       SIM_PAGE_BYTES, found.tag, plain.bytes) == STATUS_OK) {
        sim_roster_require(node, plain.state.times.true_ns <= rosters->rotated_ns,
                           "a page from after a rotation opens with the older keys");
    }
}

static void check_keys(struct sim_node *node)
{
    const struct group *group = node->node->group;
    const uint64_t superblock = store_superblock(node->node->store)->sequence;
    if (group->led && group->applied_index != node->member.checked_entry &&
        group->applied_index > node->sim->rosters.rotated_index) {
        node->member.checked_entry = group->applied_index;
        check_entry_key(node, group->applied_index);
    }
    if (superblock != node->checked_superblock) {
        check_page_key(node);
    }
}

void sim_check_roster(struct sim_node *node)
{
    struct sim_rosters *rosters = &node->sim->rosters;
    const struct group *group = node->node->group;
    check_generation(node);
    check_links(node);
    if (group->configuration_index > rosters->configuration_index) {
        note_configuration(node->sim, group);
    }
    if (!sim_serving(node)) {
        return;
    }
    if (node->member.is_new) {
        node->known_id = group->raft_id;
        node->member.is_new = group->joining || rosters->ids[node->number] != group->raft_id;
    }
    const uint64_t change = group->raft.configuration_uncommitted_index;
    if (group->led && change != 0 && change != node->member.checked_change &&
        group->configuration_index == rosters->configuration_index) {
        node->member.checked_change = change;
        check_change(node);
    }
    if (change > rosters->configuration_index && change > node->sim->committed_index &&
        group->raft.configuration_committed_index == rosters->configuration_index &&
        rosters->ids[node->number] == group->raft_id) {
        sim_roster_require(node,
                           !node_set_has(rosters->voters & ~group_voters(group), node->number),
                           "it has the uncommitted entry that takes its vote");
    }
    if (rosters->rotated_ns != 0) {
        check_keys(node);
    }
}
