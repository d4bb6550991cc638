/* Whole nodes with a bad block on every disk (docs/storage.md, "Damage"). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "include/abi/crashes.h"
#include "replicate/store/store_private.h"
#include "tests/unit/support/node_set_up.h"
#include "tests/unit/support/store_survey.h"

/* Three leaves, in which every fourth page is zeros. LOST begins the second one. */
enum { TURNS = 40000, FIRST = 1024, LOST = FIRST + STORE_FANOUT, END = FIRST + 3 * STORE_FANOUT };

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

/* NULL: none. */
static struct node *elected(const struct nodes *all)
{
    for (unsigned number = 1; number <= all->count; number++) {
        struct node *node = all->node[number].node;
        if (node != NULL && node_takes_part(node) && node_leader(node) == number) {
            return node;
        }
    }
    return NULL;
}

/* Repeats the line, as the command does, until the leader's answer begins with `wanted`. */
static void request(const char *line, const char *wanted)
{
    answer[0] = '\0';
    for (unsigned turn = 0; strncmp(answer, wanted, strlen(wanted)) != 0; turn++) {
        if (turn == TURNS) {
            fail_msg("%s: %s", line, answer);
        }
        nodes_turn(nodes);
        const struct node *leader = elected(nodes);
        (void)nodes_ask(leader != NULL ? &nodes->node[leader->boot->node_number] : NULL, line);
    }
}

/* --- Reads that fail for a time --- */

static void test_page_that_cannot_be_read_for_a_second_only_delays_its_reader(void **state)
{
    (void)state;
    flip_leaves(LOST);
    restart_all();
    for (unsigned turn = 0; turn < 1000; turn++) {
        assert_int_equal(image_fetch(world_image(nodes_host(nodes)->node->world), LOST + 1),
                         STATUS_BUSY);
        nodes_turn(nodes);
    }
    flip_leaves(LOST);
    assert_intact(FIRST, END);
}

static void flip_restore_point(struct nodes_node *node, bool record)
{
    const struct table_image *image = &node->node->store->past.rows.table.images[0];
    const uint32_t slot = record ? image->world_record.slot : image->map_root.slot;
    fake_disk_flip(&node->fake, store_slot_offset(node->node->store, slot), 1);
    map_cache_clear(node->node->store);
}

static bool all_hold_the_point(const struct nodes *all)
{
    return keeper_holders(all->node[1].node, 1) == all->count;
}

static bool none_holds_the_point(const struct nodes *all)
{
    return keeper_holders(all->node[1].node, 1) == 0;
}

static void test_unreadable_restore_point_is_kept_and_returns(void **state)
{
    (void)state;
    for (unsigned record = 0; record <= 1; record++) {
        for (unsigned number = 1; number <= nodes->count; number++) {
            flip_restore_point(&nodes->node[number], record);
            repair_scrub_now(nodes->node[number].node);
        }
        assert_true(nodes_run(nodes, TURNS, none_holds_the_point));
        save_all();
        restart_all();
        assert_true(nodes_run(nodes, TURNS, none_holds_the_point));
        const struct node *leader = nodes_host(nodes)->node;
        assert_true(keeper_is_damaged(leader, 1));
        assert_false(keeper_is_lost(leader, &leader->keeper.list.moments[0]));
        for (unsigned number = 1; number <= nodes->count; number++) {
            flip_restore_point(&nodes->node[number], record);
        }
        assert_true(nodes_run(nodes, TURNS, all_hold_the_point));
        assert_scrub_finds_nothing();
    }
}

static bool one_lacks_the_point(const struct nodes *all)
{
    return !all_hold_the_point(all);
}

static void test_unreadable_restore_point_is_replaced_by_a_peer(void **state)
{
    (void)state;
    for (unsigned record = 0; record <= 1; record++) {
        flip_restore_point(&nodes->node[1], record);
        repair_scrub_now(nodes->node[1].node);
        assert_true(nodes_run(nodes, TURNS, one_lacks_the_point));
        assert_true(nodes_run(nodes, TURNS, all_hold_the_point));
        settle();
        assert_int_equal(nodes->node[1].node->store->repairs.count, 0);
        assert_scrub_finds_nothing();
    }
}

static bool has_its_bitmap(const struct nodes *all)
{
    return all->node[1].node->store->ledger.state == LEDGER_READY;
}

static void test_survey_waits_for_the_only_copy_of_a_restore_point(void **state)
{
    (void)state;
    flip_restore_point(&nodes->node[1], false);
    survey_begin(nodes->node[1].node->store);
    assert_false(nodes_run(nodes, 4000, has_its_bitmap));
    flip_restore_point(&nodes->node[1], false);
    assert_true(nodes_run(nodes, TURNS, has_its_bitmap));
    assert_true(all_hold_the_point(nodes));
    assert_scrub_finds_nothing();
}

