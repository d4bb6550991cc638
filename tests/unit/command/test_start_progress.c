/* What `start` counts as progress of a booting node. */
#include <stdio.h>

#include "cluster-sim/command/cluster/start_progress.h"
#include "tests/unit/support/test.h"

static bool advances(struct start_progress *furthest, const char *stage, uint64_t done)
{
    struct node_status node = {.answered = *stage != 0, .start_done = done};
    (void)snprintf(node.start, sizeof node.start, "%s", stage);
    return start_progress_note(furthest, &node);
}

TEST(test_start_progress_each_step_counts_once)
{
    struct start_progress furthest = {0};
    assert_true(advances(&furthest, "filling", 10));
    assert_false(advances(&furthest, "filling", 10));
    assert_true(advances(&furthest, "filling", 11));
    assert_true(advances(&furthest, "applying", 0));
    assert_true(advances(&furthest, "over", 0));
    assert_false(advances(&furthest, "over", 1));
}

TEST(test_start_progress_node_that_reboots_makes_none)
{
    struct start_progress furthest = {0};
    assert_true(advances(&furthest, "filling", 10));
    assert_false(advances(&furthest, "", 0));
    assert_false(advances(&furthest, "filling", 5));
}

int main(void)
{
    return tests_run(NULL, NULL);
}
