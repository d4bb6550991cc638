/* Whole nodes with a bad block on every disk (docs/storage.md, "Damage"). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "include/abi_crashes.h"
#include "replicate/store/store_private.h"
#include "replicate/store/store_write_off.h"
#include "tests/unit/support/node_cluster.h"
#include "tests/unit/support/store_survey.h"

/* Three leaves, in which every fourth page is zeros. LOST begins the second one. */
enum { TURNS = 40000, FIRST = 1024, LOST = FIRST + STORE_FANOUT, END = FIRST + 3 * STORE_FANOUT };

static struct nodes *nodes;

static void settle(void)
{
    (void)nodes_run(nodes, 2 * RUNNING_DIRTY_AGE_MS, NULL);
    assert_true(nodes_run(nodes, TURNS, nodes_whole));
}

static void restart_all(void)
{
    for (struct nodes_node *node = nodes->node + 1; node <= nodes->node + nodes->count; node++) {
        nodes_power_cut(node);
        nodes_power_on(node);
    }
    settle();
}

static uint8_t *reach(uint32_t page, bool write)
{
    for (unsigned turn = 0;
         node_world_touch(nodes_host(nodes)->node, page, write, false) != NODE_TOUCH_READY;
         turn++) {
        assert_true(turn < TURNS);
        nodes_turn(nodes);
    }
    return nodes_host(nodes)->fake.frames[page];
}

static enum status fetch(uint32_t page)
{
    enum status status;
    for (unsigned turn = 0;
         (status = image_fetch(world_image(nodes_host(nodes)->node->world), page)) == STATUS_BUSY;
         turn++) {
        assert_true(turn < TURNS);
        nodes_turn(nodes);
    }
    return status;
}

static int64_t call(uint64_t number, uint64_t first, uint64_t second)
{
    uint64_t result = (uint64_t)-ABI_EAGAIN;
    for (unsigned turn = 0; (int64_t)result == -ABI_EAGAIN; turn++) {
        assert_true(turn < TURNS);
        assert_non_null(nodes_host(nodes));
        (void)node_world_call(nodes_host(nodes)->node, number, (const uint64_t[4]){first, second},
                              &result);
        nodes_turn(nodes);
    }
    return (int64_t)result;
}

static void commit(void)
{
    assert_true(call(ABI_CALL_COMMIT, 0, 0) > 0);
    settle();
}

static void discard(uint32_t first, uint32_t end)
{
    for (uint64_t page = first; page < end; page++) {
        assert_true(
            call(ABI_CALL_DISCARD, ABI_WORLD_BASE + page * ABI_PAGE_BYTES, ABI_PAGE_BYTES) >= 0);
    }
    commit();
}

static void save_all(void)
{
    for (struct nodes_node *node = nodes->node + 1; node <= nodes->node + nodes->count; node++) {
        node_want_checkpoint(node->node);
    }
    settle();
}

static int start(unsigned count)
{
    nodes = nodes_create(count, 5);
    nodes_use_programs_abi(nodes);
    restart_all();
    assert_int_equal(call(ABI_CALL_CRASH_POINT, 1, 0), 1); /* so there is a table */
    for (uint32_t page = FIRST; page < END; page++) {
        reach(page, true)[0] = page % 4;
    }
    commit();
    save_all();
    return 0;
}

static int set_up_one(void **state)
{
    (void)state;
    return start(1);
}

static int set_up_three(void **state)
{
    (void)state;
    return start(3);
}

static int tear_down(void **state)
{
    (void)state;
    nodes_destroy(nodes);
    return 0;
}

static void assert_intact(uint32_t first, uint32_t end)
{
    for (uint32_t page = first; page < end; page++) {
        assert_int_equal(fetch(page), STATUS_OK);
        assert_int_equal(reach(page, false)[0], page % 4);
    }
}

static struct survey survey_of(struct nodes_node *node)
{
    return (struct survey){node->node->store, &node->node->keys, node->fake.disk.current, true};
}

static void flip_leaves(uint32_t page)
{
    for (struct nodes_node *node = nodes->node + 1; node <= nodes->node + nodes->count; node++) {
        const uint32_t slot = survey_slot(survey_of(node), 0, 1, page / STORE_FANOUT);
        fake_disk_flip(&node->fake, store_slot_offset(node->node->store, slot), 1);
    }
}

static void assert_scrub_finds_nothing(void)
{
    save_all();
    for (struct nodes_node *node = nodes->node + 1; node <= nodes->node + nodes->count; node++) {
        struct store_damage_facts facts;
        repair_scrub_now(node->node);
        for (unsigned turn = 0; node->node->repair.scrubs_fast || store_leaks(node->node->store);
             turn++) {
            assert_true(turn < TURNS);
            nodes_turn(nodes);
        }
        settle();
        store_damage_facts(node->node->store, &facts);
        assert_int_equal(facts.lost, 0);
        (void)survey_check(survey_of(node));
        world_check(node->node->world);
    }
}

enum { TOP_BLOCKS = 9 };