static void test_survey_does_not_keep_a_node_from_following_the_log(void **state)
{
    (void)state;
    struct nodes_node *follower = &nodes->node[nodes_host(nodes)->number % 3 + 1];
    for (unsigned number = 1; number <= nodes->count; number++) {
        flip_restore_point(&nodes->node[number], false);
        repair_scrub_now(nodes->node[number].node);
    }
    assert_true(nodes_run(nodes, TURNS, none_holds_the_point));
    survey_begin(follower->node->store);
    commit();
    save_all();
    (void)nodes_run(nodes, 4000, NULL);
    assert_int_equal(store_survey_awaits(follower->node->store), 1);
    request("moments keep 7 next", "kept 1");
    commit();
    assert_int_equal(follower->node->store->ledger.state, LEDGER_READY);
}

/* --- Lost leaves --- */

static bool is_blocked(const struct nodes *all)
{
    return elected(all) != NULL && node_condition_is_raised(elected(all), CONDITION_WORLD_BLOCKED);
}

static bool runs(const struct nodes *all)
{
    return !is_blocked(all) && nodes_whole(all);
}

static void block_by_a_discard(void)
{
    const uint64_t arguments[4] = {ABI_WORLD_BASE + LOST * ABI_PAGE_BYTES, ABI_PAGE_BYTES};
    uint64_t result;
    flip_leaves(LOST);
    restart_all();
    assert_int_equal(fetch(LOST), STATUS_CORRUPT);
    assert_false(node_world_call(nodes_host(nodes)->node, ABI_CALL_DISCARD, arguments, &result));
    assert_true(nodes_run(nodes, TURNS, is_blocked));
}

static void block_the_start(uint32_t page)
{
    reach(LOST + 1, true)[9] = 7;
    commit();
    flip_leaves(page);
    for (unsigned number = 1; number <= nodes->count; number++) {
        nodes_power_cut(&nodes->node[number]);
        nodes_power_on(&nodes->node[number]);
    }
    assert_true(nodes_run(nodes, TURNS, is_blocked));
}

static void assert_rewound(void)
{
    assert_true(nodes_run(nodes, TURNS, runs));
    assert_int_equal(reach(LOST + 1, true)[0], 0);
    commit();
    assert_scrub_finds_nothing();
    restart_all();
}

static void test_discard_below_a_lost_leaf_waits_until_it_returns(void **state)
{
    (void)state;
    block_by_a_discard();
    save_all();
    flip_leaves(LOST);
    assert_true(nodes_run(nodes, TURNS, runs));
    discard(LOST, LOST + 2);
    assert_intact(LOST + 2, END);
}

static void test_blocked_world_is_rewound_with_an_undo_point(void **state)
{
    (void)state;
    block_by_a_discard();
    request("rewind 5 1", "rewound 1 present 2");
    request("moments drop 2", "dropped 1");
    assert_rewound();
}

static void test_log_that_cannot_be_applied_is_discarded_only_on_request(void **state)
{
    (void)state;
    block_the_start(LOST);
    request("rewind 5 1", "error REFUSED");
    request("rewind 6 1 discard", "rewound 1 present 0");
    assert_rewound();
}

static void test_checkpoint_that_cannot_be_loaded_is_rewound(void **state)
{
    (void)state;
    restart_all(); /* which changes the first leaf, so that the restore point has its own */
    commit();
    save_all();
    block_the_start(0);
    request("rewind 6 1 discard", "rewound 1 present 0");
    assert_rewound();
}

static void test_rewind_that_fails_leaves_the_log(void **state)
{
    (void)state;
    block_the_start(LOST);
    request("rewind 6 9 discard", "error NOT_FOUND");
    flip_leaves(LOST);
    assert_true(nodes_run(nodes, TURNS, runs));
    assert_int_equal(reach(LOST + 1, false)[9], 7);
}

static void test_present_is_not_discarded_for_a_point_that_shares_the_lost_block(void **state)
{
    (void)state;
    request("moments keep 7 shares", "kept 1");
    settle();
    block_the_start(LOST);
    request("rewind 6 2 discard", "error CORRUPT");
    assert_non_null(strstr(answer, "a block of this restore point is damaged"));
    flip_leaves(LOST);
    assert_true(nodes_run(nodes, TURNS, runs));
    assert_int_equal(reach(LOST + 1, false)[9], 7);
}

static void test_power_failure_during_such_a_rewind_harms_nothing(void **state)
{
    (void)state;
    struct nodes_node *node = &nodes->node[1];
    block_the_start(LOST);
    for (unsigned turns = 1; is_blocked(nodes); turns++) {
        assert_true(turns < 100);
        for (unsigned turn = 0; turn < turns; turn++) {
            request("rewind 6 1 discard", "rewound");
        }
        nodes_power_cut(node);
        nodes_power_on(node);
        (void)nodes_run(nodes, 5000, is_blocked);
    }
    assert_rewound();
}

static void test_present_that_cannot_be_saved_is_rewound(void **state)
{
    (void)state;
    reach(LOST + 1, true)[9] = 7;
    commit();
    flip_leaves(LOST);
    map_cache_clear(nodes->node[1].node->store);
    repair_scrub_now(nodes->node[1].node);
    (void)nodes_run(nodes, 4000, NULL);
    request("rewind 5 1", "error REFUSED");
    request("rewind 6 1 discard", "rewound 1 present 0");
    assert_rewound();
}

