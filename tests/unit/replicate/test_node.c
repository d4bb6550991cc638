/* Whole nodes (replicate/node) in virtual time: what an operator asks for in the middle of something else, and what must wait. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "consensus/group_internal.h"
#include "consensus/log_internal.h"
#include "replicate/world/world_internal.h"
#include "tests/unit/support/node_set_up.h"

enum { TURNS = 20000 };

static int set_up(void **state)
{
    (void)state;
    return nodes_start(3, 5);
}

static void ask_for_move(struct nodes_node *host, unsigned target)
{
    char line[16];
    snprintf(line, sizeof line, "move %u", target);
    assert_string_equal(nodes_ask(host, line), "ok\n");
}

static uint64_t committed_before;

static bool committed_more(const struct nodes *all)
{
    return all->committed > committed_before + 10;
}

static void assert_goes_on(void)
{
    committed_before = nodes->committed;
    assert_true(nodes_run(nodes, TURNS, committed_more));
}

/* An operator who thinks better of a move asks for one to where the world is: it was taken for done, and the world stood still for ever. */
static void test_node_move_to_the_host_itself_while_a_move_is_under_way_is_busy(void **state)
{
    (void)state;
    static const enum move_state states[] = {MOVE_APPROACHING, MOVE_DRAINING, MOVE_TRANSFERRING};
    for (unsigned i = 0; i < sizeof states / sizeof states[0]; i++) {
        struct nodes_node *host = nodes_host(nodes);
        assert_non_null(host);
        unsigned target = host->number % nodes->count + 1;
        ask_for_move(host, target);
        for (unsigned turn = 0; turn < 100 && host->node->move.state != states[i]; turn++) {
            node_tick(host->node);
            if (host->node->move.state != states[i]) {
                nodes_turn(nodes);
            }
        }
        if (host->node->move.state == states[i]) {
            char line[16];
            snprintf(line, sizeof line, "move %u", host->number);
            assert_non_null(strstr(nodes_ask(host, line), "BUSY"));
        }
        assert_goes_on();
        assert_true(nodes_run(nodes, TURNS, nodes_whole));
    }
}

/* The world would stand still until its image is read. */
static void test_node_move_to_a_node_without_its_image_waits_and_the_world_goes_on(void **state)
{
    (void)state;
    struct nodes_node *host = nodes_host(nodes);
    unsigned target = host->number % 3 + 1;
    struct node *fills = nodes->node[target].node;
    assert_false(fills->group->image_missing);
    nodes_power_cut(&nodes->node[target]);
    nodes_power_on(&nodes->node[target]);
    assert_true(nodes->node[target].node->group->image_missing);
    assert_true(nodes_run(nodes, TURNS, nodes_whole));
    fills = nodes->node[target].node;
    assert_false(fills->group->image_missing);
    group_image_missing(fills->group, true); /* as if it had just begun to read */
    nodes_run(nodes, 200, NULL);
    ask_for_move(host, target);
    committed_before = nodes->committed;
    assert_true(nodes_run(nodes, 1000, committed_more));
    assert_int_equal(host->node->move.state, MOVE_APPROACHING);
    group_image_missing(fills->group, false);
    for (unsigned turn = 0; turn < 2000 && host->node->move.state != MOVE_DONE; turn++) {
        nodes_turn(nodes);
    }
    assert_int_equal(host->node->move.state, MOVE_DONE);
    assert_int_equal(nodes_host(nodes)->number, target);
}

/* What another node said of an older term does not end a move that this host still pauses its world for. */
static void test_node_word_of_a_resumed_world_is_believed_only_when_the_leadership_is_lost(void **state)
{
    (void)state;
    struct nodes_node *host = nodes_host(nodes);
    unsigned target = host->number % nodes->count + 1, other = target % nodes->count + 1;
    ask_for_move(host, target);
    host->node->move.state = MOVE_TRANSFERRING;
    node_move_resumed(host->node, other);
    assert_int_equal(host->node->move.state, MOVE_TRANSFERRING);
    node_move_resumed(host->node, target);
    assert_int_equal(host->node->move.state, MOVE_TRANSFERRING);
    node_move_lost(host->node);
    assert_int_equal(host->node->move.state, MOVE_DONE);
}

/* DURABLE: a disk that says so could not be started from. */
static void test_node_checkpoint_behind_a_change_of_members_that_stays_waits(void **state)
{
    (void)state;
    struct nodes_node *host = nodes_host(nodes);
    struct nodes_node *standby = &nodes->node[host->number % nodes->count + 1];
    struct node *node = standby->node;
    nodes->asleep = true; /* nothing comes that would end what is made here */
    nodes_run(nodes, 200, NULL);
    struct checkpoint *start = &node->assembly_start;
    group_applied(node->group, &start->raft_index, &start->raft_term, &start->configuration_index, start->members, &start->member_count);
    start->configuration_index = start->raft_index + 2;
    node->assembly_next = 1;
    node->assembly_parts = 2;
    node->checkpoint_wanted = true;
    node_checkpoint_tick(node);
    assert_false(store_checkpointing(node->store));
    assert_true(node->checkpoint_wanted);
    node->assembly_next = node->assembly_parts = 0; /* as a barrier does */
    node_checkpoint_tick(node);
    assert_true(store_checkpointing(node->store));
}

