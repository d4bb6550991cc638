/* replicate/store/store_repair.h: damage is found by reads and scrubs, and repaired in place. */
#include <string.h>

#include "replicate/store/store_private.h"
#include "replicate/world/image/page_check.h"
#include "tests/unit/support/store_past.h"
#include "tests/unit/support/store_pull.h"
#include "tests/unit/support/store_set_up.h"
#include "tests/unit/support/test.h"

/* Pages below CHANGED are 2 in the checkpoint; all are 1 in the restore point. */
enum { CHANGED = 100, OWN = 7, SHARED = 200, NOW_MS = 12345 };

static struct moment_list list;
static uint32_t point;

static int set_up(void **state)
{
    store_set_up(state);
    moment_list_clear(&list);
    bench_write_pages(bench, 0, PAGES, 1, 1);
    point = past_keep(bench, &list);
    bench_write_pages(bench, 0, CHANGED, 1, 2);
    bench_make_checkpoint(bench);
    bench_settle(bench);
    return 0;
}

/* To the end of the pass, or only until it has found damage. */
static void scrub_of(struct bench *which, bool to_the_end)
{
    enum status status;
    struct store_damage damage;
    for (unsigned turn = 0; (status = store_scrub_step(which->store, NOW_MS)) != STATUS_EMPTY &&
                            (to_the_end || !store_damage_next(which->store, &damage));
         turn++) {
        assert_true(turn < BENCH_TURNS_MAX && (status == STATUS_OK || status == STATUS_BUSY));
        bench_turn(which);
    }
}

static void scrub(void)
{
    scrub_of(bench, true);
}

static struct store_damage damage_and_scrub(uint32_t in_moment, uint32_t page)
{
    struct store_damage damage;
    const uint32_t slot = survey_slot(bench_survey(bench), in_moment, 0, page);
    bench_flip(bench, slot);
    scrub();
    assert_true(store_damage_next(bench->store, &damage));
    assert_int_equal(damage.page, page);
    assert_int_equal(damage.slot, slot);
    return damage;
}

static enum status repair(const struct store_damage *damage, uint32_t value)
{
    uint8_t content[PAGE];
    enum status status;
    bench_content(damage->page, value, content);
    BENCH_AWAIT(bench, status, store_repair(bench->store, damage, content));
    return status;
}

static void assert_all_verifies(void)
{
    struct store_damage damage;
    struct survey survey = bench_survey(bench);
    survey.opens_pages = true;
    bench_settle(bench);
    (void)survey_check(survey);
    bench_assert_filled(bench);
    assert_false(store_damage_next(bench->store, &damage));
}

TEST(test_repair_after_a_miss_heals_every_image_with_that_page, set_up, store_tear_down)
{
    struct store_damage damage;
    bench->awaits_repairs = true;
    bench_reboot(bench);
    bench_flip(bench, bench_slot(bench, 0, SHARED));
    assert_int_equal(bench_fill(bench), STATUS_CORRUPT);
    assert_true(store_damage_next(bench->store, &damage));
    assert_true(store_repairs(bench->store, SHARED));
    assert_int_equal(repair(&damage, 5), STATUS_CORRUPT);
    assert_int_equal(repair(&damage, 1), STATUS_OK);
    assert_all_verifies();
    assert_false(store_repairs(bench->store, SHARED));
    assert_int_equal(past_read(bench, point), STATUS_OK);
}

TEST(test_repair_of_a_slot_that_was_reused_is_stale, set_up, store_tear_down)
{
    const struct store_damage damage = damage_and_scrub(0, OWN);
    for (uint32_t value = 3; value <= 4; value++) {
        bench_write_pages(bench, 0, CHANGED, 1, value);
        bench_make_checkpoint(bench);
    }
    assert_false(store_slot_free(bench->store, damage.slot));
    assert_int_equal(repair(&damage, 2), STATUS_STALE);
    assert_all_verifies();
}

