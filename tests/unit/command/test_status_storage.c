/* What `status` prints of sizes, misses and copies, from the lines that nodes send. */
#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/status/status_storage.h"
#include "tests/unit/support/test.h"

static const struct cluster cluster = {.shown = "d", .members = 0xe, .memory_mib = 256};
static struct cluster_status status;

static void begin(void)
{
    status = (struct cluster_status){.leader = 1, .host = 1};
    FOR_EACH_NODE (node, cluster.members) {
        status.nodes[node].state = NODE_UP;
        status.nodes[1].peers[node].link = true;
    }
}

static const char *printed(void)
{
    static char text[1024];
    FILE *before = stdout;
    text[0] = 0;
    stdout = fmemopen(text, sizeof text, "w");
    status_print_storage(&cluster, &status);
    (void)fclose(stdout);
    stdout = before;
    return text;
}

TEST(test_status_storage_nodes_that_report_no_store_add_nothing)
{
    begin();
    assert_string_equal(printed(), "");
}

TEST(test_status_storage_advises_memory_only_if_a_larger_world_waits)
{
    struct node_status *host = &status.nodes[1];
    begin();
    host->past = (struct node_past){.memory_used = 83ull << 29, .memory_bytes = 200ull << 30};
    status_take_answer(
        host,
        "paging cache 130000000 resident 123731968 misses 7 misses_per_s 12 waiting_percent 24");
    assert_string_equal(printed(),
                        "size: 41.5 GiB of 200 GiB used, 118 MiB in memory, 12 misses a second\n");
    host->store.waiting_percent++;
    assert_non_null(strstr(printed(), "resize d --memory 512\n"));
    host->past.memory_used = host->store.cache_bytes;
    assert_null(strstr(printed(), "resize"));
}

TEST(test_status_storage_missing_copy_has_an_end_only_while_it_is_made)
{
    struct node_status *node = &status.nodes[2];
    begin();
    node->state = NODE_DOWN;
    status.nodes[1].peers[2] = (struct node_peer){.silent_ms = 90000};
    assert_string_equal(printed(), "copies: 2 of 3, for at least 90 s now\n");
    begin();
    status_take_answer(node, "store catchup_done 262144 catchup_left 786432 catchup_ms 3600000");
    assert_non_null(strstr(printed(), "2 of 3, for at least 60 min now; all again in about 3 h\n"));
    status_store_explain(&node->store, node->reason, sizeof node->reason);
    assert_non_null(strstr(node->reason, "(1 GiB of 4 GiB, about 3 h left)"));
}

int main(void)
{
    return tests_run(NULL, NULL);
}