static uint64_t top_block_offset(const struct store *store, unsigned which)
{
    const uint32_t slots[] = {
        store->superblock.map_root.slot,         survey_head(store, STORE_HEAD_RECORD, 0),
        survey_head(store, STORE_HEAD_TABLE, 0), survey_head(store, STORE_HEAD_TABLE, 1),
        survey_head(store, STORE_HEAD_TABLE, 2),
    };
    return which < 4 ? (uint64_t)which * DISK_BLOCK_BYTES
                     : store_slot_offset(store, slots[which - 4]);
}

static void test_bad_superblock_vote_root_record_or_table_costs_no_disk(void **state)
{
    (void)state;
    const uint64_t raft_id = nodes_raft_id(&nodes->node[1]);
    for (unsigned round = 0; round < 2 * TOP_BLOCKS; round++) {
        for (struct nodes_node *node = nodes->node + 1; node <= nodes->node + nodes->count;
             node++) {
            const uint64_t offset =
                top_block_offset(node->node->store, (round + node->number) % TOP_BLOCKS);
            if (round < TOP_BLOCKS) {
                fake_disk_flip(&node->fake, offset + 20, 1);
            } else {
                node->fake.disk.read_error_at = offset;
            }
        }
        restart_all();
        assert_intact(FIRST, END);
        for (struct nodes_node *node = nodes->node + 1; node <= nodes->node + nodes->count;
             node++) {
            assert_true(store_moment_held(node->node->store, 1));
            node->fake.disk.read_error_at = UINT64_MAX;
        }
        save_all();
    }
    assert_int_equal(nodes_raft_id(&nodes->node[1]), raft_id);
}

static void test_leaf_is_rebuilt_from_the_pages_in_memory(void **state)
{
    (void)state;
    flip_leaves(LOST);
    map_cache_clear(nodes->node[1].node->store);
    assert_scrub_finds_nothing();
    restart_all();
    assert_intact(FIRST, END);
}

static void test_reading_a_lost_leaf_does_not_give_it_up(void **state)
{
    (void)state;
    flip_leaves(LOST);
    restart_all();
    assert_int_equal(fetch(LOST), STATUS_CORRUPT);
    save_all();
    flip_leaves(LOST);
    restart_all();
    assert_intact(FIRST, END);
}

static void test_pages_of_lost_leaves_can_be_discarded_and_used_again(void **state)
{
    (void)state;
    flip_leaves(LOST);
    flip_leaves(LOST + STORE_FANOUT);
    restart_all();
    discard(LOST, LOST + 10);
    restart_all();
    assert_int_equal(fetch(LOST + 9), STATUS_OK);
    assert_int_equal(fetch(LOST + 10), STATUS_CORRUPT);
    discard(LOST + 10, END);
    reach(LOST, true)[0] = 7;
    commit();
    assert_scrub_finds_nothing();
    restart_all();
    assert_intact(FIRST, LOST);
    assert_int_equal(reach(LOST, false)[0], 7);
}

static void test_power_failure_during_a_write_off_harms_nothing(void **state)
{
    (void)state;
    flip_leaves(LOST);
    for (unsigned completions = 0, is_lost = true; is_lost; completions++) {
        struct nodes_node *node = &nodes->node[1];
        uint32_t pages;
        assert_true(completions < 100);
        restart_all();
        assert_intact(FIRST, LOST);
        assert_int_equal(fetch(LOST), STATUS_CORRUPT);
        settle();
        is_lost = repairs_list_nodes(node->node->store);
        const uint64_t end = node->fake.disk.completions + completions;
        while (node->fake.disk.completions < end &&
               store_write_off_step(node->node->store, world_image(node->node->world), is_lost,
                                    &pages) == STATUS_BUSY) {
            (void)fake_disk_complete(&node->fake, true);
            node->fake.now_ns += 1000000;
        }
    }
    discard(LOST, LOST + STORE_FANOUT);
    assert_scrub_finds_nothing();
}

static void test_blank_node_joins_although_a_leaf_is_lost(void **state)
{
    (void)state;
    struct nodes_node *blank = &nodes->node[3];
    flip_leaves(LOST);
    nodes_power_cut(blank);
    memset(blank->fake.disk.current, 0, DISK_LOG_OFFSET);
    memset(blank->fake.disk.durable, 0, DISK_LOG_OFFSET);
    restart_all();
    assert_int_equal(fetch(LOST), STATUS_CORRUPT);
    discard(LOST, LOST + STORE_FANOUT);
    assert_scrub_finds_nothing();
    assert_intact(LOST + STORE_FANOUT, END);
}

#define OF_ONE(name) cmocka_unit_test_setup_teardown(name, set_up_one, tear_down)
#define OF_THREE(name) cmocka_unit_test_setup_teardown(name, set_up_three, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        OF_THREE(test_bad_superblock_vote_root_record_or_table_costs_no_disk),
        OF_ONE(test_leaf_is_rebuilt_from_the_pages_in_memory),
        OF_ONE(test_reading_a_lost_leaf_does_not_give_it_up),
        OF_ONE(test_pages_of_lost_leaves_can_be_discarded_and_used_again),
        OF_THREE(test_pages_of_lost_leaves_can_be_discarded_and_used_again),
        OF_ONE(test_power_failure_during_a_write_off_harms_nothing),
        OF_THREE(test_blank_node_joins_although_a_leaf_is_lost),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
