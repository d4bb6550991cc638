/* Moments on one disk, and the rules of their list (replicate/store/store_restore_points.h). */
#include <string.h>

#include "replicate/store/table_format.h"
#include "tests/unit/support/store_past.h"
#include "tests/unit/support/store_pull.h"
#include "tests/unit/support/test.h"

enum { MINUTE_MS = 60000, HOUR_MS = 60 * MINUTE_MS, DAY_MS = 24 * HOUR_MS };

static struct bench *bench;
static struct moment_list list;

static int set_up(void **state)
{
    (void)state;
    bench = bench_adopted(4096, 4096, DISK);
    moment_list_clear(&list);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    store_check(bench->store);
    bench_destroy(bench);
    return 0;
}

static void write_pages(uint32_t first, uint32_t count, uint32_t value)
{
    bench_write_pages(bench, first, count, 1, value);
}

static uint64_t blocks_written(void)
{
    return store_written_bytes(bench->store) / STORE_BLOCK_BYTES;
}

static void go_back(uint32_t number)
{
    past_begin_going_back(bench, number);
    assert_int_equal(bench_run_checkpoint(bench), STATUS_EMPTY);
    store_check(bench->store);
    bench_assert_filled(bench);
}

/* -- the disk -- */

TEST(test_keeping_and_going_back_write_no_page, set_up, tear_down)
{
    write_pages(0, 1000, 1);
    bench_make_checkpoint(bench);
    uint64_t before = blocks_written();
    uint32_t moment = past_keep(bench, &list);
    /* Two records, the table, the copies and both superblocks. */
    assert_int_equal(blocks_written() - before, 2 + TABLE_BLOCKS + DISK_COPY_BLOCKS + 2);
    write_pages(500, 1000, 2);
    bench_make_checkpoint(bench);
    before = blocks_written();
    go_back(moment);
    /* The record, two blocks of the ledger, the copies and both superblocks. */
    assert_int_equal(blocks_written() - before, 3 + DISK_COPY_BLOCKS + 2);
    assert_int_equal(bench_value_of(bench, 700), 1);
    assert_int_equal(bench_value_of(bench, 1200), 0);
}

TEST(test_each_moment_takes_what_no_later_one_has_and_gives_it_back, set_up, tear_down)
{
    write_pages(0, 640, 1);
    bench_make_checkpoint(bench);
    uint32_t free_slots = store_free_slots(bench->store), first = past_keep(bench, &list);
    write_pages(0, 64, 2);
    uint32_t second = past_keep(bench, &list);
    write_pages(0, 128, 3);
    bench_make_checkpoint(bench);
    bench_settle(bench);
    for (unsigned boots = 0; boots < 2; boots++) {
        /* Pages, leaves, root, record. */
        assert_int_equal(store_moment_slots(bench->store, first), 64 + 1 + 1 + 1);
        assert_int_equal(store_moment_slots(bench->store, second), 128 + 2 + 1 + 1);
        assert_int_equal(store_points_slots(bench->store), 67 + 132);
        bench_reboot(bench);
        assert_int_equal(bench_begin_checkpoint(bench), STATUS_BUSY);
        bench_settle(bench);
        bench_assert_filled(bench);
    }
    moment_list_clear(&list);
    store_tell_moments(bench->store, &list);
    bench_make_checkpoint(bench);
    bench_make_checkpoint(bench); /* map nodes become free one commit later */
    assert_int_equal(store_free_slots(bench->store), free_slots);
    assert_int_equal(store_superblock(bench->store)->version, DISK_VERSION);
}

TEST(test_moment_of_less_memory_is_gone_back_to, set_up, tear_down)
{
    struct bench *large = bench;
    bench = bench_adopted(64, 64, DISK); /* a map of one level */
    write_pages(0, 10, 1);
    uint32_t moment = past_keep(bench, &list);
    memcpy(large->fake.disk.current, bench->fake.disk.current, disk_store_offset(DISK) + (1 << 20));
    memcpy(large->fake.disk.durable, bench->fake.disk.current, disk_store_offset(DISK) + (1 << 20));
    large->epoch = bench->epoch;
    bench_destroy(bench);
    bench = large;
    bench_reboot(bench);
    bench_settle(bench);
    bench_assert_filled(bench);
    for (unsigned turn = 0; turn < 2;
         turn++) { /* from a checkpoint as low, then from a higher one */
        go_back(moment);
        assert_int_equal(bench_value_of(bench, 5), 1);
        assert_int_equal(bench_value_of(bench, 3000), 0);
        write_pages(3000, 1, 2);
        write_pages(5, 1, 2);
        bench_make_checkpoint(bench);
    }
    go_back(moment);
    bench_reboot(bench);
    assert_int_equal(bench->disk, STORE_DISK_OK);
    bench_assert_filled(bench);
}