/* The disk may complete the repair's write after any later one. */
TEST(test_repair_that_is_slow_overwrites_no_newer_block, set_up, store_tear_down)
{
    const struct store_damage damage = damage_and_scrub(0, OWN);
    bench_settle(bench);
    assert_int_equal(repair(&damage, 2), STATUS_OK);
    bench->fake.disk.held = bench->fake.disk.queue;
    assert_non_null(bench->fake.disk.held);
    for (uint32_t turn = 0, value = 3; turn < 2000; turn++) {
        if (value <= 4 && store_idle(bench->store)) {
            bench_write_pages(bench, 0, CHANGED, 1, value++);
            assert_int_equal(bench_begin_checkpoint(bench), STATUS_OK);
        }
        const enum status status = store_checkpoint_step(bench->store);
        assert_true(status == STATUS_OK || status == STATUS_EMPTY);
        bench->fake.disk.held = turn < 1000 ? bench->fake.disk.held : NULL;
        bench_turn(bench);
    }
    assert_all_verifies();
    assert_int_equal(bench_value_of(bench, OWN), 4);
}

TEST(test_damage_that_was_given_up_is_not_offered_again, set_up, store_tear_down)
{
    struct store_damage damage = damage_and_scrub(0, OWN);
    assert_true(store_damage_give_up(bench->store, &damage, true));
    assert_int_equal(bench_fill(bench), STATUS_CORRUPT);
    assert_false(store_damage_next(bench->store, &damage));
    assert_false(store_repairs(bench->store, OWN));
}

TEST(test_scrub_finds_damage_that_only_a_restore_point_has, set_up, store_tear_down)
{
    const struct store_damage damage = damage_and_scrub(point, OWN);
    assert_int_equal(repair(&damage, 1), STATUS_OK);
    assert_all_verifies();
}

TEST(test_scrub_rewrites_a_cached_leaf_and_reports_any_other, set_up, store_tear_down)
{
    bench_assert_filled(bench);
    bench_flip(bench, bench_slot(bench, 1, 0));
    const uint64_t written = store_written_bytes(bench->store);
    scrub();
    assert_int_equal(store_written_bytes(bench->store), written + PAGE);
    assert_all_verifies();
    bench_flip(bench, bench_slot(bench, 1, 0));
    bench_reboot(bench);
    scrub();
    assert_non_null(store_broken(bench->store));
}

TEST(test_scrub_reads_shared_blocks_once_and_keeps_its_time, set_up, store_tear_down)
{
    struct store_scrub_facts facts;
    const uint64_t before = store_read_blocks(bench->store);
    scrub();
    assert_in_range(store_read_blocks(bench->store) - before, PAGES + CHANGED, PAGES + 2 * CHANGED);
    assert_all_verifies();
    bench_make_checkpoint(bench);
    bench_reboot(bench);
    store_scrub_facts(bench->store, &facts);
    assert_int_equal(facts.ended_ms, NOW_MS);
}

TEST(test_content_is_found_in_any_image, set_up, store_tear_down)
{
    for (uint32_t value = 1; value <= 3; value++) {
        uint8_t content[PAGE], found[PAGE];
        uint32_t cursor = 0;
        enum status status;
        bench_content(OWN, value, content);
        const struct page_sums sums = {image_hash_content(OWN, content), page_check(OWN, content),
                                       0};
        BENCH_AWAIT(bench, status, store_find_content(bench->store, OWN, &sums, &cursor, found));
        assert_int_equal(status, value < 3 ? STATUS_OK : STATUS_NOT_FOUND);
        assert_true(value == 3 || memcmp(content, found, PAGE) == 0);
    }
}

/* As a node without peers does. */
static void find_and_give_up(struct bench *which)
{
    struct store_damage damage;
    which->store->config.awaits_repairs = true;
    while (!store_damage_next(which->store, &damage)) {
        assert_int_not_equal(store_scrub_step(which->store, NOW_MS), STATUS_EMPTY);
        bench_turn(which);
    }
    assert_true(store_damage_give_up(which->store, &damage, true));
}

TEST(test_scrub_finds_a_damaged_record_of_a_restore_point, set_up, store_tear_down)
{
    const uint32_t slot = survey_head(bench->store, STORE_HEAD_RESTORE_POINT, 0);
    bench_flip(bench, slot);
    find_and_give_up(bench);
    assert_false(store_moment_held(bench->store, point));
    bench_flip(bench, slot);
    for (unsigned turn = 0; store_reread_step(bench->store) != slot; turn++) {
        assert_true(turn < BENCH_TURNS_MAX);
        bench_turn(bench);
    }
    assert_true(store_moment_held(bench->store, point));
    assert_all_verifies();
}

