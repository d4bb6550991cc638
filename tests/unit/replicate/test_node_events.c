/* What nodes tell a person of what happened (replicate/node/health/node_events.c), on whole nodes
 * in virtual time: each thing once, with its time of day, by the node that knows it. */
#include <stdio.h>
#include <string.h>

#include "include/event.h"
#include "tests/unit/support/node_set_up.h"
#include "tests/unit/support/test.h"

enum { TURNS = 30000 };

static int set_up(void **state)
{
    (void)state;
    return nodes_start(3, 11);
}

/* How many of the node's last lines are events of `kind` with `text` in them. */
static unsigned count(const struct nodes_node *node, const char *kind, const char *text)
{
    unsigned found = 0;
    for (unsigned at = 0; at < NODES_LINES && at < node->line_count; at++) {
        unsigned long long time_ms;
        char word[16];
        if (sscanf(node->lines[at], EVENT_MARK "%llu %15s", &time_ms, word) == 2 &&
            strcmp(word, kind) == 0 && strstr(node->lines[at], text) != NULL) {
            assert_int_equal(time_ms / 100000000, 1700000000000 / 100000000); /* the fake clock's */
            found++;
        }
    }
    return found;
}

static unsigned count_all(const char *kind, const char *text)
{
    unsigned found = 0;
    for (unsigned number = 1; number <= nodes->count; number++) {
        found += count(&nodes->node[number], kind, text);
    }
    return found;
}

static bool run_until_told(const char *kind, const char *text)
{
    for (unsigned turn = 0; turn < TURNS && count_all(kind, text) == 0; turn++) {
        nodes_turn(nodes);
    }
    return count_all(kind, text) == 1;
}

TEST(test_node_events_takeover_names_both_nodes_and_the_wait, set_up, nodes_tear_down)
{
    struct nodes_node *host = nodes_host(nodes);
    char from[64];
    (void)snprintf(from, sizeof from, "from node %u, which fell silent; clients waited",
                   host->number);
    nodes_power_cut(host);
    assert_true(run_until_told(EVENT_FAILOVER, from));
    const struct node_events *events = &nodes_host(nodes)->node->events;
    assert_int_equal(events->takeovers, 1);
    assert_int_equal(events->takeover_from, host->number);
    assert_in_range(events->takeover_waited_ms, 50, 5000);
}

TEST(test_node_events_lost_node_is_told_once_and_once_when_it_is_back, set_up, nodes_tear_down)
{
    unsigned standby = nodes_host(nodes)->number % nodes->count + 1;
    char lost[32], back[32];
    (void)snprintf(lost, sizeof lost, "node %u is lost", standby);
    (void)snprintf(back, sizeof back, "node %u is back", standby);
    nodes_power_cut(&nodes->node[standby]);
    assert_true(run_until_told(EVENT_NODE, lost));
    nodes_power_on(&nodes->node[standby]);
    assert_true(run_until_told(EVENT_NODE, back));
    (void)nodes_run(nodes, 5000, NULL);
    assert_int_equal(count_all(EVENT_NODE, lost), 1);
    assert_int_equal(count_all(EVENT_NODE, back), 1);
    assert_int_equal(count_all(EVENT_FAILOVER, ""), 0);
}

/* It fell silent while nobody led who could have told. */
TEST(test_node_events_host_that_died_is_told_as_lost_by_the_next_one, set_up, nodes_tear_down)
{
    struct nodes_node *host = nodes_host(nodes);
    char lost[32];
    (void)snprintf(lost, sizeof lost, "node %u is lost", host->number);
    nodes_power_cut(host);
    assert_true(run_until_told(EVENT_NODE, lost));
}

TEST(test_node_events_move_is_no_takeover, set_up, nodes_tear_down)
{
    struct nodes_node *host = nodes_host(nodes);
    unsigned target = host->number % nodes->count + 1;
    char moved[64];
    (void)snprintf(moved, sizeof moved, "went from node %u to node %u", host->number, target);
    assert_int_equal(node_move_request(host->node, target), 0);
    assert_true(run_until_told(EVENT_MOVE, moved));
    (void)nodes_run(nodes, 1000, NULL);
    assert_int_equal(count_all(EVENT_FAILOVER, ""), 0);
}

TEST(test_node_events_last_node_misses_the_majority_until_it_is_back, set_up, nodes_tear_down)
{
    for (unsigned number = 2; number <= nodes->count; number++) {
        nodes_power_cut(&nodes->node[number]);
    }
    assert_true(run_until_told(EVENT_MAJORITY, "node 1 hears no majority"));
    nodes_power_on(&nodes->node[2]);
    assert_true(run_until_told(EVENT_MAJORITY, "node 1 hears a majority again"));
}

TEST(test_node_events_clock_that_most_contradict_is_named, set_up, nodes_tear_down)
{
    nodes->node[2].fake.wall_clock_ns -= 3600000000000ull;
    assert_true(run_until_told(EVENT_CLOCK, "the clock below node 2 is 3"));
    assert_int_equal(count_all(EVENT_CLOCK, "behind those of the others"), 1);
    nodes->node[2].fake.wall_clock_ns += 3600000000000ull;
    assert_true(run_until_told(EVENT_CLOCK, "node 2 is right again"));
}

TEST(test_node_events_wrong_clock_stays_wrong_while_no_majority_agrees, set_up, nodes_tear_down)
{
    nodes->node[2].fake.wall_clock_ns -= 3600000000000ull;
    assert_true(run_until_told(EVENT_CLOCK, "the clock below node 2 is 3"));
    nodes_power_cut(&nodes->node[1]);
    (void)nodes_run(nodes, 3000, NULL);
    assert_true(node_condition_is_raised(nodes->node[2].node, CONDITION_NODE_CLOCK));
}

TEST(test_node_events_lost_disk_is_told_and_when_all_is_there_again, set_up, nodes_tear_down)
{
    unsigned standby = nodes_host(nodes)->number % nodes->count + 1;
    struct nodes_node *node = &nodes->node[standby];
    char blank[64], whole[64];
    (void)snprintf(blank, sizeof blank, "the disk of node %u is blank", standby);
    (void)snprintf(whole, sizeof whole, "node %u has all data again, and votes", standby);
    nodes_power_cut(node);
    memset(node->fake.disk.current, 0, NODES_DISK_BYTES);
    memset(node->fake.disk.durable, 0, NODES_DISK_BYTES);
    nodes_power_on(node);
    assert_int_equal(count(node, EVENT_DISK, blank), 1);
    assert_true(run_until_told(EVENT_DISK, whole));
}

int main(void)
{
    return tests_run(NULL, NULL);
}