TEST(test_damaged_map_harms_no_other_restore_point_and_is_kept, set_up, tear_down)
{
    uint32_t numbers[3];
    write_pages(0, 128, 1);
    numbers[0] = past_keep(bench, &list);
    uint32_t leaf = bench_slot(bench, 1, 0);
    write_pages(64, 1, 2);
    numbers[1] = past_keep(bench, &list);
    write_pages(0, 1, 3);
    numbers[2] = past_keep(bench, &list);
    fake_disk_flip(&bench->fake, store_slot_offset(bench->store, leaf), 0);
    bench_reboot(bench);
    bench_settle(bench);
    assert_int_equal(past_read(bench, numbers[2]), STATUS_OK);
    fake_disk_flip(&bench->fake, store_slot_offset(bench->store, leaf), 0);
    bench_assert_filled(bench);
    assert_int_equal(past_read(bench, numbers[0]), STATUS_OK);
    assert_int_equal(past_read(bench, numbers[1]), STATUS_OK);
}

TEST(test_checkpoint_that_is_waited_for_outlasts_a_busy_world, set_up, tear_down)
{
    write_pages(0, 4000, 1);
    uint32_t moment = past_add(bench, &list);
    assert_int_equal(bench_begin_checkpoint(bench), STATUS_OK);
    for (uint32_t first = 4000; first > 0;) {
        if (store_copies_short(bench->store)) {
            assert_int_equal(store_checkpoint_step(bench->store), STATUS_OK);
            bench_turn(bench);
        } else {
            first -= 1000;
            write_pages(first, 1000, 2);
        }
    }
    assert_int_equal(bench_run_checkpoint(bench), STATUS_EMPTY);
    assert_int_equal(past_read(bench, moment), STATUS_OK);
}

TEST(test_image_that_was_cut_short_or_rots_is_taken_on, set_up, tear_down)
{
    write_pages(0, 300, 1);
    uint32_t first = past_keep(bench, &list);
    write_pages(0, 10, 2);
    uint32_t second = past_keep(bench, &list);
    struct bench *taker = bench_adopted(1, 4096, DISK);
    bench_write_page(taker, 0, 3);
    bench_close_epoch(taker);
    store_tell_moments(taker->store, &list);
    bench_make_checkpoint(taker);
    assert_int_equal(past_read(bench, second), STATUS_OK);
    assert_int_equal(pull_image(taker, bench, second, 100), 100);
    assert_false(store_moment_held(taker->store, second));
    bench_reboot(taker);
    bench_settle(taker);
    bench_assert_filled(taker);
    assert_int_equal(pull_image(taker, bench, second, 300), 200);
    assert_int_equal(past_read(bench, first), STATUS_OK);
    assert_int_equal(pull_image(taker, bench, first, 300), 10);
    bench_flip(taker, survey_slot(bench_survey(taker), first, 0, 20)); /* both have it */
    enum status status;
    assert_int_equal(past_load(taker, first), STATUS_OK);
    BENCH_AWAIT(taker, status, store_moment_verify(taker->store));
    assert_int_equal(status, STATUS_CORRUPT);
    store_moment_forget(taker->store, first);
    assert_int_equal(pull_image(taker, bench, first, 300), 11);
    assert_int_equal(past_read(taker, first), STATUS_OK);
    bench_destroy(taker);
}

/* -- the list -- */

static void keep_at(uint64_t time_ms, enum moment_kind kind)
{
    struct moment moment = {
        .kind = (uint16_t)kind, .world = WORLD_NUMBER, .epoch = 1, .time_ms = time_ms};
    moment.name[0] = kind == MOMENT_NAMED ? 'a' : 0;
    (void)moment_list_add(&list, &moment, NULL);
    retention_thin(&list, time_ms, MOMENTS_EVERY_MS, NULL);
    assert_int_equal(moment_list_check(&list), STATUS_OK);
}

