/* A node that computes wrong results runs the world only if no sound voter can
 * (replicate/node/node_soundness.h). */
#include <stdio.h>
#include <string.h>

#include "tests/unit/support/node_set_up.h"
#include "tests/unit/support/test.h"

enum { TURNS = 100000, WATCH_TURNS = 4000, SEED = 5 };

static int set_up(void **state)
{
    (void)state;
    return nodes_start(3, SEED);
}

static unsigned host(void)
{
    return nodes_host(nodes) == NULL ? 0 : nodes_host(nodes)->number;
}

static void await_host(unsigned number)
{
    for (unsigned turn = 0; host() != number; turn++) {
        assert_true(turn < TURNS);
        nodes_turn(nodes);
    }
}

static void move(unsigned number)
{
    char line[16];
    (void)snprintf(line, sizeof line, "move %u", number);
    assert_string_equal(nodes_ask(nodes_host(nodes), line), "ok\n");
    await_host(number);
    assert_true(nodes_run(nodes, TURNS, nodes_whole));
}

static void restart(unsigned number, bool is_sound)
{
    nodes_power_cut(&nodes->node[number]);
    nodes_power_on(&nodes->node[number]);
    if (!is_sound) {
        node_soundness_deny(nodes->node[number].node);
    }
}

/* The world runs on node 1. */
static void begin(node_set unsound)
{
    move(1);
    FOR_EACH_NODE (number, unsound) {
        restart(number, false);
        assert_true(nodes_run(nodes, TURNS, nodes_whole));
    }
}

/* The world never runs elsewhere, and in the end on that node. */
static void assert_runs_only_on(unsigned number)
{
    for (unsigned turn = 0; turn < WATCH_TURNS || (host() != number && turn < TURNS); turn++) {
        nodes_turn(nodes);
        assert_true(host() == 0 || host() == number);
    }
    assert_int_equal(host(), number);
}

TEST(test_soundness_unsound_node_says_so_and_leaves_the_election, set_up, nodes_tear_down)
{
    begin(node_set_of(2));
    assert_non_null(strstr(nodes_ask(&nodes->node[2], "status"), "condition kind wrong-results"));
    assert_null(strstr(nodes_ask(&nodes->node[3], "status"), "wrong-results"));
    assert_int_equal(node_best_target(nodes->node[1].node), 3);
    nodes_forget_lines(&nodes->node[2]);
    nodes_power_cut(&nodes->node[1]);
    assert_runs_only_on(3);
    assert_false(nodes_said(&nodes->node[2], "this node leads"));
}

TEST(test_soundness_unsound_node_with_longest_log_hands_over, set_up, nodes_tear_down)
{
    begin(node_set_of(2));
    nodes_power_cut(&nodes->node[3]);
    const uint64_t committed = nodes->committed;
    (void)nodes_run(nodes, WATCH_TURNS, NULL);
    assert_true(nodes->committed > committed);
    nodes_power_cut(&nodes->node[1]);
    restart(3, true);
    assert_runs_only_on(3);
    assert_true(nodes_said(&nodes->node[2], "leaves the world to node 3, which is sound"));
}

TEST(test_soundness_unsound_node_leads_until_a_sound_one_returns, set_up, nodes_tear_down)
{
    begin(node_set_of(2) | node_set_of(3));
    nodes_power_cut(&nodes->node[1]);
    assert_true(nodes_run(nodes, TURNS, nodes_whole));
    assert_runs_only_on(host());
    restart(1, true);
    await_host(1);
    assert_runs_only_on(1);
}

TEST(test_soundness_only_sound_node_can_hand_over_for_its_restart, set_up, nodes_tear_down)
{
    begin(node_set_of(2) | node_set_of(3));
    move(2);
    assert_runs_only_on(2);
    restart(1, true);
    await_host(1);
}

TEST(test_soundness_move_to_unsound_node_goes_on_to_a_sound_one, set_up, nodes_tear_down)
{
    begin(node_set_of(2));
    assert_string_equal(nodes_ask(nodes_host(nodes), "move 2"), "ok\n");
    for (unsigned turn = 0; host() == 1 && turn < TURNS; turn++) {
        nodes_turn(nodes);
    }
    assert_runs_only_on(3);
}

TEST(test_soundness_world_returns_to_a_sound_node_that_stays_up, set_up, nodes_tear_down)
{
    begin(node_set_of(2) | node_set_of(3));
    move(2);
    nodes->asleep = true;
    await_host(1);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
