/* Whole nodes under a roster: who counts for a majority or a capability, and where the world runs.
 * All times are virtual. */
#include "tests/unit/replicate/roster_test.h"

#include "replicate/world/world_internal.h"

#define DAY_NS (86400 * 1000000000ull)

static void pass_seconds(unsigned seconds)
{
    for (unsigned ms = 0; ms < seconds * 1000; ms += 10) {
        FOR_EACH_NODE (number, node_set_up_to(NODES_MAX)) {
            nodes->node[number].fake.now_ns += 9000000;
        }
        turn();
    }
}

static void add_spares(void)
{
    set_member(2, ROSTER_SPARE, 2);
    set_member(3, ROSTER_SPARE, 3);
    commit();
}

static void start_spare(uint8_t number)
{
    install(&nodes->node[number], number);
    RUN_UNTIL(is_ready(&nodes->node[number]));
}

/* --- Who counts --- */

TEST(test_members_absent_spares_withdraw_no_capability_and_delay_no_point, set_up_one,
     nodes_tear_down)
{
    add_spares();
    assert_int_equal(node_capabilities(leader()->node), leader()->node->release.capabilities);
    RUN_UNTIL(strstr(ask(leader(), "moments keep 7 first"), "kept 1") != NULL);
}

TEST(test_members_absent_voter_withdraws_capabilities_but_keeps_large_epochs, set_up_three,
     nodes_tear_down)
{
    commit();
    nodes_power_cut(follower(0));
    assert_progress();
    assert_int_equal(node_capabilities(leader()->node), 0);
    assert_true(node_common_capabilities(leader()->node, ABSENT_AS_LAST_OR_NONE) != 0);
}

TEST(test_members_spare_counts_as_it_was_until_its_number_has_a_new_holder, set_up_one,
     nodes_tear_down)
{
    add_spares();
    nodes->node[2].fake.machine.lacks_for_programs = "SSE4.2";
    start_spare(2);
    nodes_power_cut(&nodes->node[2]);
    assert_progress();
    assert_false(node_capabilities(leader()->node) & CAPABILITY_PROGRAMS);
    set_member(2, ROSTER_SPARE, 22);
    commit();
    assert_true(node_capabilities(leader()->node) & CAPABILITY_PROGRAMS);
}

static void restart_as(struct nodes_node *node, bool is_dedicated)
{
    nodes_power_cut(node);
    node->fake.machine.is_dedicated = is_dedicated;
    nodes_power_on(node);
    assert_progress();
}

TEST(test_members_short_timers_need_all_nodes_and_outlast_a_death, set_up_three, nodes_tear_down)
{
    restart_as(&nodes->node[1], true);
    restart_as(&nodes->node[2], true);
    assert_false(node_all_are_dedicated(nodes->node[1].node));
    restart_as(&nodes->node[3], true);
    nodes_power_cut(&nodes->node[3]);
    assert_progress();
    assert_true(node_all_are_dedicated(nodes->node[1].node));
}

static uint64_t today_ns(void *context)
{
    const struct fake_machine *fake = context;
    return CLOCK_REAL_NS_MIN + DAY_NS * (fake->node == 1 ? 1 : 9) + fake->now_ns;
}

TEST(test_members_clocks_of_spares_do_not_outvote_the_voter, set_up_one, nodes_tear_down)
{
    FOR_EACH_NODE (number, node_set_up_to(NODES_MAX)) {
        nodes->node[number].fake.machine.wall_clock_ns = today_ns;
    }
    reboot(leader());
    add_spares();
    start_spare(2);
    start_spare(3);
    pass_seconds(3);
    assert_false(nodes_said(leader(), "the clock below"));
    assert_true(nodes_said(&nodes->node[2], "the clock below node 2"));
}

TEST(test_members_sole_voter_with_a_spare_never_gives_up_its_disk, set_up_one, nodes_tear_down)
{
    add_spares();
    start_spare(2);
    struct nodes_node *sole = leader();
    const uint64_t id = nodes_raft_id(sole);
    node_await_rejoin(sole->node, "a peer asks for it");
    pass_seconds(3);
    reboot(sole);
    assert_int_equal(nodes_raft_id(leader()), id);
}

TEST(test_members_small_newcomer_passes_a_large_epoch_by_a_checkpoint, set_up_one, nodes_tear_down)
{
    static uint8_t content[64 * ABI_PAGE_BYTES];
    struct nodes_node *small = &nodes->node[2];
    uint32_t first, end;
    small->fake.machine.entropy(&small->fake, content, sizeof content);
    node_world_heap(leader()->node, &first, &end);
    RUN_UNTIL(node_world_give(leader()->node, ABI_WORLD_BASE + (first + 100ull) * ABI_PAGE_BYTES,
                              content, sizeof content));
    assert_progress();
    add_spares();
    nodes->asleep = true; /* so no checkpoint comes by itself */
    install(small, 2);
    small->node->world->epoch_pages_max = 32;
    RUN_UNTIL(world_committed_record(small->node->world)->epoch >= nodes->committed);
    RUN_UNTIL(is_ready(small));
    assert_true(nodes_said(leader(), "is offered the checkpoint"));
}