static bool third_holds_the_loss(const struct nodes *all)
{
    struct store_damage_facts facts;
    store_damage_facts(all->node[3].node->store, &facts);
    return facts.checkpoint_lacks && all_hold_the_point(all);
}

static void test_blank_node_holds_a_leaf_as_lost_until_a_disk_returns_it(void **state)
{
    (void)state;
    struct nodes_node *blank = &nodes->node[3];
    flip_leaves(LOST);
    nodes_power_cut(blank);
    memset(blank->fake.disk.current, 0, DISK_LOG_OFFSET);
    memset(blank->fake.disk.durable, 0, DISK_LOG_OFFSET);
    restart_all();
    assert_true(nodes_run(nodes, TURNS, third_holds_the_loss));
    assert_int_equal(fetch(LOST), STATUS_CORRUPT);
    assert_intact(LOST + STORE_FANOUT, END);
    flip_leaves(LOST);
    restart_all();
    assert_scrub_finds_nothing();
    assert_intact(FIRST, END);
}

static bool leader_repairs(const struct nodes *all)
{
    struct store_damage damage;
    (void)all;
    return nodes_host(nodes) != NULL && store_damage_next(nodes_host(nodes)->node->store, &damage);
}

/* A page is given up without certainty if a peer does not answer for some seconds. */
static void test_blank_node_is_rebuilt_after_a_peer_was_silent_about_a_lost_page(void **state)
{
    (void)state;
    struct store_damage damage;
    for (struct nodes_node *node = nodes->node + 1; node <= nodes->node + 3; node++) {
        const uint32_t slot = survey_slot(survey_of(node), 0, 0, LOST + 1);
        fake_disk_flip(&node->fake, store_slot_offset(node->node->store, slot), 1);
        nodes_power_cut(node);
    }
    memset(nodes->node[3].fake.disk.current, 0, DISK_LOG_OFFSET);
    memset(nodes->node[3].fake.disk.durable, 0, DISK_LOG_OFFSET);
    for (unsigned number = 1; number <= 3; number++) {
        nodes_power_on(&nodes->node[number]);
    }
    (void)nodes_run(nodes, 1000, NULL); /* a link that comes up repeats the repair */
    assert_true(nodes_run(nodes, TURNS, leader_repairs));
    assert_true(store_damage_next(nodes_host(nodes)->node->store, &damage));
    assert_true(store_damage_give_up(nodes_host(nodes)->node->store, &damage, false));
    assert_true(nodes_run(nodes, TURNS, nodes_whole));
}

#define OF_ONE(name) cmocka_unit_test_setup_teardown(name, set_up_one, nodes_tear_down)
#define OF_THREE(name) cmocka_unit_test_setup_teardown(name, set_up_three, nodes_tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        OF_THREE(test_bad_superblock_vote_root_record_or_table_costs_no_disk),
        OF_ONE(test_leaf_is_rebuilt_from_the_pages_in_memory),
        OF_ONE(test_reading_a_lost_leaf_does_not_give_it_up),
        OF_ONE(test_page_that_cannot_be_read_for_a_second_only_delays_its_reader),
        OF_THREE(test_page_that_cannot_be_read_for_a_second_only_delays_its_reader),
        OF_ONE(test_unreadable_restore_point_is_kept_and_returns),
        OF_THREE(test_unreadable_restore_point_is_kept_and_returns),
        OF_THREE(test_unreadable_restore_point_is_replaced_by_a_peer),
        OF_THREE(test_survey_does_not_keep_a_node_from_following_the_log),
        OF_ONE(test_survey_waits_for_the_only_copy_of_a_restore_point),
        OF_ONE(test_discard_below_a_lost_leaf_waits_until_it_returns),
        OF_THREE(test_discard_below_a_lost_leaf_waits_until_it_returns),
        OF_ONE(test_blocked_world_is_rewound_with_an_undo_point),
        OF_THREE(test_blocked_world_is_rewound_with_an_undo_point),
        OF_ONE(test_log_that_cannot_be_applied_is_discarded_only_on_request),
        OF_THREE(test_log_that_cannot_be_applied_is_discarded_only_on_request),
        OF_ONE(test_checkpoint_that_cannot_be_loaded_is_rewound),
        OF_THREE(test_checkpoint_that_cannot_be_loaded_is_rewound),
        OF_ONE(test_rewind_that_fails_leaves_the_log),
        OF_ONE(test_present_is_not_discarded_for_a_point_that_shares_the_lost_block),
        OF_THREE(test_present_is_not_discarded_for_a_point_that_shares_the_lost_block),
        OF_ONE(test_power_failure_during_such_a_rewind_harms_nothing),
        OF_ONE(test_present_that_cannot_be_saved_is_rewound),
        OF_THREE(test_blank_node_holds_a_leaf_as_lost_until_a_disk_returns_it),
        OF_THREE(test_blank_node_is_rebuilt_after_a_peer_was_silent_about_a_lost_page),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
