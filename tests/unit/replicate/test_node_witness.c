/* Whole nodes with a witness. The simulator has its failovers. All times are virtual. */
#include "tests/unit/replicate/roster_test.h"

#include "consensus/group_roster.h"

static void set_lead(const struct nodes_node *node, enum roster_lead lead)
{
    draft.head.nodes[node->number - 1].lead = (uint8_t)lead;
    commit();
}

static void pass_turns(unsigned count)
{
    for (unsigned at = 0; at < count; at++) {
        turn();
    }
}

TEST(test_witness_hands_the_world_on_and_refuses_a_move, set_up_three, nodes_tear_down)
{
    const struct nodes_node *witness = leader();
    set_lead(witness, ROSTER_LEAD_NEVER);
    RUN_UNTIL(leader() != witness);
    ASSERT_HAS(ask(leader(), "move %u", witness->number), "is a witness");
    RUN_UNTIL(is_ready(witness));
}

TEST(test_witness_majority_waits_for_a_full_node, set_up_three, nodes_tear_down)
{
    struct nodes_node *full = leader();
    const struct nodes_node *one = follower(0), *other = follower(1);
    set_lead(one, ROSTER_LEAD_NEVER);
    set_lead(other, ROSTER_LEAD_NEVER);
    assert_progress();
    nodes_power_cut(full);
    RUN_UNTIL(one->node->leading || other->node->leading);
    pass_turns(1000);
    assert_false(world_hosting(one->node->world) || world_hosting(other->node->world));
    nodes_power_on(full);
    RUN_UNTIL(world_hosting(full->node->world));
}

TEST(test_witness_is_refused_for_the_last_full_voter, set_up_three, nodes_tear_down)
{
    FOR_EACH_NODE (number, node_set_up_to(3)) {
        assert_null(roster_check_head(&draft.head));
        draft.head.nodes[number - 1].lead = ROSTER_LEAD_NEVER;
    }
    ASSERT_HAS(roster_check_head(&draft.head), "no witness");
}

TEST(test_witness_machine_changes_no_timers_and_no_capabilities, set_up_three, nodes_tear_down)
{
    set_lead(&nodes->node[3], ROSTER_LEAD_NEVER);
    nodes->node[3].fake.machine.lacks_for_programs = "smap";
    FOR_EACH_NODE (number, node_set_up_to(3)) {
        assert_progress();
        nodes->node[number].fake.machine.is_dedicated = number != 3;
        reboot(&nodes->node[number]);
    }
    assert_progress();
    FOR_EACH_NODE (number, node_set_up_to(3)) {
        RUN_UNTIL(node_all_are_dedicated(nodes->node[number].node));
    }
    RUN_UNTIL((node_capabilities(leader()->node) & CAPABILITY_PROGRAMS) != 0);
    set_lead(&nodes->node[3], ROSTER_LEAD_AVOID);
    assert_false(node_all_are_dedicated(leader()->node));
    assert_false(node_capabilities(leader()->node) & CAPABILITY_PROGRAMS);
}

TEST(test_witness_without_a_vote_replaces_no_voter, set_up_three, nodes_tear_down)
{
    const unsigned self = leader()->number, dead = follower(0)->number;
    const unsigned witness = follower(1)->number;
    struct group *group = leader()->node->group;
    struct roster_head head = draft.head;
    head.spare_after_s = 1;
    head.nodes[self - 1].role = head.nodes[witness - 1].role = ROSTER_SPARE;
    head.nodes[self - 1].lead = head.nodes[witness - 1].lead = ROSTER_LEAD_NEVER;
    nodes_power_cut(&nodes->node[dead]);
    pass_turns(3000);
    group_set_roster(group, &head);
    assert_int_equal(group_wanted_voters(group), node_set_of(dead));
    head.nodes[witness - 1].lead = ROSTER_LEAD_ANY;
    group_set_roster(group, &head);
    assert_int_equal(group_wanted_voters(group), node_set_of(witness));
}

int main(int argc, char **argv)
{
    if (argc > 1) {
        cmocka_set_test_filter(argv[1]);
    }
    return tests_run(NULL, NULL);
}
