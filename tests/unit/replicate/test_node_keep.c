/* A checkpoint that stays on a node's disk while somebody reads it there
 * (replicate/node/node_keep.c). */
#include <stdio.h>
#include <string.h>

#include "tests/unit/support/node_set_up.h"
#include "tests/unit/support/test.h"

enum { TURNS = 20000, SEED = 5 };

static int set_up(void **state)
{
    (void)state;
    return nodes_start(3, SEED);
}

/* The first line of what it says. */
/* Ask until the checkpoint is there; returns its epoch. */
static uint64_t keep(struct nodes_node *node, uint64_t epoch)
{
    char line[64];
    unsigned long long kept = 0;
    (void)snprintf(line, sizeof line, "keep-checkpoint %llu", (unsigned long long)epoch);
    for (unsigned turn = 0; turn < TURNS && kept == 0; turn++) {
        (void)sscanf(nodes_ask(node, line), "kept 1 epoch %llu", &kept);
        nodes_turn(nodes);
    }
    assert_true(kept >= epoch);
    return kept;
}

static uint64_t checkpoint_before;

static bool newer_checkpoint(const struct nodes *all)
{
    for (unsigned number = 1; number <= all->count; number++) {
        node_want_checkpoint(all->node[number].node);
    }
    return store_checkpoint(all->node[1].node->store)->epoch > checkpoint_before;
}

static void assert_all_pages_verify(struct store *store)
{
    static struct sealed_page page;
    unsigned found = 0;
    for (uint32_t at = 0; at < NODES_WORLD_BYTES / STORE_BLOCK_BYTES; at++) {
        enum status status;
        for (unsigned turn = 0; (status = store_pinned_page(store, at, 0, &page)) == STATUS_BUSY;
             turn++) {
            assert_true(turn < TURNS);
            nodes_turn(nodes);
        }
        assert_true(status == STATUS_OK || status == STATUS_NOT_FOUND);
        found += status == STATUS_OK;
    }
    assert_true(found > 0);
    assert_int_equal(found, store_pinned_pages(store));
}

TEST(test_node_keeps_a_checkpoint_while_newer_ones_come)
{
    struct nodes_node *node = &nodes->node[1];
    uint64_t epoch = keep(node, nodes->committed);
    for (unsigned i = 0; i < 5; i++) {
        checkpoint_before = store_checkpoint(node->node->store)->epoch;
        assert_true(nodes_run(nodes, TURNS, newer_checkpoint));
    }
    assert_int_equal(store_pinned(node->node->store)->epoch, epoch);
    assert_all_pages_verify(node->node->store);
}

TEST(test_node_lets_go_when_it_is_told_or_nobody_asks_any_more)
{
    struct nodes_node *node = &nodes->node[2];
    (void)keep(node, nodes->committed);
    assert_string_equal(nodes_ask(node, "keep-checkpoint none"), "ok\n");
    assert_null(store_pinned(node->node->store));
    (void)keep(node, nodes->committed);
    assert_non_null(store_pinned(node->node->store));
    node->node->keep_until_ns = node_now_ns(node->node); /* a minute later */
    nodes_turn(nodes);
    assert_null(store_pinned(node->node->store));
}

TEST(test_node_keeps_no_epoch_that_cannot_be)
{
    static const char *const lines[] = {"keep-checkpoint 0", "keep-checkpoint x",
                                        "keep-checkpoint -1", "keep-checkpoint 1 2"};
    for (unsigned i = 0; i < sizeof lines / sizeof lines[0]; i++) {
        assert_non_null(strstr(nodes_ask(&nodes->node[3], lines[i]), "error INVALID"));
    }
    assert_int_equal(strncmp(nodes_ask(&nodes->node[3], "keep-checkpoint 99999999"), "kept 0", 6),
                     0);
}

int main(void)
{
    return tests_run(set_up, nodes_tear_down);
}