/* As after a flipped bit in RAM, which the next commit has sealed. */
TEST(test_scrub_rebuilds_a_bitmap_that_lacks_a_slot_in_use, set_up, store_tear_down)
{
    for (uint32_t level = 0; level < 2; level++) {
        slots_free(&bench->store->slots, survey_slot(bench_survey(bench), point, level, 1));
        scrub();
        assert_all_verifies();
    }
}

static enum status verify_moment(struct bench *which)
{
    enum status status = past_load(which, point);
    assert_int_equal(status, STATUS_OK);
    BENCH_AWAIT(which, status, store_moment_verify(which->store));
    store_moment_unload(which->store, which);
    return status;
}

/* Two restore points share a bad block. One that is taken again is not built upon it. */
static void take_again(uint32_t level, bool unreadable)
{
    struct bench *taker = bench_adopted(9, PAGES, DISK);
    const uint32_t later = past_keep(bench, &list);
    bench_write_pages(taker, 0, 1, 1, 9);
    store_tell_moments(taker->store, &list);
    bench_make_checkpoint(taker);
    for (unsigned at = 0; at < 2; at++) {
        assert_int_equal(past_read(bench, at == 0 ? later : point), STATUS_OK);
        (void)pull_image(taker, bench, at == 0 ? later : point, UINT32_MAX);
    }
    const uint32_t slot = survey_slot(bench_survey(taker), point, level, SHARED >> 6 * level);
    bench_flip(taker, slot);
    taker->fake.disk.read_error_at =
        unreadable ? store_slot_offset(taker->store, slot) : UINT64_MAX;
    bench_reboot(taker);
    bench_settle(taker);
    assert_int_equal(verify_moment(taker), STATUS_CORRUPT);
    find_and_give_up(taker);
    assert_true(store_keeps_point(taker->store, point));
    store_moment_forget(taker->store, point);
    for (unsigned tries = 0; !store_moment_held(taker->store, point); tries++) {
        assert_true(tries < 2);
        bench_settle(taker);
        assert_int_equal(pull_begin(taker, bench, point), STATUS_OK);
        (void)pull_run(taker, bench, UINT32_MAX);
        taker->fake.disk.read_error_at = UINT64_MAX; /* the next write cures the sector */
    }
    assert_int_equal(verify_moment(taker), STATUS_OK);
    bench_destroy(taker);
}

TEST(test_restore_point_is_taken_again_without_a_shared_damaged_leaf, set_up, store_tear_down)
{
    take_again(1, false);
}

TEST(test_restore_point_is_taken_again_without_a_shared_unreadable_leaf, set_up, store_tear_down)
{
    take_again(1, true);
}

TEST(test_restore_point_is_taken_again_without_a_shared_unreadable_page, set_up, store_tear_down)
{
    take_again(0, true);
}

/* Returns a blank disk, beside a pinned checkpoint in which OWN is lost. */
static struct bench *lose_own_page(void)
{
    const struct store_damage damage = damage_and_scrub(0, OWN);
    assert_true(store_damage_give_up(bench->store, &damage, true));
    store_pin(bench->store);
    return bench_adopted(9, PAGES, DISK);
}

static void assert_scrub_finds_own_page(struct bench *taker)
{
    struct store_damage_facts facts;
    struct store_damage damage;
    store_damage_facts(taker->store, &facts);
    assert_true(facts.lost_before);
    assert_int_equal(facts.lost, 1);
    scrub_of(taker, true);
    assert_true(store_damage_next(taker->store, &damage));
    assert_int_equal(damage.page, OWN);
    bench_destroy(taker);
}

TEST(test_lost_page_is_counted_after_an_install_that_was_cut_short, set_up, store_tear_down)
{
    struct bench *taker = lose_own_page();
    (void)pull_image(taker, bench, 0, 2 * OWN);
    scrub_of(taker, true);
    (void)pull_image(taker, bench, 0, UINT32_MAX);
    assert_scrub_finds_own_page(taker);
}

TEST(test_lost_page_that_is_taken_again_behind_the_scrub_is_found, set_up, store_tear_down)
{
    struct bench *taker = lose_own_page();
    (void)pull_image(taker, bench, 0, UINT32_MAX);
    scrub_of(taker, false);
    store_unpin(bench->store);
    bench_write_pages(bench, SHARED, 1, 1, 3);
    bench_make_checkpoint(bench);
    store_pin(bench->store);
    assert_int_equal(pull_image(taker, bench, 0, UINT32_MAX), 2);
    assert_scrub_finds_own_page(taker);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
