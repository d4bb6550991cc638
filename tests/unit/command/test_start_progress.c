/* What `start` counts as progress of a booting node. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "cluster-sim/command/cluster/start_progress.h"

static bool advances(struct start_progress *furthest, const char *stage, uint64_t done)
{
    struct node_status node = {.answered = *stage != 0, .start_done = done};
    (void)snprintf(node.start, sizeof node.start, "%s", stage);
    return start_progress_note(furthest, &node);
}

static void test_start_progress_each_step_counts_once(void **state)
{
    struct start_progress furthest = {0};
    (void)state;
    assert_true(advances(&furthest, "filling", 10));
    assert_false(advances(&furthest, "filling", 10));
    assert_true(advances(&furthest, "filling", 11));
    assert_true(advances(&furthest, "applying", 0));
    assert_true(advances(&furthest, "over", 0));
    assert_false(advances(&furthest, "over", 1));
}

static void test_start_progress_node_that_reboots_makes_none(void **state)
{
    struct start_progress furthest = {0};
    (void)state;
    assert_true(advances(&furthest, "filling", 10));
    assert_false(advances(&furthest, "", 0));
    assert_false(advances(&furthest, "filling", 5));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_start_progress_each_step_counts_once),
        cmocka_unit_test(test_start_progress_node_that_reboots_makes_none),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
