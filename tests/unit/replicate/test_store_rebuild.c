/* replicate/store/store_repair.h: a damaged map node is rebuilt in place, from another store. */
#include <string.h>

#include "replicate/store/store_private.h"
#include "replicate/store/substitute.h"
#include "tests/unit/support/store_past.h"
#include "tests/unit/support/test.h"

/* Three levels. Pages from COLD on are 1 in all images; page 0 is 2 in the checkpoint. */
enum { WORLD = 8192, COLD = 4096, COLD_PAGES = 200, LEAF = COLD / STORE_FANOUT + 1 };

static struct bench *bench, *peer;
static uint32_t moment;

static struct bench *filled(uint64_t seed)
{
    struct moment_list list;
    struct bench *made = bench_adopted(seed, WORLD, disk_bytes_min((uint64_t)WORLD * PAGE));
    moment_list_clear(&list);
    bench_write_pages(made, COLD, COLD_PAGES, 1, 1);
    moment = past_keep(made, &list);
    bench_write_pages(made, 0, 1, 1, 2);
    bench_make_checkpoint(made);
    bench_settle(made);
    made->awaits_repairs = true;
    made->round_pages = 2 * STORE_FANOUT;
    return made;
}

static int set_up(void **state)
{
    (void)state;
    bench = filled(1);
    peer = filled(2);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    bench_destroy(bench);
    bench_destroy(peer);
    return 0;
}

static enum status read_page(uint32_t page)
{
    const struct page_source source = store_source(bench->store);
    uint8_t content[PAGE];
    struct page_sums sums;
    enum status status;
    BENCH_AWAIT(bench, status, source.read(source.context, page, 0, content, &sums));
    return status;
}

/* Returns the slot that has verified meanwhile; 0: none. */
static uint32_t reread_for(unsigned turns)
{
    for (unsigned turn = 0; turn < turns; turn++) {
        const uint32_t slot = store_reread_step(bench->store);
        if (slot != 0) {
            return slot;
        }
        bench_turn(bench);
    }
    return 0;
}

static void damage(uint32_t level, uint32_t index)
{
    bench_flip(bench, bench_slot(bench, level, index));
    bench_reboot(bench);
    assert_int_equal(read_page((uint32_t)(index * map_span(level))), STATUS_CORRUPT);
    assert_int_equal(reread_for(2 * STORE_REREAD_MS), 0);
    assert_true(store_repairs_map(bench->store));
}

static enum status find_on_peer(const struct store_damage *wanted, uint8_t content[PAGE])
{
    uint32_t cursor = 0;
    enum status status;
    BENCH_AWAIT(peer, status,
                wanted->level > 0 ? store_find_outline(peer->store, wanted, &cursor, content)
                                  : store_find_content(peer->store, wanted->page, &wanted->sums,
                                                       &cursor, content));
    return status;
}

/* At most `turns` of the repairs. False: they have ended. */
static bool supply(unsigned turns)
{
    struct store_damage wanted;
    uint8_t content[PAGE];
    for (unsigned turn = 0; turn < turns; turn++) {
        if (bench->store->repairs.count == 0) {
            return false;
        }
        (void)store_reread_step(bench->store);
        if (store_damage_next(bench->store, &wanted)) {
            assert_int_equal(find_on_peer(&wanted, content), STATUS_OK);
            const enum status status = store_repair(bench->store, &wanted, content);
            assert_true(status == STATUS_OK || status == STATUS_BUSY);
        }
        bench_turn(bench);
    }
    return true;
}

static void assert_whole(void)
{
    struct survey survey = bench_survey(bench);
    survey.opens_pages = true;
    bench_settle(bench);
    assert_false(store_leaks(bench->store));
    (void)survey_check(survey);
    bench_assert_filled(bench);
    assert_int_equal(past_read(bench, moment), STATUS_OK);
}

