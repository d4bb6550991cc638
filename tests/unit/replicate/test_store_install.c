/* Set: slow. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "replicate/store/store_repair.h"
#include "tests/unit/support/store_pull.h"
#include "tests/unit/support/store_set_up.h"

static struct bench *other;

static int set_up(void **state)
{
    store_set_up(state);
    other = bench_create(8, PAGES, DISK);
    assert_int_equal(store_adopt(other->store, INCARNATION + 1), STATUS_OK);
    for (uint32_t page = 0; page < PAGES; page += 2) {
        bench_write_page(bench, page, page + 1);
    }
    bench_close_epoch(bench);
    bench_make_checkpoint(bench);
    store_pin(bench->store);
    return 0;
}

static int tear_down(void **state)
{
    bench_destroy(other);
    return store_tear_down(state);
}

/* Pull up to `max` pages. Returns how many came. */
static void test_install_takes_a_checkpoint_and_it_comes_back(void **state)
{
    (void)state;
    assert_int_equal(pull_image(other, bench, 0, UINT32_MAX), PAGES / 2);
    store_check(other->store);
    bench_reboot(other);
    assert_int_equal(other->disk, STORE_DISK_OK);
    assert_memory_equal(store_checkpoint(other->store), store_pinned(bench->store), sizeof(struct checkpoint));
    assert_int_equal(store_superblock(other->store)->joining, 0);
    assert_int_equal(store_superblock(other->store)->incarnation, INCARNATION + 1);
    bench_assert_filled(other);
    assert_int_equal(image_digest(other->image), image_digest(bench->image));
}

static void test_install_pulls_only_what_differs(void **state)
{
    (void)state;
    (void)pull_image(other, bench, 0, UINT32_MAX);
    bench_write_page(bench, 4, 444);
    bench_write_page(bench, 5, 555);
    bench_close_epoch(bench);
    bench_make_checkpoint(bench);
    store_pin(bench->store);
    assert_int_equal(pull_image(other, bench, 0, UINT32_MAX), 2);
    bench_reboot(other);
    bench_assert_filled(other);
    assert_int_equal(bench_value_of(other, 5), 555);
}

static void test_install_newer_manifest_keeps_received_pages(void **state)
{
    (void)state;
    assert_int_equal(pull_image(other, bench, 0, 100), 100);
    bench_write_page(bench, 4, 444); /* received already: obsolete */
    bench_write_page(bench, 298, 9); /* not received yet */
    bench_close_epoch(bench);
    bench_make_checkpoint(bench);
    store_pin(bench->store);
    assert_int_equal(pull_image(other, bench, 0, UINT32_MAX), PAGES / 2 - 100 + 1);
    store_check(other->store);
    bench_assert_filled(other);
    assert_int_equal(image_digest(other->image), image_digest(bench->image));
}

static void test_install_of_bad_pages_is_refused(void **state)
{
    (void)state;
    struct sealed_page sealed;
    assert_int_equal(bench_pinned_page(bench, 4, &sealed), STATUS_OK);
    assert_int_equal(store_install_page(other->store, &sealed), STATUS_STALE);
    assert_int_equal(pull_begin(other, bench, 0), STATUS_OK);
    assert_int_equal(pull_run(other, bench, 0), STATUS_OK);
    sealed.cipher[9] ^= 1;
    assert_int_equal(store_install_page(other->store, &sealed), STATUS_CORRUPT);
    sealed.cipher[9] ^= 1;
    sealed.page = 6;
    assert_int_equal(store_install_page(other->store, &sealed), STATUS_STALE);
    sealed.page = PAGES;
    assert_int_equal(store_install_page(other->store, &sealed), STATUS_STALE);
    sealed.page = 6;
    sealed.hash = image_page_hash(bench->image, 6);
    assert_int_equal(store_install_page(other->store, &sealed), STATUS_CORRUPT);
    sealed.page = 4;
    sealed.hash = image_page_hash(bench->image, 4);
    assert_int_equal(store_install_page(other->store, &sealed), STATUS_OK);
    assert_int_equal(store_install_page(other->store, &sealed), STATUS_OK);
    assert_int_equal(pull_run(other, bench, UINT32_MAX), STATUS_EMPTY);
    assert_int_equal(bench->pages_given, PAGES / 2 - 1);
    store_check(other->store);
}

