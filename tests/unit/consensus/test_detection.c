/* How long a dead leader is waited for, in virtual time: real groups with the default timers. */
/* Set: slow. */
#include <stdio.h>

#include "consensus/limits.h"
#include "consensus/timers.h"
#include "tests/unit/support/group_cluster.h"
#include "tests/unit/support/test.h"

/* At worst a leader dies just after its beat. An election takes some messages and two flushes. */
enum { ELECTION_MS_MAX = 25 };
enum { BEHIND_MS_MAX = TIMERS_HEARTBEAT_MS + TIMERS_STALL_MS + ELECTION_MS_MAX };

static struct cluster *with_default_timers(uint64_t seed)
{
    struct cluster *cluster = cluster_create(3, seed);
    for (unsigned number = 1; number <= cluster->count; number++) {
        struct cluster_node *node = &cluster->nodes[number];
        cluster_power_cut(node);
        node->boot.heartbeat_ms = BOOT_CONFIG_HEARTBEAT_MS;
        node->boot.election_timeout_ms = BOOT_CONFIG_ELECTION_TIMEOUT_MS;
        cluster_power_on(node);
    }
    assert_true(cluster_until(cluster, cluster_has_leader, 5000));
    return cluster;
}

static void work_for(struct cluster *cluster, unsigned ms)
{
    for (unsigned passed = 0; passed < ms; passed += 50) {
        cluster_submit_some(cluster, 1, 100);
        cluster_run(cluster, 50);
    }
}

/* What one node sends to another stays under way. */
static void hold_back(struct cluster *cluster, unsigned from, unsigned to, bool held)
{
    for (unsigned lane = 0; lane < MACHINE_LANES; lane++) {
        cluster->links.pipes[from][to][lane].stopped = held;
    }
}

static unsigned ms_without_leader(struct cluster *cluster)
{
    unsigned ms = 0;
    for (; !cluster_has_leader(cluster) && ms < 5000; ms++) {
        cluster_run(cluster, 1);
    }
    return ms;
}

TEST(test_detection_of_a_dead_leader_takes_one_timeout)
{
    enum { DEATHS = 20 };
    unsigned split = 0;
    for (uint64_t seed = 300; seed < 300 + DEATHS; seed++) {
        struct cluster *cluster = with_default_timers(seed);
        work_for(cluster, TIMERS_LEARN_MS + 500);
        cluster_power_cut(cluster_leader(cluster));
        unsigned ms = ms_without_leader(cluster);
        printf("%u ms without a leader\n", ms);
        split += ms > BEHIND_MS_MAX;
        cluster_destroy(cluster);
    }
    assert_int_equal(split, 0);
}

/* Of a dead leader's silence nobody learns patience: neither who stood in vain, nor by its return. */
TEST(test_detection_stays_as_quick_after_many_deaths)
{
    enum { DEATHS = 40 };
    unsigned late = 0;
    struct cluster *cluster = with_default_timers(500);
    for (unsigned death = 0; death < DEATHS; death++) {
        work_for(cluster, TIMERS_LEARN_MS + 500);
        struct cluster_node *leader = cluster_leader(cluster);
        cluster_power_cut(leader);
        unsigned ms = ms_without_leader(cluster);
        printf("%u ms without a leader\n", ms);
        late += ms > BEHIND_MS_MAX;
        cluster_run(cluster, 300);
        cluster_power_on(leader);
    }
    cluster_destroy(cluster);
    assert_true(late <= DEATHS / 5);
}

/* A follower to whom the leader was late waits longer. The other asks it until it agrees. */
TEST(test_detection_waits_for_the_patient_node_only_as_long_as_that_does)
{
    enum { DEATHS = 20 };
    unsigned late = 0;
    for (uint64_t seed = 400; seed < 400 + DEATHS; seed++) {
        struct cluster *cluster = with_default_timers(seed);
        work_for(cluster, TIMERS_LEARN_MS);
        struct cluster_node *leader = cluster_leader(cluster);
        unsigned patient = cluster_follower(cluster, leader, 0)->number;
        hold_back(cluster, leader->number, patient, true);
        work_for(cluster, 50);
        hold_back(cluster, leader->number, patient, false);
        work_for(cluster, 500);
        cluster_power_cut(leader);
        unsigned ms = ms_without_leader(cluster);
        printf("%u ms without a leader\n", ms);
        late += ms > BOOT_CONFIG_ELECTION_TIMEOUT_MS + 2 * GROUP_ASK_MS + 25;
        cluster_destroy(cluster);
    }
    assert_true(late <= DEATHS / 5);
}