static struct store_damage_facts facts(void)
{
    struct store_damage_facts found;
    store_damage_facts(bench->store, &found);
    return found;
}

static void rebuild_twice(uint32_t level, uint32_t index)
{
    for (unsigned round = 0; round < 2; round++) {
        damage(level, index);
        assert_false(supply(BENCH_TURNS_MAX));
        assert_whole();
        assert_int_equal(facts().rebuilt, 1);
        bench_write_pages(bench, 0, 1, 1, 3 + round);
        bench_make_checkpoint(bench);
        bench_reboot(bench);
        assert_whole();
    }
}

TEST(test_rebuilt_leaf_heals_all_images_and_can_be_rebuilt_again, set_up, tear_down)
{
    rebuild_twice(1, LEAF);
}

TEST(test_inner_node_is_rebuilt_in_several_rounds, set_up, tear_down)
{
    rebuild_twice(2, 1);
}

TEST(test_power_failure_at_any_step_of_a_rebuild_harms_nothing, set_up, tear_down)
{
    for (unsigned turns = 60, more = true; more; turns++) {
        damage(1, LEAF);
        more = supply(turns);
        bench_reboot(bench);
        (void)read_page(LEAF * STORE_FANOUT);
        assert_false(supply(BENCH_TURNS_MAX));
        assert_whole();
    }
}

TEST(test_survey_after_a_rebuild_waits_for_the_next_damaged_leaf, set_up, tear_down)
{
    bench_flip(bench, bench_slot(bench, 1, LEAF + 1));
    damage(1, LEAF);
    assert_false(supply(BENCH_TURNS_MAX));
    bench_settle(bench);
    assert_null(store_broken(bench->store));
    assert_true(store_repairs_map(bench->store));
    assert_false(supply(BENCH_TURNS_MAX));
    assert_whole();
}

TEST(test_wrong_outline_or_page_is_refused, set_up, tear_down)
{
    damage(1, LEAF);
    for (unsigned level = 2; level-- > 0;) {
        struct store_damage wanted;
        uint8_t content[PAGE];
        enum status status;
        assert_true(store_damage_next(bench->store, &wanted));
        assert_int_equal(wanted.level, level);
        assert_int_equal(find_on_peer(&wanted, content), STATUS_OK);
        content[100] ^= 1;
        assert_int_equal(store_repair(bench->store, &wanted, content), STATUS_CORRUPT);
        content[100] ^= 1;
        BENCH_AWAIT(bench, status, store_repair(bench->store, &wanted, content));
        assert_int_equal(status, STATUS_OK);
    }
}

TEST(test_lost_leaf_costs_its_pages_alone_until_a_peer_has_it, set_up, tear_down)
{
    struct store_damage wanted;
    damage(1, LEAF);
    assert_true(supply(20));
    assert_true(store_damage_next(bench->store, &wanted));
    assert_true(store_damage_give_up(bench->store, &wanted, true));
    assert_true(facts().checkpoint_lacks);
    assert_int_equal(facts().lost, 1);
    for (uint32_t page = COLD; page < COLD + COLD_PAGES; page++) {
        assert_int_equal(read_page(page), page / STORE_FANOUT == LEAF ? STATUS_CORRUPT : STATUS_OK);
    }
    for (unsigned turn = 0; store_scrub_step(bench->store, 1) != STATUS_EMPTY; turn++) {
        assert_true(turn < BENCH_TURNS_MAX);
        bench_turn(bench);
    }
    bench_settle(bench);
    assert_null(store_broken(bench->store));
    assert_true(store_moment_held(bench->store, moment));
    store_damage_retry(bench->store);
    assert_false(supply(BENCH_TURNS_MAX));
    assert_int_equal(facts().lost, 0);
    assert_whole();
}