static enum status begin_with(const struct checkpoint *checkpoint)
{
    const struct store_outlines outlines = pull_outlines(bench);
    return store_install_begin(other->store, checkpoint, &outlines);
}

static void test_install_of_bad_manifest_is_invalid(void **state)
{
    (void)state;
    struct checkpoint checkpoint = *store_pinned(bench->store);
    checkpoint.member_count = DISK_MEMBERS_MAX + 1;
    assert_int_equal(begin_with(&checkpoint), STATUS_INVALID);
    checkpoint.member_count = 1;
    checkpoint.record.segment_count = 99;
    assert_int_equal(begin_with(&checkpoint), STATUS_INVALID);
    checkpoint = (struct checkpoint){.raft_index = 9, .raft_term = 1, .configuration_index = 1, .member_count = 1, .digest = 5};
    assert_int_equal(begin_with(&checkpoint), STATUS_INVALID); /* epoch 0 is an empty image */
    checkpoint.digest = 0;
    checkpoint.record.segment_count = UINT32_MAX;
    assert_int_equal(begin_with(&checkpoint), STATUS_INVALID); /* ... and says nothing of a world */
    checkpoint = *store_pinned(bench->store);
    assert_int_equal(begin_with(&checkpoint), STATUS_OK);
    assert_int_equal(pull_run(other, bench, UINT32_MAX), STATUS_EMPTY);
    bench_assert_filled(other);
}

static void test_install_cut_short_leaves_the_old_checkpoint_and_resumes_after_a_boot(void **state)
{
    (void)state;
    assert_int_equal(pull_image(other, bench, 0, 50), 50);
    assert_false(store_install_cut_short(other->store));
    assert_int_equal(store_install_step(other->store), STATUS_EMPTY);
    bench_reboot(other);
    assert_int_equal(store_checkpoint(other->store)->epoch, 0);
    assert_int_equal(store_superblock(other->store)->joining, 1);
    bench_assert_filled(other);
    assert_int_equal(pull_image(other, bench, 0, UINT32_MAX), PAGES / 2 - 50);
    bench_assert_filled(other);
    assert_int_equal(store_owned_slots(other->store), store_owned_slots(bench->store));
}

static void test_install_power_cut_at_each_request_never_tears(void **state)
{
    (void)state;
    uint64_t random = test_seed(__func__, 1234);
    unsigned installed = 0;
    for (unsigned round = 0; round < 30; round++) {
        bench_write_page(bench, 2 * test_random_below(&random, PAGES / 2), round);
        bench_close_epoch(bench);
        bench_make_checkpoint(bench);
        store_pin(bench->store);
        uint64_t old = store_checkpoint(other->store)->epoch;
        assert_int_equal(pull_begin(other, bench, 0), STATUS_OK);
        other->fake.disk.dead_after = other->fake.disk.completions + round % 24;
        enum status status = pull_run(other, bench, UINT32_MAX);
        bench_reboot(other);
        assert_int_equal(other->disk, STORE_DISK_OK);
        uint64_t found = store_checkpoint(other->store)->epoch;
        assert_true(found == bench->epoch || (found == old && status != STATUS_EMPTY));
        installed += found == bench->epoch;
        bench_assert_filled(other);
    }
    assert_true(installed > 0);
    assert_true(installed < 30);
}