TEST(test_schedule_keeps_minutes_hours_and_days, set_up, tear_down)
{
    uint64_t now_ms = 0;
    keep_at(now_ms, MOMENT_NAMED);
    keep_at(now_ms, MOMENT_BEFORE_UPGRADE);
    while (now_ms < 20ull * DAY_MS) {
        keep_at(now_ms += MOMENTS_EVERY_MS, MOMENT_SCHEDULED);
        assert_true(list.count <= 2 + 47);
        assert_true(restore_point_in(&list, 2) != NULL || now_ms >= 14ull * DAY_MS);
    }
    assert_int_equal(list.moments[0].kind, MOMENT_NAMED);
    assert_in_range(now_ms - list.moments[1].time_ms, 14ull * DAY_MS, 15ull * DAY_MS);
    for (uint32_t row = 2; row < list.count; row++) {
        uint64_t age_ms = now_ms - list.moments[row].time_ms;
        uint64_t gap_ms = list.moments[row].time_ms - list.moments[row - 1].time_ms;
        assert_true(gap_ms <= (age_ms < HOUR_MS  ? MOMENTS_EVERY_MS
                               : age_ms < DAY_MS ? HOUR_MS
                                                 : DAY_MS));
    }
}

TEST(test_any_retention_fits_and_reaches_back, set_up, tear_down)
{
    enum { DAY = RETENTION_DAY };
    static const struct {
        struct retention retention;
        uint64_t excess_minutes_max;
    } cases[] = {
        {{1, 60}, 60},          {{7, 2 * DAY}, DAY + 7},      {{DAY, DAY}, DAY},
        {{360, 14 * DAY}, DAY}, {{45, 32 * DAY}, 4ull * DAY}, {{360, 365 * DAY}, 60ull * DAY}};
    for (unsigned at = 0; at < sizeof cases / sizeof *cases; at++) {
        const uint64_t keep = cases[at].retention.keep_minutes;
        moment_list_clear(&list);
        retention_set(&list, cases[at].retention);
        for (uint64_t now = 0; now < 3 * keep; now += cases[at].retention.every_minutes) {
            keep_at(now * MINUTE_MS, MOMENT_SCHEDULED);
            assert_true(list.count <= 54);
            assert_in_range(now - list.moments[0].time_ms / MINUTE_MS, now < 2 * keep ? 0 : keep,
                            keep + cases[at].excess_minutes_max);
        }
    }
    list.retention.every_minutes = 0;
    assert_int_equal(moment_list_check(&list), STATUS_INVALID);
}

TEST(test_steps_of_the_clock_expire_nothing_and_stop_no_ageing, set_up, tear_down)
{
    uint64_t now_ms = 0;
    keep_at(now_ms, MOMENT_BEFORE_UPGRADE);
    while (list.count < 5) {
        keep_at(now_ms += MOMENTS_EVERY_MS, MOMENT_SCHEDULED);
    }
    keep_at(365ull * DAY_MS, MOMENT_SCHEDULED);
    keep_at(now_ms += MOMENTS_EVERY_MS, MOMENT_SCHEDULED);
    assert_int_equal(list.count, 7);
    while (now_ms < 16ull * DAY_MS) {
        keep_at(now_ms += MOMENTS_EVERY_MS, MOMENT_SCHEDULED);
    }
    assert_true(list.moments[0].number > 7);
}

/* Without upkeep dropped images pile up until nothing begins. Then all restore points go at once. */
TEST(test_longest_list_of_dropped_images_survives_a_power_cut, set_up, tear_down)
{
    for (uint32_t round = 0; store_idle(bench->store); round++) {
        assert_true(round < 1000);
        write_pages(round % 64 * 64, 1, round + 1);
        if (round < MOMENTS_MAX) {
            (void)past_add(bench, &list);
        } else if (round == MOMENTS_MAX + 66) {
            moment_list_clear(&list);
            store_tell_moments(bench->store, &list);
        }
        assert_int_equal(bench_begin_checkpoint(bench), STATUS_OK);
        while (store_checkpoint_step(bench->store) == STATUS_OK) {
            fake_disk_drain(&bench->fake);
        }
    }
    assert_int_equal(store_moments(bench->store)->count, 0);
    bench_reboot(bench);
    bench_assert_filled(bench);
    assert_int_equal(store_owned_slots(bench->store), 64 + 64 + 1);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
