/* What `status` makes of conditions. */
#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/base/json.h"
#include "cluster-sim/command/status/status_conditions.h"
#include "tests/unit/support/test.h"

static const struct cluster cluster = {.shown = "d", .members = 0xe};
static struct cluster_status status;

const char *node_path(char path[NODE_PATH_BYTES], unsigned node, const char *file)
{
    (void)snprintf(path, NODE_PATH_BYTES, "node%u/%s", node, file);
    return path;
}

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

static void print_json(const struct cluster *of, const struct cluster_status *collected)
{
    json_print(status_conditions_json(of, collected));
}

TEST(test_conditions_healthy_cluster_has_none, begin)
{
    assert_string_equal(printed(status_conditions_print), "");
    assert_string_equal(printed(print_json), "[]");
    assert_int_equal(status.state, CLUSTER_OK);
}

TEST(test_conditions_warning_leaves_the_cluster_ok, begin)
{
    status.nodes[2].conditions[CONDITION_CRASH_LOOP] = (struct condition){.text = "\"a\""};
    assert_string_equal(printed(status_conditions_print),
                        "warnings:\n  \"a\"\n    see why: eidolon log d --service NAME\n");
    assert_non_null(
        strstr(printed(print_json),
               "[{\"kind\":\"crash-loop\",\"node\":2,\"degrades\":false,\"text\":\"\\\"a\\\"\","));
    assert_int_equal(status.state, CLUSTER_OK);
}

TEST(test_conditions_losses_degrade_and_share_their_advice, begin)
{
    status.nodes[2].store.damaged = status.nodes[3].store.damaged = 4;
    status.nodes[1].past = (struct node_past){.lost_points = 1, .oldest_lost = 17};
    const char *text = printed(status_conditions_print);
    assert_non_null(strstr(text, "could not repair: 4\n  node 3 found"));
    assert_non_null(strstr(text, "history d; eidolon events d\n"));
    assert_non_null(strstr(text, "history drop d 17\n"));
    assert_int_equal(status.state, CLUSTER_DEGRADED);
}

static enum host_level level_of(uint64_t size_mib, uint64_t free_mib, uint64_t sparse_mib)
{
    return host_space_level(&(struct host_space){size_mib << 20, free_mib << 20, sparse_mib << 20});
}

TEST(test_conditions_host_is_full_only_if_little_is_free_and_more_is_needed)
{
    assert_int_equal(level_of(1000000, 200000, 900000), HOST_HAS_SPACE);
    assert_int_equal(level_of(1000000, 900, 500), HOST_HAS_SPACE);
    assert_int_equal(level_of(1000000, 20000, 900000), HOST_LOW);
    assert_int_equal(level_of(1000000, 900, 1500), HOST_FULL);
    assert_int_equal(level_of(700, 400, 900000), HOST_HAS_SPACE);
    assert_int_equal(level_of(700, 100, 900000), HOST_FULL);
}

static void print_extremes(const struct cluster *unused, const struct cluster_status *also_unused)
{
    (void)unused, (void)also_unused;
    json_print(json_pack("[oo]", json_text("\"-1\t\x1b\xff\xc4\x80\\", true),
                         json_unsigned(UINT64_MAX, true)));
}

TEST(test_json_keeps_all_bytes_and_64_bits)
{
    assert_string_equal(printed(print_extremes),
                        "[\"\\\"-1\\u0009\\u001b\xff\xc4\x80\\\\\",18446744073709551615]");
}

int main(void)
{
    return tests_run(NULL, NULL);
}