/* A disk that is given up keeps its pages; a bad one among them is found and pulled. */
/* VERIFY: nothing of the former life counts, also of one whose map can be read only in part. */
static void test_adopt_of_a_damaged_disk_is_empty_and_takes_a_checkpoint(void **state)
{
    (void)state;
    (void)pull_image(other, bench, 0, UINT32_MAX);
    bench_flip(other, bench_slot(other, 1, 2));
    bench_reboot(other);
    assert_int_equal(bench_fill(other), STATUS_CORRUPT);
    assert_int_equal(store_adopt(other->store, INCARNATION + 2), STATUS_OK);
    store_check(other->store);
    bench_assert_filled(other);
    assert_int_equal(image_present_pages(other->image), 0);
    assert_int_equal(pull_image(other, bench, 0, UINT32_MAX), PAGES / 2);
    store_check(other->store);
    bench_reboot(other);
    assert_int_equal(other->disk, STORE_DISK_OK);
    assert_int_equal(store_superblock(other->store)->incarnation, INCARNATION + 2);
    bench_assert_filled(other);
    assert_int_equal(image_digest(other->image), image_digest(bench->image));
}

static void test_pinned_page_of_bad_disk_is_told(void **state)
{
    (void)state;
    struct sealed_page sealed;
    uint64_t offset = store_slot_offset(bench->store, bench_slot(bench, 0, 4));
    fake_disk_flip(&bench->fake, offset, 0);
    assert_int_equal(bench_pinned_page(bench, 4, &sealed), STATUS_CORRUPT);
    bench->fake.disk.read_error_at = offset;
    assert_int_equal(bench_pinned_page(bench, 4, &sealed), STATUS_IO_ERROR);
    assert_int_equal(bench_pinned_page(bench, 5, &sealed), STATUS_NOT_FOUND);
    store_unpin(bench->store);
    assert_int_equal(bench_pinned_page(bench, 4, &sealed), STATUS_NOT_FOUND);
    assert_null(store_pinned(bench->store));
}

static void test_pin_holds_the_old_content_across_checkpoints(void **state)
{
    (void)state;
    uint64_t hash = image_page_hash(bench->image, 4);
    for (unsigned round = 0; round < 5; round++) {
        for (uint32_t page = 0; page < PAGES; page++) {
            bench_write_page(bench, page, round * 100 + page);
        }
        bench_close_epoch(bench);
        bench_make_checkpoint(bench);
    }
    struct sealed_page sealed;
    assert_int_equal(bench_pinned_page(bench, 4, &sealed), STATUS_OK);
    assert_int_equal(sealed.hash, hash);
    assert_int_equal(store_pinned(bench->store)->epoch, 1);
}

static uint64_t lie_random;

static enum status lying_outline(void *context, uint32_t level, uint32_t index,
                                 struct store_outline *out)
{
    if (out == NULL) {
        return STATUS_BUSY;
    }
    enum status status;
    *out = (struct store_outline){.level = level, .index = index};
    BENCH_AWAIT(bench, status, store_pinned_outline(context, level, index, out));
    const uint32_t at = test_random_below(&lie_random, test_random(&lie_random) % 2 ? 6 : 64);
    switch (test_random_below(&lie_random, 24)) {
    case 0:
        out->present ^= 1ull << at;
        break;
    case 1:
        out->present = at % 2 == 0 ? 0 : UINT64_MAX;
        break;
    case 2:
        out->pages[at].hash = at % 3 == 0 ? 0 : test_random(&lie_random);
        break;
    case 3:
        out->pages[at].check = at % 3;
        break;
    case 4:
        memset(out->summaries, 0, sizeof out->summaries);
        break;
    default:
        break;
    }
    return STATUS_OK;
}

