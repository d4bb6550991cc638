/* What `status` makes of two nodes that each claim to lead a majority, and of none. */
#include <string.h>

#include "cluster-sim/command/nodes/status/judge.h"
#include "cluster-sim/command/nodes/status/leaders.h"
#include "tests/unit/support/test.h"

enum { FIRST = 0x2, ALL = 0xe };

static const struct cluster cluster = {.members = ALL, .generation = 2};
static struct cluster_status status;

static void follow(unsigned number, unsigned leader, uint64_t term)
{
    struct node_status *node = &status.nodes[number];
    *node = (struct node_status){
        .pid = 100,
        .answered = true,
        .voter = true,
        .majority = true,
        .leader = leader,
        .term = term,
        .world_host = number == leader,
        .world_state = "running",
        .roster = {.generation = 2, .members = ALL, .voters = ALL, .is_settled = true},
    };
    strcpy(node->role, number == leader ? "leader" : "follower");
}

/* Node 2 leads node 3 in term 5. */
static int begin(void **state)
{
    (void)state;
    status = (struct cluster_status){.background_alive = true};
    follow(2, 2, 5);
    follow(3, 2, 5);
    return 0;
}

static void lead_alone(uint64_t term, uint64_t generation, node_set members)
{
    follow(1, 1, term);
    status.nodes[1].roster =
        (struct roster_report){.generation = generation, .members = members, .voters = FIRST};
}

static const char *condition_of(unsigned node)
{
    return status.nodes[node].conditions[CONDITION_TWO_LEADERS].text;
}

static void assert_old_copy(unsigned old, unsigned current)
{
    status_judge(&cluster, &status);
    assert_int_equal(status.state, CLUSTER_DEGRADED);
    assert_int_equal(status.leader, current);
    assert_int_equal(status.host, current);
    assert_string_not_equal(condition_of(old), "");
    assert_int_equal(status.nodes[old].conditions[CONDITION_TWO_LEADERS].number, old);
    assert_string_equal(condition_of(current), "");
}

TEST(test_leaders_one_is_ok, begin)
{
    follow(1, 2, 5);
    status_judge(&cluster, &status);
    assert_int_equal(status.state, CLUSTER_OK);
    assert_int_equal(status.leader, 2);
}

TEST(test_leaders_old_host_or_disk_is_the_copy_in_any_term)
{
    for (uint64_t term = 4; term <= 6; term++) {
        (void)begin(state);
        lead_alone(term, 0, FIRST);
        assert_old_copy(1, 2);
        (void)begin(state);
        lead_alone(term, 2, ALL);
        assert_old_copy(1, 2);
    }
}

TEST(test_leaders_old_majority_is_the_copy_after_a_shrink, begin)
{
    lead_alone(4, 2, ALL);
    FOR_EACH_NODE (node, ALL) {
        status.nodes[node].roster.spares = ALL & ~FIRST;
    }
    assert_old_copy(2, 1);
}

TEST(test_leaders_silent_agent_does_not_depose_the_current_one, begin)
{
    lead_alone(6, 0, FIRST);
    status.nodes[3] = (struct node_status){.host_silent = true};
    status.nodes[2].peers[3] = (struct node_peer){.known = true, .link = true, .is_voter = true};
    assert_old_copy(1, 2);
}

TEST(test_leaders_deposed_one_is_no_copy_and_not_ok, begin)
{
    follow(1, 1, 4);
    status_judge(&cluster, &status);
    assert_int_equal(status.state, CLUSTER_DEGRADED);
    assert_int_equal(status.leader, 2);
    assert_string_equal(condition_of(1), "");
    assert_string_equal(status.nodes[1].reason, "it has not heard that node 2 leads since term 5");
}

/* Node 1 led, and is gone. */
static int begin_election(void **state)
{
    (void)begin(state);
    follow(2, 1, 5);
    follow(3, 1, 5);
    status.nodes[2].peers[3].link = status.nodes[3].peers[2].link = true;
    return 0;
}

TEST(test_leaders_linked_majority_is_electing_until_one_leads, begin_election)
{
    assert_true(status_is_electing(&cluster, &status));
    strcpy(status.nodes[2].role, "leader");
    assert_false(status_is_electing(&cluster, &status));
}

TEST(test_leaders_no_election_without_links_votes_or_answers, begin_election)
{
    status.nodes[2].peers[3].link = status.nodes[3].peers[2].link = false;
    assert_false(status_is_electing(&cluster, &status));
    (void)begin_election(state);
    status.nodes[3].voter = false;
    assert_false(status_is_electing(&cluster, &status));
    (void)begin_election(state);
    status.nodes[3].answered = false;
    assert_false(status_is_electing(&cluster, &status));
}

TEST(test_leaders_no_election_while_one_behind_a_silent_agent_is_heard, begin_election)
{
    status.nodes[1].host_silent = true;
    assert_false(status_is_electing(&cluster, &status));
    status.nodes[2].majority = status.nodes[3].majority = false;
    assert_true(status_is_electing(&cluster, &status));
}

int main(void)
{
    return tests_run(NULL, NULL);
}
