/* replicate/node/disk/watch.h, with a disk that answers when the test says so. */

#include "include/disk/format.h"
#include "replicate/node/disk/watch.h"
#include "tests/unit/support/fake_machine.h"
#include "tests/unit/support/test.h"

#define MS 1000000ull

static struct fake_machine fake;
static struct disk_watch watch;

static int set_up(void **state)
{
    (void)state;
    fake_machine_init(&fake, 1, 1, DISK_BYTES_MIN);
    return disk_watch_create(&watch, &fake.machine) == STATUS_OK ? 0 : -1;
}

static int tear_down(void **state)
{
    (void)state;
    fake_machine_destroy(&fake);
    return 0;
}

/* Time passes, and the node is there each time that the watch wants it. */
static void pass(uint64_t ms)
{
    uint64_t end_ns = fake.now_ns + ms * MS;
    while (disk_watch_deadline_ns(&watch) <= end_ns) {
        if (disk_watch_deadline_ns(&watch) > fake.now_ns) {
            fake.now_ns = disk_watch_deadline_ns(&watch);
        }
        disk_watch_tick(&watch);
    }
    fake.now_ns = end_ns;
}

/* The next write and its flush, which take `ms` in all. */
static void answer_in(uint64_t ms)
{
    disk_watch_doubt(&watch);
    while (fake.disk.queued == 0) {
        pass(1);
    }
    pass(ms);
    fake_disk_drain(&fake);
}

TEST(test_disk_watch_tells_the_median_of_what_the_disk_takes, set_up, tear_down)
{
    assert_int_equal(disk_watch_median_ns(&watch), 0);
    answer_in(2);
    answer_in(300);
    answer_in(3);
    assert_in_range(disk_watch_median_ns(&watch), 3 * MS, 4 * MS);
}

TEST(test_disk_watch_one_slow_answer_makes_no_slow_disk, set_up, tear_down)
{
    for (unsigned i = 0; i < 6; i++) {
        answer_in(i == 3 ? 900 : 1);
        assert_int_equal(disk_watch_health(&watch, MS / 10), DISK_HEALTH_OK);
    }
}

TEST(test_disk_watch_slow_is_what_takes_a_hundred_times_longer_than_others, set_up, tear_down)
{
    for (unsigned i = 0; i < DISK_WATCH_SAMPLES; i++) {
        assert_int_equal(disk_watch_health(&watch, MS / 3), DISK_HEALTH_OK); /* it may be a stall */
        answer_in(50);
    }
    assert_int_equal(disk_watch_health(&watch, 0), DISK_HEALTH_OK); /* nobody told */
    assert_int_equal(disk_watch_health(&watch, MS), DISK_HEALTH_OK);
    assert_int_equal(disk_watch_health(&watch, MS / 3), DISK_HEALTH_SLOW);
    for (unsigned i = 0; i < DISK_WATCH_SAMPLES; i++) {
        answer_in(DISK_SLOW_MS_MIN / 2);
    }
    assert_int_equal(disk_watch_health(&watch, 1), DISK_HEALTH_OK); /* that slows nobody down */
}

static void answer_all_in(uint64_t ms)
{
    for (unsigned i = 0; i < DISK_WATCH_SAMPLES; i++) {
        answer_in(ms);
    }
}

TEST(test_disk_watch_lags_only_for_long_and_behind_a_fast_disk, set_up, tear_down)
{
    for (unsigned i = 0; i < DISK_WATCH_SAMPLES; i++) {
        assert_false(disk_watch_lags(&watch, 5 * MS, false));
        answer_in(200);
    }
    assert_true(disk_watch_lags(&watch, 5 * MS, false));
    assert_false(disk_watch_lags(&watch, 50 * MS, false)); /* their host is busy */
    assert_false(disk_watch_lags(&watch, 0, false));
    answer_all_in(80);
    assert_false(disk_watch_lags(&watch, MS, false));
    assert_true(disk_watch_lags(&watch, MS, true));
    answer_in(20);
    assert_false(disk_watch_lags(&watch, MS, true));
}

TEST(test_disk_watch_finds_a_disk_that_dies_while_all_is_quiet, set_up, tear_down)
{
    answer_in(1);
    pass(DISK_WATCH_MS + DISK_SILENT_MS / 2);
    assert_int_equal(disk_watch_health(&watch, 0), DISK_HEALTH_OK);
    pass(DISK_SILENT_MS / 2 + 1);
    assert_int_equal(disk_watch_health(&watch, 0), DISK_HEALTH_SILENT);
    pass(60000);
    assert_int_equal(fake.disk.queued, 1);
    fake_disk_drain(&fake);
    assert_int_equal(disk_watch_health(&watch, 0), DISK_HEALTH_OK);
}

TEST(test_disk_watch_a_node_that_was_held_up_blames_no_disk, set_up, tear_down)
{
    answer_in(1);
    pass(DISK_WATCH_MS + 10);
    assert_int_equal(fake.disk.queued, 1);
    fake.now_ns += 5000 * MS; /* nobody looks */
    disk_watch_tick(&watch);
    assert_int_equal(disk_watch_health(&watch, 0), DISK_HEALTH_OK);
}

TEST(test_disk_watch_error_is_told_until_a_write_succeeds, set_up, tear_down)
{
    fake.disk.write_errors = true;
    answer_in(1);
    assert_int_equal(disk_watch_health(&watch, 0), DISK_HEALTH_REFUSING);
    fake.disk.write_errors = false;
    answer_in(1);
    assert_int_equal(disk_watch_health(&watch, 0), DISK_HEALTH_OK);
}

/* Reads take `read_ms`, and probes `probe_ms`. Returns the flushes of that time. */
static uint64_t serve(uint64_t seconds, uint64_t read_ms, uint64_t probe_ms)
{
    const uint64_t before = fake.disk.flushes, end_ns = fake.now_ns + seconds * 1000 * MS;
    while (fake.now_ns < end_ns) {
        pass((disk_watch_deadline_ns(&watch) - fake.now_ns + MS - 1) / MS);
        pass(watch.under_way ? probe_ms : read_ms);
        fake_disk_drain(&fake);
    }
    return fake.disk.flushes - before;
}

TEST(test_disk_watch_flushes_once_a_minute_even_if_the_disk_is_always_slow, set_up, tear_down)
{
    assert_int_equal(serve(10, 1, 30), DISK_WATCH_SAMPLES);
    assert_in_range(serve(3600, 1, 30), 59, 60);
}

TEST(test_disk_watch_finds_a_disk_that_dies_between_rare_probes, set_up, tear_down)
{
    (void)serve(10, 1, 1);
    pass(DISK_WATCH_MS + DISK_READ_MS + DISK_SILENT_MS);
    assert_int_equal(disk_watch_health(&watch, 0), DISK_HEALTH_SILENT);
}

TEST(test_disk_watch_failed_read_only_brings_a_probe, set_up, tear_down)
{
    (void)serve(10, 1, 1);
    fake.disk.read_errors = true;
    assert_true(serve(2, 1, 1) > 0);
    assert_int_equal(disk_watch_health(&watch, 0), DISK_HEALTH_OK);
}

TEST(test_disk_watch_one_doubt_is_enough_to_find_a_slow_disk, set_up, tear_down)
{
    (void)serve(10, 1, 1);
    disk_watch_doubt(&watch);
    (void)serve(3, 1, 50);
    assert_int_equal(disk_watch_health(&watch, MS / 3), DISK_HEALTH_SLOW);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
