/* Whole nodes whose world another site takes over (replicate/node/node_site.h). */
#include <string.h>

#include "tests/unit/support/node_set_up.h"
#include "tests/unit/support/test.h"

enum { SETTLE_MS = 1500, CHECK_MS = 30000 };

static unsigned holds;
static bool is_held;

static void note_address(void *context, bool hold)
{
    (void)context;
    holds += hold;
    is_held = hold;
}

static void run(unsigned ms)
{
    (void)nodes_run(nodes, ms, NULL);
}

static int set_up(void **state)
{
    (void)state;
    const int result = nodes_start(3, 7);
    for (unsigned number = 1; number <= nodes->count; number++) {
        nodes->node[number].fake.machine.world_address_hold = note_address;
    }
    return result;
}

static struct nodes_node *follower(void)
{
    for (unsigned number = 1; number <= nodes->count; number++) {
        if (nodes->node[number].node != NULL && !nodes->node[number].node->leading) {
            return &nodes->node[number];
        }
    }
    return NULL;
}

static void tell(const char *line)
{
    assert_string_equal(nodes_ask(follower(), line), "ok\n");
    run(100);
}

static bool host_says(const char *text)
{
    return strstr(nodes_ask(nodes_host(nodes), "status"), text) != NULL;
}

static void cut_power(void)
{
    for (unsigned number = 1; number <= nodes->count; number++) {
        nodes_power_cut(&nodes->node[number]);
    }
    holds = 0;
    nodes_power_on_all();
    nodes->asleep = true;
    run(SETTLE_MS);
}

TEST(test_site_taken_suspends_through_a_power_failure_until_resume, set_up, nodes_tear_down)
{
    is_held = true;
    tell("site taken");
    assert_true(host_says(MANAGEMENT_TAKEN_OVER));
    assert_false(is_held);
    const uint64_t committed = nodes->committed;
    cut_power();
    tell("site clear");
    assert_true(host_says(MANAGEMENT_TAKEN_OVER));
    assert_int_equal(nodes->committed, committed);
    assert_int_equal(holds, 0);
    (void)nodes_ask(nodes_host(nodes), "resume");
    run(SETTLE_MS);
    assert_true(host_says("state running"));
    assert_true(is_held);
}

TEST(test_site_without_a_far_copy_waits_for_nothing, set_up, nodes_tear_down)
{
    cut_power();
    assert_true(host_says("state running"));
}

TEST(test_site_power_failure_waits_for_the_check, set_up, nodes_tear_down)
{
    tell("site unknown");
    cut_power();
    tell("site unknown");
    assert_null(nodes_host(nodes));
    tell("site clear");
    assert_true(host_says("state running"));
}

TEST(test_site_taken_during_the_wait_never_runs_the_world, set_up, nodes_tear_down)
{
    tell("site clear");
    cut_power();
    tell("site taken");
    assert_true(host_says(MANAGEMENT_TAKEN_OVER));
    assert_int_equal(holds, 0);
}

TEST(test_site_wait_ends_without_the_check, set_up, nodes_tear_down)
{
    tell("site clear");
    cut_power();
    run(CHECK_MS - SETTLE_MS);
    assert_null(nodes_host(nodes));
    run(SETTLE_MS);
    assert_true(host_says("state running"));
}

TEST(test_site_failover_to_restarted_nodes_does_not_wait, set_up, nodes_tear_down)
{
    tell("site clear");
    struct nodes_node *leader = nodes_host(nodes);
    nodes->asleep = true;
    for (unsigned other = 1; other <= 2; other++) {
        struct nodes_node *node = &nodes->node[(leader->number + other - 1) % 3 + 1];
        nodes_power_cut(node);
        nodes_power_on(node);
        run(SETTLE_MS);
    }
    assert_ptr_equal(nodes_host(nodes), leader);
    nodes_power_cut(leader);
    run(SETTLE_MS);
    assert_true(host_says("state running"));
}

TEST(test_site_other_findings_are_refused, set_up, nodes_tear_down)
{
    assert_non_null(strstr(nodes_ask(follower(), "site takenn"), "error INVALID"));
}

int main(void)
{
    return tests_run(NULL, NULL);
}
