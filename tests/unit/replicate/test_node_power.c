/* A node's first start and its end in order (node_set_first, node_leave), on whole nodes in virtual
 * time. */
#include <string.h>

#include "tests/unit/support/node_set_up.h"
#include "tests/unit/support/test.h"

enum { TURNS = 20000, FIRST_INCARNATION = 101 };

static struct boot_first first;

static int set_up(void **state)
{
    (void)state;
    nodes = nodes_create(3, 7);
    first = (struct boot_first){0};
    for (unsigned number = 1; number <= nodes->count; number++) {
        first.incarnations[number - 1] = FIRST_INCARNATION + number - 1;
    }
    return 0;
}

static void blank(struct nodes_node *node)
{
    memset(node->fake.disk.current, 0, NODES_DISK_BYTES);
    memset(node->fake.disk.durable, 0, NODES_DISK_BYTES);
}

static void power_on_all(void)
{
    nodes_power_on_all();
}

TEST(test_node_first_start_of_blank_disks_is_a_cluster, set_up, nodes_tear_down)
{
    for (unsigned number = 1; number <= nodes->count; number++) {
        blank(&nodes->node[number]);
    }
    nodes->first = &first;
    power_on_all();
    assert_true(nodes_run(nodes, TURNS, nodes_whole));
    assert_int_equal(nodes_raft_id(&nodes->node[2]), raft_id_make(2, FIRST_INCARNATION + 1));
}

/* Somebody has forgotten to choose it at once: no disk may start the cluster yet. */
TEST(test_node_first_start_of_disks_that_were_never_admitted_is_a_cluster, set_up, nodes_tear_down)
{
    for (unsigned number = 1; number <= nodes->count; number++) {
        blank(&nodes->node[number]);
    }
    power_on_all();
    assert_false(nodes_run(nodes, 2000, nodes_whole));
    for (unsigned number = 1; number <= nodes->count; number++) {
        nodes_power_cut(&nodes->node[number]);
    }
    nodes->first = &first;
    power_on_all();
    assert_true(nodes_run(nodes, TURNS, nodes_whole));
}

/* NO-AMNESIA: a disk that was lost is replaced, and somebody chooses the first start again. */
TEST(test_node_first_start_in_a_cluster_that_has_begun_joins_as_a_stranger, set_up, nodes_tear_down)
{
    power_on_all();
    assert_true(nodes_run(nodes, TURNS, nodes_whole));
    struct nodes_node *lost = &nodes->node[2];
    uint64_t old_id = nodes_raft_id(lost);
    nodes_power_cut(lost);
    blank(lost);
    nodes->first = &first;
    nodes_power_on(lost);
    assert_true(nodes_run(nodes, TURNS, nodes_whole));
    assert_int_not_equal(nodes_raft_id(lost), old_id);
}

TEST(test_node_first_start_leaves_a_disk_with_a_state_alone, set_up, nodes_tear_down)
{
    power_on_all();
    assert_true(nodes_run(nodes, TURNS, nodes_whole));
    uint64_t committed = nodes->committed;
    for (unsigned number = 1; number <= nodes->count; number++) {
        nodes_power_cut(&nodes->node[number]);
    }
    nodes->first = &first;
    power_on_all();
    assert_true(nodes_run(nodes, TURNS, nodes_whole)); /* DURABLE is checked there */
    assert_true(nodes->committed >= committed);
    assert_true(nodes_said(&nodes->node[1], "is not blank and stays as it is"));
}

TEST(test_node_leaving_host_gives_the_world_away_first, set_up, nodes_tear_down)
{
    power_on_all();
    assert_true(nodes_run(nodes, TURNS, nodes_whole));
    struct nodes_node *host = nodes_host(nodes);
    assert_false(node_leave(host->node));
    for (unsigned turn = 0; turn < TURNS && !node_leave(host->node); turn++) {
        nodes_turn(nodes);
    }
    assert_true(node_leave(host->node));
    assert_int_equal(host->node->move.state, MOVE_DONE);
    assert_ptr_not_equal(nodes_host(nodes), host);
}

TEST(test_node_leaving_standby_may_go_at_once, set_up, nodes_tear_down)
{
    power_on_all();
    assert_true(nodes_run(nodes, TURNS, nodes_whole));
    unsigned standby = nodes_host(nodes)->number % nodes->count + 1;
    assert_true(node_leave(nodes->node[standby].node));
}

TEST(test_node_leaving_host_that_nobody_can_follow_may_go, set_up, nodes_tear_down)
{
    power_on_all();
    assert_true(nodes_run(nodes, TURNS, nodes_whole));
    struct nodes_node *host = nodes_host(nodes);
    for (unsigned number = 1; number <= nodes->count; number++) {
        if (number != host->number) {
            nodes_power_cut(&nodes->node[number]);
        }
    }
    nodes_turn(nodes);
    assert_true(node_leave(host->node));
}

int main(void)
{
    return tests_run(NULL, NULL);
}