/* --- Where the world runs --- */

static void set_lead(const struct nodes_node *node, enum roster_lead lead)
{
    nodes->asleep = true;
    draft.head.nodes[node->number - 1].lead = (uint8_t)lead;
    commit();
}

static void move_to(const struct nodes_node *node)
{
    RUN_UNTIL(strcmp(ask(leader(), "move %u", node->number), "ok\n") == 0);
    RUN_UNTIL(nodes_host(nodes) == node);
}

TEST(test_placement_move_to_a_node_without_a_vote_is_refused_with_the_reason, set_up_one,
     nodes_tear_down)
{
    add_spares();
    start_spare(2);
    set_member(3, ROSTER_LEAVING, 3);
    commit();
    ASSERT_HAS(ask(leader(), "move 2"), "is a spare");
    ASSERT_HAS(ask(leader(), "move 3"), "is leaving");
    ASSERT_HAS(ask(leader(), "move 4"), "no such node");
    ASSERT_HAS(ask(leader(), "move 4294967297"), "no such node");
}

TEST(test_placement_avoided_node_hands_the_world_on_and_loses_elections, set_up_three,
     nodes_tear_down)
{
    const struct nodes_node *avoided = leader();
    set_lead(avoided, ROSTER_LEAD_AVOID);
    for (unsigned round = 0; round < 6; round++) {
        pass_seconds(2);
        struct nodes_node *killed = leader();
        assert_ptr_not_equal(killed, avoided);
        nodes_power_cut(killed);
        assert_ptr_not_equal(leader(), avoided);
        nodes_power_on(killed);
    }
}

TEST(test_placement_avoided_node_runs_the_world_while_no_other_can, set_up_three, nodes_tear_down)
{
    struct nodes_node *wanted = leader();
    set_lead(follower(0), ROSTER_LEAD_AVOID);
    set_lead(follower(1), ROSTER_LEAD_AVOID);
    nodes_power_cut(wanted);
    const struct nodes_node *avoided = leader();
    pass_seconds(31);
    assert_false(nodes_said(avoided, "hands the world"));
    nodes_power_on(wanted);
    RUN_UNTIL(nodes_host(nodes) == wanted);
}

TEST(test_placement_avoided_node_does_not_return_the_world_to_its_giver, set_up_three,
     nodes_tear_down)
{
    const struct nodes_node *avoided = follower(0);
    set_lead(avoided, ROSTER_LEAD_AVOID);
    for (unsigned round = 0; round < 2; round++) {
        pass_seconds(1);
        const struct nodes_node *giver = leader();
        move_to(avoided);
        RUN_UNTIL(leader() != avoided);
        assert_ptr_not_equal(leader(), giver);
    }
}

TEST(test_placement_flapping_preferred_node_gets_the_world_once, set_up_three, nodes_tear_down)
{
    struct nodes_node *preferred = follower(0);
    set_lead(preferred, ROSTER_LEAD_PREFER);
    for (unsigned life = 0; life < 3; life++) {
        nodes_power_cut(preferred);
        pass_seconds(2);
        nodes_power_on(preferred);
        pass_seconds(25);
        assert_ptr_not_equal(leader(), preferred);
        pass_seconds(10);
        assert_int_equal(leader() == preferred, life == 0);
    }
    pass_seconds(30);
    assert_ptr_equal(leader(), preferred);
}

TEST(test_placement_owners_choice_holds_idly_until_the_preferences_change, set_up_three,
     nodes_tear_down)
{
    const struct nodes_node *preferred = follower(0), *avoided = follower(1);
    set_lead(preferred, ROSTER_LEAD_PREFER);
    set_lead(avoided, ROSTER_LEAD_AVOID);
    pass_seconds(1);
    assert_string_equal(ask(avoided, "stay"), "ok\n");
    move_to(avoided);
    pass_seconds(2);
    const uint64_t epoch = nodes->committed;
    pass_seconds(40);
    assert_ptr_equal(leader(), avoided);
    assert_int_equal(nodes->committed, epoch);
    set_lead(avoided, ROSTER_LEAD_ANY);
    RUN_UNTIL(nodes_host(nodes) == preferred);
}

int main(int argc, char **argv)
{
    if (argc > 1) {
        cmocka_set_test_filter(argv[1]);
    }
    return tests_run(NULL, NULL);
}