static void test_install_with_outlines_that_lie_is_right_or_refused(void **state)
{
    (void)state;
    const struct store_outlines outlines = {.context = bench->store, .get = lying_outline};
    unsigned refused = 0;
    lie_random = test_seed(__func__, 5);
    for (uint32_t round = 0; round < 100; round++) {
        bench_write_pages(bench, round % 50, 5, 50, round % 3);
        bench_make_checkpoint(bench);
        store_pin(bench->store);
        enum status status = store_install_begin(other->store, store_pinned(bench->store), &outlines);
        for (unsigned turn = 0; status == STATUS_OK; turn++) {
            struct sealed_page sealed;
            uint32_t cursor = 0, page;
            assert_true(turn < BENCH_TURNS_MAX);
            bench_turn(other);
            if (store_install_missing(other->store, &cursor, &page, 1) == 1 &&
                (bench_pinned_page(bench, page, &sealed) != STATUS_OK ||
                 store_install_page(other->store, &sealed) != STATUS_OK)) {
                (void)store_install_cut_short(other->store);
            }
            status = store_install_step(other->store);
        }
        assert_true(status == STATUS_EMPTY || status == STATUS_INVALID);
        refused += store_checkpoint(other->store)->epoch != bench->epoch;
        bench_assert_filled(other);
    }
    assert_in_range(refused, 10, 90);
    (void)pull_image(other, bench, 0, UINT32_MAX);
    bench_assert_filled(other);
    assert_int_equal(image_checks(other->image), image_checks(bench->image));
}

static void test_rejoin_fetches_only_the_pages_below_a_damaged_leaf(void **state)
{
    (void)state;
    (void)pull_image(other, bench, 0, UINT32_MAX);
    bench_flip(other, bench_slot(other, 1, 2));
    assert_int_equal(store_rejoin(other->store, INCARNATION + 2), STATUS_OK);
    bench_reboot(other);
    assert_int_equal(store_checkpoint(other->store)->epoch, 0);
    assert_int_equal(pull_image(other, bench, 0, UINT32_MAX), STORE_FANOUT / 2);
    bench_assert_filled(other);
    assert_int_equal(store_owned_slots(other->store), store_owned_slots(bench->store));
}

static void test_install_that_the_log_overtook_frees_the_old_base(void **state)
{
    (void)state;
    (void)pull_image(other, bench, 0, UINT32_MAX);
    bench_restart_image(other);
    bench_write_pages(bench, 0, 100, 2, 1007);
    bench_make_checkpoint(bench);
    store_pin(bench->store);
    bench_write_pages(other, 0, 100, 2, 1007);
    bench_write_pages(other, 4, 1, 1, 5); /* as in the old base */
    assert_int_equal(pull_image(other, bench, 0, UINT32_MAX), 100);
    store_base_overtaken(other->store);
    bench_settle(other);
    bench_settle(bench);
    assert_int_equal(store_owned_slots(other->store), store_owned_slots(bench->store));
    bench_make_checkpoint(other);
    bench_assert_filled(other);
    assert_int_equal(bench_value_of(other, 4), 5);
}

/* As a node does after an install. Returns how many frames are left. */
static uint32_t rebase(struct bench *node)
{
    const struct stale_pages *stale;
    struct image_sums sums;
    struct image_facts facts;
    enum status status;
    BENCH_AWAIT(node, status, store_list_stale(node->store, &stale));
    assert_int_equal(store_rebase(node->store, &sums), STATUS_OK);
    image_restart(node->image, &sums, stale);
    image_check(node->image);
    image_facts(node->image, &facts);
    return facts.resident;
}

static void install_next_checkpoint(void)
{
    bench_close_epoch(bench);
    bench_make_checkpoint(bench);
    store_pin(bench->store);
    (void)pull_image(other, bench, 0, UINT32_MAX);
}

