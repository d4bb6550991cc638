/* Whole nodes of different releases in one cluster: what they tell each other, and when something
 * new may be used. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "tests/unit/support/node_cluster.h"

enum { TURNS = 20000, CAPABILITY_NEW = 1u << 5, CAPABILITY_OF_ONE = 1u << 31 };

static const struct release_hello release_0_1 = {0};
static struct nodes *nodes;

/* A node of another release starts: it tells that one from its first link on. */
static void power_on_as(unsigned number, struct release_hello release)
{
    nodes_power_on(&nodes->node[number]);
    nodes->node[number].node->release = release;
}

static void restart_as(unsigned number, struct release_hello release)
{
    nodes_power_cut(&nodes->node[number]);
    power_on_as(number, release);
}

static struct release_hello with(uint32_t capabilities)
{
    struct release_hello release = release_hello_own();
    release.capabilities |= capabilities;
    return release;
}

static int set_up(void **state)
{
    (void)state;
    nodes = nodes_create(3, 7);
    power_on_as(1, with(CAPABILITY_NEW));
    power_on_as(2, with(CAPABILITY_NEW | CAPABILITY_OF_ONE));
    power_on_as(3, with(CAPABILITY_NEW));
    return nodes_run(nodes, TURNS, nodes_whole) ? 0 : -1;
}

static int tear_down(void **state)
{
    (void)state;
    nodes_destroy(nodes);
    return 0;
}

/* Does any node that is on think that the whole cluster has it? */
static bool anyone_may_use(uint32_t capability)
{
    for (unsigned number = 1; number <= nodes->count; number++) {
        const struct node *node = nodes->node[number].node;
        if (node != NULL && (node_capabilities(node) & capability) != 0) {
            return true;
        }
    }
    return false;
}

static bool all_may_use_new(const struct nodes *all)
{
    for (unsigned number = 1; number <= all->count; number++) {
        const struct node *node = all->node[number].node;
        if (node == NULL || (node_capabilities(node) & CAPABILITY_NEW) == 0) {
            return false;
        }
    }
    return true;
}

static bool nobody_may_use_new(const struct nodes *all)
{
    (void)all;
    return !anyone_may_use(CAPABILITY_NEW);
}

static char answer[4096];

static void keep_answer(void *context, const char *line)
{
    (void)context;
    strncat(answer, line, sizeof answer - strlen(answer) - 2);
    strcat(answer, "\n");
}

static const char *status_of(unsigned number)
{
    answer[0] = '\0';
    node_management_line(nodes->node[number].node, "status", 6, keep_answer, NULL);
    return answer;
}

static void test_what_all_nodes_have_may_be_used_and_what_one_has_may_not(void **state)
{
    (void)state;
    assert_true(nodes_run(nodes, TURNS, all_may_use_new));
    assert_false(anyone_may_use(CAPABILITY_OF_ONE));
}

static void test_nothing_new_is_used_while_a_node_is_away(void **state)
{
    (void)state;
    assert_true(nodes_run(nodes, TURNS, all_may_use_new));
    nodes_power_cut(&nodes->node[3]);
    nodes_run(nodes, 2000, NULL);
    assert_non_null(nodes_host(nodes));
    assert_false(anyone_may_use(CAPABILITY_NEW));
    power_on_as(3, with(CAPABILITY_NEW));
    assert_true(nodes_run(nodes, TURNS, all_may_use_new));
}

static void test_an_old_node_that_joins_later_ends_the_use_and_is_a_full_member(void **state)
{
    (void)state;
    assert_true(nodes_run(nodes, TURNS, all_may_use_new));
    restart_as(3, release_0_1);
    assert_true(nodes_run(nodes, 10, nobody_may_use_new)); /* the others hear that it is gone */
    for (unsigned turn = 0; turn < 2000; turn++) {
        nodes_turn(nodes);
        assert_false(anyone_may_use(CAPABILITY_NEW));
    }
    assert_true(nodes_run(nodes, TURNS, nodes_whole));
    assert_non_null(strstr(status_of(1), "release 0.1 "));
}

static void test_a_later_release_with_unknown_bits_is_a_full_member(void **state)
{
    (void)state;
    restart_as(2, (struct release_hello){255, 255, 255, ~(uint32_t)CAPABILITY_FINALIZED});
    assert_true(nodes_run(nodes, TURNS, nodes_whole));
    assert_true(nodes_run(nodes, TURNS, all_may_use_new));
    assert_non_null(strstr(status_of(1), "release 255.255.255 "));
}

static const char *finalize(unsigned number)
{
    answer[0] = '\0';
    node_management_line(nodes->node[number].node, "finalize", 8, keep_answer, NULL);
    return answer;
}

static bool is_finalized(unsigned number)
{
    return node_finalized(nodes->node[number].node);
}

static void run_until_whole(void)
{
    const uint64_t committed = nodes->committed;
    nodes_run(nodes, 1000, NULL);
    assert_true(nodes_run(nodes, TURNS, nodes_whole));
    assert_true(nodes->committed > committed);
}

static void test_finalize_is_refused_with_an_absent_or_older_node(void **state)
{
    (void)state;
    nodes_power_cut(&nodes->node[3]);
    assert_true(nodes_run(nodes, TURNS, nobody_may_use_new));
    assert_non_null(strstr(finalize(1), "error REFUSED"));
    power_on_as(3, release_0_1);
    run_until_whole();
    assert_non_null(strstr(finalize(1), "error REFUSED"));
    assert_false(is_finalized(1) || is_finalized(2) || is_finalized(3));
}

static void test_finalize_survives_a_power_failure_and_reaches_a_node_that_was_down(void **state)
{
    (void)state;
    assert_true(nodes_run(nodes, TURNS, all_may_use_new));
    assert_string_equal(finalize(1), "ok\n");
    nodes_power_cut(&nodes->node[3]);
    restart_as(1, release_hello_own());
    run_until_whole();
    assert_true(is_finalized(1) && is_finalized(2));
    nodes_power_on(&nodes->node[3]);
    assert_false(is_finalized(3));
    run_until_whole();
    assert_true(is_finalized(3));
}

static void test_a_finalized_node_has_no_link_to_an_older_one(void **state)
{
    (void)state;
    assert_true(nodes_run(nodes, TURNS, all_may_use_new));
    assert_string_equal(finalize(1), "ok\n");
    restart_as(3, release_0_1);
    for (unsigned turn = 0; turn < 1000; turn++) {
        nodes_turn(nodes);
        for (unsigned number = 1; number <= 2; number++) {
            const struct peers *peers = nodes->node[number].node->peers;
            assert_false(is_finalized(number) && (peers_is_up(peers, 3, PEERS_LANE_RAFT) ||
                                                  peers_is_up(peers, 3, PEERS_LANE_BULK)));
        }
    }
    assert_true(is_finalized(2));
    assert_non_null(nodes_host(nodes));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(test_what_all_nodes_have_may_be_used_and_what_one_has_may_not),
        TEST(test_nothing_new_is_used_while_a_node_is_away),
        TEST(test_an_old_node_that_joins_later_ends_the_use_and_is_a_full_member),
        TEST(test_a_later_release_with_unknown_bits_is_a_full_member),
        TEST(test_finalize_is_refused_with_an_absent_or_older_node),
        TEST(test_finalize_survives_a_power_failure_and_reaches_a_node_that_was_down),
        TEST(test_a_finalized_node_has_no_link_to_an_older_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
