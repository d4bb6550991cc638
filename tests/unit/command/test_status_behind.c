/* What the command says of nodes that are behind, or have just started. */
#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/nodes/status/judge.h"
#include "tests/unit/support/test.h"

static const struct cluster cluster = {.members = 0xe};
static struct cluster_status status;

/* All is well, and node 1 leads. */
static int set_up(void **state)
{
    (void)state;
    memset(&status, 0, sizeof status);
    status.background_alive = true;
    FOR_EACH_NODE (number, cluster.members) {
        struct node_status *node = &status.nodes[number];
        node->pid = 1;
        node->answered = node->voter = node->majority = node->tells_behind = true;
        node->world_host = number == 1;
        (void)snprintf(node->role, sizeof node->role, number == 1 ? "leader" : "follower");
        (void)snprintf(node->world_state, sizeof node->world_state,
                       number == 1 ? "running" : "standby");
        (void)snprintf(node->start, sizeof node->start, "over");
        status.nodes[1].peers[number] =
            (struct node_peer){.known = number != 1, .link = true, .behind_known = number != 1};
    }
    return 0;
}

static void assert_says(unsigned number, const char *text)
{
    status_judge(&cluster, &status);
    assert_int_equal(status.state, CLUSTER_DEGRADED);
    if (strstr(status.nodes[number].reason, text) == NULL) {
        fail_msg("\"%s\" is not in \"%s\"", text, status.nodes[number].reason);
    }
}

TEST(test_status_node_that_is_a_little_behind_is_well, set_up)
{
    status.nodes[1].peers[3].behind_ms = 2999;
    status_judge(&cluster, &status);
    assert_int_equal(status.state, CLUSTER_OK);
    assert_true(status.nodes[3].behind_known);
    assert_int_equal(status.nodes[3].behind_ms, 2999);
}

TEST(test_status_node_that_hears_too_little_has_a_bad_link, set_up)
{
    status.nodes[1].peers[3].behind_ms = 12000;
    assert_says(3, "12 s behind");
    assert_says(3, "its link");
}

TEST(test_status_node_that_writes_too_slowly_has_a_bad_disk, set_up)
{
    status.nodes[1].peers[3].behind_ms = 12000;
    status.nodes[3].disk_behind_ms = 11900;
    assert_says(3, "its disk");
}

TEST(test_status_node_that_applies_too_slowly_is_behind_though_it_has_all, set_up)
{
    status.nodes[2].own_behind_ms = 5000;
    assert_says(2, "5 s behind");
    assert_int_equal(status.nodes[2].behind_ms, 5000);
}

TEST(test_status_witness_is_named_for_its_lag_but_not_for_its_processor, set_up)
{
    static const struct cluster plant = {.members = 0xe,
                                         .world_program = BOOT_WORLD_LINUX,
                                         .member = {[2] = {.lead = ROSTER_LEAD_NEVER}}};
    (void)snprintf(status.nodes[3].lacks, sizeof status.nodes[3].lacks, "smap");
    status_judge(&plant, &status);
    assert_int_equal(status.state, CLUSTER_OK);
    status.nodes[3].own_behind_ms = 5000;
    status_judge(&plant, &status);
    assert_int_equal(status.state, CLUSTER_DEGRADED);
    assert_non_null(strstr(status.nodes[3].reason, "would wait for this witness"));
}

TEST(test_status_node_that_has_started_tells_its_progress, set_up)
{
    (void)snprintf(status.nodes[2].start, sizeof status.nodes[2].start, "applying");
    status.nodes[2].start_done = 1200;
    status.nodes[2].start_all = 13000;
    assert_says(2, "applies its log: 1200 of 13000");
    (void)set_up(state);
    (void)snprintf(status.nodes[2].start, sizeof status.nodes[2].start, "filling");
    status.nodes[2].start_done = 4;
    status.nodes[2].start_all = 10;
    assert_says(2, "reads its image: 40 %");
}

/* Nodes of release 0.2.0. */
TEST(test_status_nodes_that_do_not_tell_are_well_and_not_known, set_up)
{
    FOR_EACH_NODE (number, cluster.members) {
        status.nodes[number].tells_behind = status.nodes[1].peers[number].behind_known = false;
        status.nodes[number].start[0] = '\0';
    }
    status_judge(&cluster, &status);
    assert_int_equal(status.state, CLUSTER_OK);
    assert_false(status.nodes[2].behind_known);
}

TEST(test_status_stop_counts_only_when_the_leader_has_applied_its_log, set_up)
{
    struct node_status *leader = &status.nodes[1];
    (void)snprintf(leader->world_state, sizeof leader->world_state, "stopped");
    leader->world_host = false;
    status_judge(&cluster, &status);
    assert_false(status_stays_stopped(&status));

    leader->world_host = true;
    status_judge(&cluster, &status);
    assert_true(status_stays_stopped(&status));
}

int main(void)
{
    return tests_run(NULL, NULL);
}