TEST(test_detection_ends_no_leadership_that_is_late_now_and_then)
{
    for (uint64_t seed = 330; seed < 335; seed++) {
        struct cluster *cluster = with_default_timers(seed);
        struct cluster_node *leader = cluster_leader(cluster);
        uint64_t term = cluster_facts(leader).term;
        for (unsigned i = 0; i < 20; i++) {
            work_for(cluster, 500);
            /* Its host does not run it, a little longer each time: nobody is surprised. */
            leader->held = true;
            cluster_run(cluster, 10 + 4 * i);
            leader->held = false;
        }
        assert_ptr_equal(cluster_leader(cluster), leader);
        assert_int_equal(cluster_facts(leader).term, term);
        cluster_destroy(cluster);
    }
}

TEST(test_detection_elects_at_once_when_pre_votes_cross)
{
    struct cluster *cluster = with_default_timers(600);
    work_for(cluster, TIMERS_LEARN_MS + 500);
    struct cluster_node *leader = cluster_leader(cluster);
    struct cluster_node *a = cluster_follower(cluster, leader, 0);
    struct cluster_node *b = cluster_follower(cluster, leader, 1);
    uint64_t term = cluster_facts(leader).term;
    hold_back(cluster, a->number, b->number, true);
    hold_back(cluster, b->number, a->number, true);
    cluster_power_cut(leader);
    cluster_run(cluster, BEHIND_MS_MAX);
    assert_int_equal(cluster_facts(a).role, GROUP_CANDIDATE);
    assert_int_equal(cluster_facts(b).role, GROUP_CANDIDATE);
    hold_back(cluster, a->number, b->number, false);
    hold_back(cluster, b->number, a->number, false);
    assert_true(ms_without_leader(cluster) <= ELECTION_MS_MAX);
    assert_int_equal(cluster_facts(a).term, term + 1);
    cluster_destroy(cluster);
}

TEST(test_detection_is_as_quick_when_only_a_newcomer_can_win)
{
    struct cluster *cluster = with_default_timers(601);
    work_for(cluster, TIMERS_LEARN_MS + 500);
    struct cluster_node *leader = cluster_leader(cluster);
    struct cluster_node *newcomer = cluster_follower(cluster, leader, 0);
    unsigned other = cluster_follower(cluster, leader, 1)->number;
    cluster_power_cut(newcomer);
    cluster_power_on(newcomer);
    work_for(cluster, TIMERS_SETTLE_MS / 2);
    hold_back(cluster, leader->number, other, true);
    cluster_submit_some(cluster, 1, 100);
    cluster_run(cluster, 3);
    cluster_power_cut(leader);
    assert_true(ms_without_leader(cluster) <= BEHIND_MS_MAX + 2 * GROUP_ASK_MS);
    assert_ptr_equal(cluster_leader(cluster), newcomer);
    cluster_destroy(cluster);
}

TEST(test_detection_does_not_repeat_a_false_failover)
{
    struct cluster *cluster = with_default_timers(602);
    work_for(cluster, TIMERS_LEARN_MS + 500);
    uint64_t term = cluster_facts(cluster_leader(cluster)).term;
    for (unsigned i = 0; i < 3; i++) {
        struct cluster_node *leader = cluster_leader(cluster);
        leader->held = true;
        cluster_run(cluster, 150);
        leader->held = false;
        cluster_run(cluster, 50);
        work_for(cluster, TIMERS_LEARN_MS + 500);
        assert_int_equal(cluster_facts(leader).term, term + 1);
    }
    cluster_destroy(cluster);
}

TEST(test_detection_lets_no_follower_pause_during_a_failover)
{
    struct cluster *cluster = with_default_timers(600);
    work_for(cluster, TIMERS_LEARN_MS + 500);
    struct cluster_node *leader = cluster_leader(cluster);
    struct cluster_node *first = cluster_follower(cluster, leader, 0);
    struct cluster_node *second = cluster_follower(cluster, leader, 1);
    cluster_run(cluster, 2 * GROUP_DEFER_MS);
    assert_true(group_can_pause(first->group));
    leader->held = true; /* its links stay up */
    cluster_run(cluster, GROUP_PAUSE_SILENCE_MS + 5);
    for (unsigned ms = 0; ms < TIMERS_SETTLE_MS; ms++) {
        assert_false(group_can_pause(first->group) || group_can_pause(second->group));
        cluster_run(cluster, 1);
    }
    cluster_destroy(cluster);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
