/* consensus/awake.h, and what it is for: a node that was held up takes nobody for silent. */

#include "consensus/awake.h"
#include "tests/unit/support/group_cluster.h"
#include "tests/unit/support/test.h"

TEST(test_awake_counts_what_passes_between_looks)
{
    struct awake awake = {0};
    awake_begin(&awake, 1000, 50);
    assert_int_equal(awake_look(&awake, 1040), 1040);
    assert_int_equal(awake_look(&awake, 1090), 1090);
    assert_int_equal(awake.held_ups, 0);
}

TEST(test_awake_counts_a_pulse_of_a_hold_up)
{
    struct awake awake = {0};
    awake_begin(&awake, 1000, 50);
    assert_int_equal(awake_look(&awake, 1500), 1050);
    assert_int_equal(awake_look(&awake, 1510), 1060);
    assert_int_equal(awake.held_ups, 1);
    assert_int_equal(awake.held_up_ns, 450);
}

TEST(test_awake_never_goes_back)
{
    struct awake awake = {0};
    awake_begin(&awake, 1000, 50);
    assert_int_equal(awake_look(&awake, 1020), 1020);
    assert_int_equal(awake_look(&awake, 1010), 1020);
    assert_int_equal(awake_look(&awake, 1030), 1030);
}

TEST(test_awake_tells_machine_time)
{
    struct awake awake = {0};
    awake_begin(&awake, 1000, 50);
    (void)awake_look(&awake, 1500);
    assert_int_equal(awake_machine_ns(&awake, 1070), 1520);
    assert_int_equal(awake_machine_ns(&awake, 900), 1500);
    assert_int_equal(awake_look_due_ns(&awake), 1550);
}

static void hold(struct cluster *cluster, struct cluster_node *node, bool held)
{
    node->held = held;
    for (unsigned other = 1; other <= cluster->count; other++) {
        for (unsigned lane = 0; lane < MACHINE_LANES; lane++) {
            cluster->links.pipes[other][node->number][lane].stopped = held;
        }
    }
}

/* The leader spoke all the while; what it said is told only when the node has looked at its clock. */
TEST(test_group_follower_that_was_held_up_does_not_stand)
{
    for (uint64_t seed = 200; seed < 210; seed++) {
        struct cluster *cluster = cluster_elected(3, seed);
        struct cluster_node *leader = cluster_leader(cluster);
        struct cluster_node *follower = cluster_follower(cluster, leader, seed % 2);
        cluster_run(cluster, 100);
        uint64_t detections = cluster_facts(follower).detections;
        hold(cluster, follower, true);
        cluster_run(cluster, 5 * CLUSTER_ELECTION_MS);
        follower->held = false;
        cluster_run(cluster, 1); /* it ticks, and hears nothing yet */
        hold(cluster, follower, false);
        cluster_run(cluster, 3 * CLUSTER_ELECTION_MS);
        assert_int_equal(cluster_facts(follower).detections, detections);
        assert_true(cluster_facts(follower).held_ups >= 1);
        assert_ptr_equal(cluster_leader(cluster), leader);
        cluster_destroy(cluster);
    }
}

/* A leader that hears its followers again as soon as it runs still leads, if nobody took its place. */
TEST(test_group_leader_that_was_held_up_for_less_than_a_timeout_leads_on)
{
    for (uint64_t seed = 220; seed < 230; seed++) {
        struct cluster *cluster = cluster_elected(3, seed);
        struct cluster_node *leader = cluster_leader(cluster);
        cluster_run(cluster, 100);
        uint64_t term = cluster_facts(leader).term;
        hold(cluster, leader, true);
        cluster_run(cluster, CLUSTER_ELECTION_MS - 2 * CLUSTER_HEARTBEAT_MS);
        leader->held = false;
        cluster_run(cluster, 1);
        hold(cluster, leader, false);
        cluster_run(cluster, 3 * CLUSTER_ELECTION_MS);
        assert_ptr_equal(cluster_leader(cluster), leader);
        assert_int_equal(cluster_facts(leader).term, term);
        cluster_destroy(cluster);
    }
}

int main(void)
{
    return tests_run(NULL, NULL);
}