/* Changes the last `count` pages as fast as the host allows, against a checkpoint's order. */
static void write_pages(struct nodes_node *host, uint32_t count, uint8_t value)
{
    struct world *world = host->node->world;
    for (uint32_t done = 0, turns = 0; done < count; turns++) {
        assert_true(turns < TURNS);
        while (done < count && world_has_room(world)) {
            uint64_t address = ABI_WORLD_BASE + NODES_WORLD_BYTES - ++done * ABI_PAGE_BYTES;
            assert_int_equal(world_write(world, address, &value, 1), STATUS_OK);
        }
        nodes_turn(nodes);
    }
    assert_goes_on();
}

static void test_node_checkpoint_outlasts_a_world_that_rewrites_its_pages(void **state)
{
    (void)state;
    enum { PAGES = STORE_COPIES_MAX + 1000 };
    struct nodes_node *host = nodes_host(nodes);
    struct nodes_node *both[] = {host, &nodes->node[host->number % nodes->count + 1]};
    write_pages(host, PAGES, 1);
    for (uint8_t i = 0; i < 2; i++) {
        struct node *node = both[i]->node;
        const uint64_t epoch = store_checkpoint(node->store)->epoch;
        node->checkpoint_wanted = true;
        for (unsigned turn = 0; turn < TURNS && !store_checkpointing(node->store); turn++) {
            nodes_turn(nodes);
        }
        write_pages(host, PAGES, (uint8_t)(2 + i));
        for (unsigned turn = 0; turn < TURNS && store_checkpointing(node->store); turn++) {
            nodes_turn(nodes);
        }
        assert_int_equal(both[i]->errors, 0);
        assert_true(store_checkpoint(node->store)->epoch > epoch);
    }
}

static const struct nodes_node *watched;

static bool watched_stands_aside(const struct nodes *all)
{
    (void)all;
    return watched->node != NULL && watched->node->disk == STORE_DISK_CORRUPT;
}

/* VERIFY: the log is read anew once; a node whose life began with reading it would read the same for ever. */
static void test_node_log_that_does_not_open_is_not_read_again_and_again(void **state)
{
    (void)state;
    struct nodes_node *host = nodes_host(nodes), *standby = &nodes->node[host->number % nodes->count + 1];
    standby->node->started_ns = node_now_ns(standby->node);
    standby->node->keys.delta[0] ^= 1;
    standby->node->keys.aegis[0] ^= 1;
    watched = standby;
    assert_true(nodes_run(nodes, TURNS, watched_stands_aside));
    assert_true(node_awaits_repair(standby->node));
}

/* Of a log block that holds entries; a second time: as it was. */
static void flip_log(struct nodes_node *node, uint64_t bytes)
{
    for (uint64_t at = 0; at < bytes; at += DISK_BLOCK_BYTES) {
        fake_disk_flip(&node->fake, DISK_LOG_OFFSET + at + 150, 4);
    }
}

/* NO-AMNESIA: what is committed cannot be read back, though it was read at the start. As long as no majority does without this node its disk stays, and a fault
 * that goes away has cost nothing. */
static void test_node_log_that_goes_bad_while_it_runs_is_kept_until_others_do_without_it(void **state)
{
    (void)state;
    struct nodes_node *node = &nodes->node[1], *off = &nodes->node[3];
    committed_before = nodes->committed;
    assert_true(nodes_run(nodes, TURNS, committed_more));
    uint64_t raft_id = nodes_raft_id(node);
    for (unsigned number = 1; number <= nodes->count; number++) {
        nodes_power_cut(&nodes->node[number]);
    }
    nodes_power_on(node);
    nodes_power_on(&nodes->node[2]);
    uint64_t bytes = node->node->group->log->head;
    flip_log(node, bytes);
    static uint8_t superblocks[2 * DISK_BLOCK_BYTES];
    memcpy(superblocks, node->fake.disk.durable, sizeof superblocks);
    watched = node;
    assert_true(nodes_run(nodes, TURNS, watched_stands_aside));
    nodes_run(nodes, 2000, NULL);
    assert_true(node_awaits_repair(node->node));
    assert_non_null(strstr(node->node->disk_reason, "which is committed, cannot be read back"));
    assert_int_equal(node->restarts, 0);
    assert_memory_equal(node->fake.disk.durable, superblocks, sizeof superblocks);
    nodes_power_cut(node);
    flip_log(node, bytes);
    nodes_power_on(node);
    nodes_power_on(off);
    assert_true(nodes_run(nodes, TURNS, nodes_whole));
    assert_int_equal(nodes_raft_id(node), raft_id);
}

int main(int argc, char **argv)
{
    if (argc > 1) {
        cmocka_set_test_filter(argv[1]);
    }
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_node_move_to_the_host_itself_while_a_move_is_under_way_is_busy, set_up, nodes_tear_down),
        cmocka_unit_test_setup_teardown(test_node_move_to_a_node_without_its_image_waits_and_the_world_goes_on, set_up, nodes_tear_down),
        cmocka_unit_test_setup_teardown(test_node_word_of_a_resumed_world_is_believed_only_when_the_leadership_is_lost, set_up, nodes_tear_down),
        cmocka_unit_test_setup_teardown(test_node_checkpoint_behind_a_change_of_members_that_stays_waits, set_up, nodes_tear_down),
        cmocka_unit_test_setup_teardown(test_node_log_that_does_not_open_is_not_read_again_and_again, set_up, nodes_tear_down),
        cmocka_unit_test_setup_teardown(test_node_log_that_goes_bad_while_it_runs_is_kept_until_others_do_without_it, set_up, nodes_tear_down),
        cmocka_unit_test_setup_teardown(
            test_node_checkpoint_outlasts_a_world_that_rewrites_its_pages, set_up, nodes_tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