TEST(test_loss_is_remembered_over_a_restart, set_up, tear_down)
{
    struct store_damage wanted;
    damage(1, LEAF);
    assert_true(store_damage_next(bench->store, &wanted));
    assert_true(store_damage_give_up(bench->store, &wanted, true));
    bench_settle(bench);
    bench_reboot(bench);
    assert_true(facts().lost_before);
    assert_int_equal(facts().lost, 1);
}

TEST(test_sector_that_stays_unreadable_is_served_from_its_repair, set_up, tear_down)
{
    for (uint32_t level = 0; level < 2; level++) {
        const uint32_t slot = bench_slot(bench, level, map_index(COLD, level));
        bench_reboot(bench);
        bench->fake.disk.read_error_at = store_slot_offset(bench->store, slot);
        assert_int_equal(read_page(COLD), STATUS_CORRUPT);
        assert_false(supply(BENCH_TURNS_MAX));
        assert_whole();
        bench->fake.disk.read_error_at = UINT64_MAX;
    }
}

/* The caller has all that a rebuild wants, and the fault ends after `turns`. */
static void assert_leaf_outlasts_a_fault(bool is_error, unsigned turns)
{
    const uint32_t slot = bench_slot(bench, 1, LEAF);
    const uint64_t offset = store_slot_offset(bench->store, slot);
    uint8_t before[PAGE];
    bench_reboot(bench);
    memcpy(before, bench->fake.disk.current + offset, PAGE);
    if (is_error) {
        bench->fake.disk.read_error_at = offset;
    } else {
        bench_flip(bench, slot);
    }
    assert_int_equal(read_page(LEAF * STORE_FANOUT), STATUS_CORRUPT);
    assert_true(supply(turns));
    assert_int_not_equal(bench->store->job, JOB_REBUILD);
    bench->fake.disk.read_error_at = UINT64_MAX;
    if (!is_error) {
        bench_flip(bench, slot);
    }
    assert_int_equal(reread_for(BENCH_TURNS_MAX), slot);
    assert_memory_equal(bench->fake.disk.current + offset, before, PAGE);
    assert_whole();
}

TEST(test_node_that_was_misread_once_is_not_rebuilt, set_up, tear_down)
{
    assert_leaf_outlasts_a_fault(false, STORE_REREAD_MS / 2);
}

TEST(test_node_that_is_unreadable_for_a_second_is_not_rebuilt, set_up, tear_down)
{
    assert_leaf_outlasts_a_fault(true, 1000);
}

TEST(test_peer_tells_a_damaged_node_from_another_version, set_up, tear_down)
{
    struct store_damage wanted;
    uint8_t content[PAGE];
    damage(1, LEAF);
    assert_true(store_damage_next(bench->store, &wanted));
    wanted.summary[0] ^= 1;
    assert_int_equal(find_on_peer(&wanted, content), STATUS_NOT_FOUND);
    bench_flip(peer, bench_slot(peer, 1, LEAF));
    bench_reboot(peer);
    assert_int_equal(find_on_peer(&wanted, content), STATUS_CORRUPT);
}

TEST(test_substitute_opens_only_for_its_own_reference_and_place, set_up, tear_down)
{
    const uint8_t nonce[SEAL_NONCE_BYTES] = {1};
    struct disk_block_reference reference = {.slot = 5, .tag = {7}};
    union store_node node = {0}, block, opened;
    memset(node.summaries, 0xa5, sizeof node.summaries);
    substitute_seal(&bench->keys, 2, 3, &reference, &node, nonce, &block);
    assert_int_equal(substitute_open_node(&bench->keys, 2, 3, &reference, block.bytes, &opened),
                     STATUS_OK);
    assert_memory_equal(&opened, &node, sizeof node);
    assert_int_equal(substitute_open_node(&bench->keys, 2, 4, &reference, block.bytes, &opened),
                     STATUS_CORRUPT);
    reference.tag[15] ^= 1;
    assert_int_equal(substitute_open_node(&bench->keys, 2, 3, &reference, block.bytes, &opened),
                     STATUS_CORRUPT);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
