/* A world never resumes on a processor with fewer features than it has seen
 * (replicate/node/node_features.h). */
#include <stdio.h>
#include <string.h>

#include "tests/unit/support/node_set_up.h"
#include "tests/unit/support/test.h"

enum { TURNS = 20000, WATCH_TURNS = 4000, SEED = 5 };

/* Sets of include/disk/cpu_features.h. UNSET: the node records none. */
enum { UNSET = 0, LESSER = 1, GREATER = LESSER | 2, WITH_FMA = LESSER | 8 };

static int set_up(void **state)
{
    (void)state;
    nodes = nodes_create(3, SEED);
    nodes_use_programs_abi(nodes);
    return 0;
}

static bool answers(unsigned number, const char *line, const char *text)
{
    return strstr(nodes_ask(&nodes->node[number], line), text) != NULL;
}

static void restart(unsigned number, uint64_t features)
{
    nodes_power_cut(&nodes->node[number]);
    nodes_power_on(&nodes->node[number]);
    if (features != UNSET) {
        node_features_set(nodes->node[number].node, features);
    }
}

static unsigned host(void)
{
    return nodes_host(nodes) == NULL ? 0 : nodes_host(nodes)->number;
}

/* Returns when that node has committed an epoch. */
static void move(unsigned number)
{
    char line[16];
    (void)snprintf(line, sizeof line, "move %u", number);
    assert_true(answers(host(), line, "ok"));
    for (unsigned turn = 0;
         host() != number ||
         world_committed_record(nodes_host(nodes)->node->world)->host_node != number;
         turn++) {
        assert_true(turn < TURNS);
        nodes_turn(nodes);
    }
    assert_true(nodes_run(nodes, TURNS, nodes_whole));
}

/* All three have `features`, and the world has run on node 1 last. */
static void begin(uint64_t features)
{
    for (unsigned number = 1; number <= 3; number++) {
        restart(number, features);
    }
    assert_true(nodes_run(nodes, TURNS, nodes_whole));
    move(1);
}

/* The world never runs elsewhere, and in the end on that node; 0: on none. */
static void assert_runs_only_on(unsigned number)
{
    for (unsigned turn = 0; turn < WATCH_TURNS || (host() != number && turn < TURNS); turn++) {
        nodes_turn(nodes);
        assert_true(host() == 0 || host() == number);
    }
    assert_int_equal(host(), number);
}

TEST(test_features_lesser_node_votes_and_is_no_target, set_up, nodes_tear_down)
{
    begin(GREATER);
    restart(2, LESSER);
    assert_true(nodes_run(nodes, TURNS, nodes_whole));
    assert_true(answers(2, "status", "features missing pclmulqdq\n"));
    assert_true(nodes_said(&nodes->node[2], "its processor lacks pclmulqdq"));
    assert_false(answers(3, "status", "features missing"));
    assert_true(answers(1, "move 2", "error BUSY"));
    nodes_power_cut(&nodes->node[1]);
    assert_runs_only_on(3);
}

TEST(test_features_lesser_node_with_longest_log_hands_over, set_up, nodes_tear_down)
{
    begin(GREATER);
    restart(2, LESSER);
    nodes_power_cut(&nodes->node[3]);
    const uint64_t committed = nodes->committed;
    (void)nodes_run(nodes, WATCH_TURNS, NULL);
    assert_true(nodes->committed > committed);
    nodes_power_cut(&nodes->node[1]);
    restart(3, GREATER);
    assert_runs_only_on(3);
    assert_true(nodes_said(&nodes->node[2], "offers the leadership to node 3"));
}

TEST(test_features_cold_start_on_lesser_nodes_waits_for_owner, set_up, nodes_tear_down)
{
    begin(GREATER);
    for (unsigned number = 1; number <= 3; number++) {
        restart(number, LESSER);
    }
    assert_runs_only_on(0);
    assert_true(answers(2, "accept-features", "ok"));
    assert_runs_only_on(2);
    assert_false(answers(3, "status", "features missing"));
}

TEST(test_features_of_later_leader_are_added, set_up, nodes_tear_down)
{
    begin(LESSER);
    restart(2, GREATER);
    assert_true(nodes_run(nodes, TURNS, nodes_whole));
    assert_false(answers(1, "status", "features missing"));
    move(2);
    assert_true(answers(1, "status", "features missing pclmulqdq\n"));
}

TEST(test_features_that_need_avx_do_not_count_without_it, set_up, nodes_tear_down)
{
    begin(WITH_FMA);
    restart(2, LESSER);
    assert_true(nodes_run(nodes, TURNS, nodes_whole));
    assert_false(answers(2, "status", "features missing"));
}

TEST(test_features_of_older_record_are_those_of_its_writer, set_up, nodes_tear_down)
{
    begin(UNSET);
    nodes_power_cut(&nodes->node[1]);
    restart(2, LESSER);
    restart(3, LESSER);
    assert_runs_only_on(0);
    restart(1, GREATER);
    assert_runs_only_on(1);
}

TEST(test_features_older_record_resumes_without_its_writer, set_up, nodes_tear_down)
{
    begin(UNSET);
    nodes_power_cut(&nodes->node[1]);
    restart(2, LESSER);
    restart(3, LESSER);
    assert_true(nodes_run(nodes, TURNS, nodes_whole));
}

int main(void)
{
    return tests_run(NULL, NULL);
}