static void test_install_keeps_only_the_frames_of_shared_pages(void **state)
{
    (void)state;
    (void)pull_image(other, bench, 0, UINT32_MAX);
    bench_assert_filled(other);
    for (uint32_t turn = 1; turn <= 2; turn++) {
        const uint32_t changed = 2 * turn, added = changed + 1, removed = 100 * turn, unsaved = 70;
        assert_int_equal(image_touch_read(other->image, added), STATUS_OK);
        bench_write_pages(other, unsaved, 1, 1, 9);
        bench_write_page(bench, changed, 444);
        bench_write_page(bench, added, 555);
        assert_int_equal(image_make_zero(bench->image, removed), STATUS_OK);
        install_next_checkpoint();
        assert_int_equal(rebase(other), PAGES / 2 - 3);
        for (uint32_t page = 0; page < PAGES; page++) {
            assert_int_equal(bench_value_of(other, page), bench_value_of(bench, page));
        }
        assert_true(image_is_complete(other->image));
        image_check(other->image);
    }
}

/* The log can overtake an install by a rewind that the image has not followed yet. */
static void test_base_that_was_overtaken_keeps_no_frames_once(void **state)
{
    (void)state;
    (void)pull_image(other, bench, 0, UINT32_MAX);
    bench_assert_filled(other);
    bench_write_page(bench, 4, 444);
    install_next_checkpoint();
    store_base_overtaken(other->store);
    assert_int_equal(rebase(other), 0);
    assert_int_equal(bench_value_of(other, 4), 444);
    bench_write_page(bench, 6, 666);
    install_next_checkpoint();
    assert_int_equal(rebase(other), 1);
}

/* With one page in each of `leaves`, of which all but the first change. */
static void prepare_leaves(uint32_t leaves)
{
    bench_destroy(bench);
    bench_destroy(other);
    bench = bench_adopted(7, leaves * STORE_FANOUT, 16 * DISK);
    other = bench_adopted(8, leaves * STORE_FANOUT, 16 * DISK);
    bench_write_pages(bench, 0, leaves, STORE_FANOUT, 1);
    install_next_checkpoint();
    bench_assert_filled(other);
    bench_write_pages(bench, STORE_FANOUT, leaves - 1, STORE_FANOUT, 2);
}

static void test_install_with_too_many_changed_leaves_drops_all_frames(void **state)
{
    (void)state;
    for (uint32_t beyond = 0; beyond <= 1; beyond++) {
        prepare_leaves(1 + STALE_GROUPS_MAX + beyond);
        install_next_checkpoint();
        assert_int_equal(rebase(other), 1 - beyond);
    }
}

static void test_damage_in_the_replaced_map_costs_only_the_frames(void **state)
{
    (void)state;
    prepare_leaves(STALE_GROUPS_MAX); /* more than the map's cache keeps */
    const uint32_t slot = bench_slot(other, 1, 1);
    install_next_checkpoint();
    bench_flip(other, slot);
    assert_int_equal(rebase(other), 0);
    assert_null(store_broken(other->store));
    assert_int_equal(bench_value_of(other, STORE_FANOUT), 2);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(test_install_takes_a_checkpoint_and_it_comes_back),
        TEST(test_install_pulls_only_what_differs),
        TEST(test_install_keeps_only_the_frames_of_shared_pages),
        TEST(test_base_that_was_overtaken_keeps_no_frames_once),
        TEST(test_install_with_too_many_changed_leaves_drops_all_frames),
        TEST(test_damage_in_the_replaced_map_costs_only_the_frames),
        TEST(test_install_newer_manifest_keeps_received_pages),
        TEST(test_install_of_bad_pages_is_refused),
        TEST(test_install_of_bad_manifest_is_invalid),
        TEST(test_install_cut_short_leaves_the_old_checkpoint_and_resumes_after_a_boot),
        TEST(test_install_power_cut_at_each_request_never_tears),
        TEST(test_adopt_of_a_damaged_disk_is_empty_and_takes_a_checkpoint),
        TEST(test_pinned_page_of_bad_disk_is_told),
        TEST(test_pin_holds_the_old_content_across_checkpoints),
        TEST(test_install_with_outlines_that_lie_is_right_or_refused),
        TEST(test_rejoin_fetches_only_the_pages_below_a_damaged_leaf),
        TEST(test_install_that_the_log_overtook_frees_the_old_base),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
