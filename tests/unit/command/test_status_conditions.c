/* What `status` makes of conditions. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "cluster-sim/command/status/status_conditions.h"

static const struct cluster cluster = {.shown = "d", .nodes = 3};
static struct cluster_status status;

static int begin(void **state)
{
    (void)state;
    status = (struct cluster_status){.leader = 1, .host = 1};
    return 0;
}

static const char *printed(void (*print)(const struct cluster *, const struct cluster_status *))
{
    static char text[4096];
    FILE *before = stdout;
    text[0] = 0;
    status_conditions_judge(&status);
    stdout = fmemopen(text, sizeof text, "w");
    print(&cluster, &status);
    (void)fclose(stdout);
    stdout = before;
    return text;
}

static void test_conditions_healthy_cluster_has_none(void **state)
{
    (void)state;
    assert_string_equal(printed(status_conditions_print), "");
    assert_string_equal(printed(status_conditions_print_json), ",\"conditions\":[]");
    assert_int_equal(status.state, CLUSTER_OK);
}

static void test_conditions_warning_leaves_the_cluster_ok(void **state)
{
    (void)state;
    status.nodes[2].conditions[CONDITION_CRASH_LOOP] = (struct condition){.text = "\"a\""};
    assert_string_equal(printed(status_conditions_print),
                        "warnings:\n  \"a\"\n    see why: eidolon log d --service NAME\n");
    assert_non_null(
        strstr(printed(status_conditions_print_json),
               "[{\"kind\":\"crash-loop\",\"node\":2,\"degrades\":false,\"text\":\"\\\"a\\\"\","));
    assert_int_equal(status.state, CLUSTER_OK);
}

static void test_conditions_losses_degrade_and_share_their_advice(void **state)
{
    (void)state;
    status.nodes[2].store.damaged = status.nodes[3].store.damaged = 4;
    status.nodes[1].past = (struct node_past){.lost_points = 1, .oldest_lost = 17};
    const char *text = printed(status_conditions_print);
    assert_non_null(strstr(text, "could not repair: 4\n  node 3 found"));
    assert_non_null(strstr(text, "history d; eidolon events d\n"));
    assert_non_null(strstr(text, "history drop d 17\n"));
    assert_int_equal(status.state, CLUSTER_DEGRADED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(test_conditions_healthy_cluster_has_none, begin),
        cmocka_unit_test_setup(test_conditions_warning_leaves_the_cluster_ok, begin),
        cmocka_unit_test_setup(test_conditions_losses_degrade_and_share_their_advice, begin),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
