/* consensus/timers.h: how long a leader may be silent. */

#include "consensus/timers.h"
#include "tests/unit/support/test.h"

#define MS 1000000ull

enum { CALM_MS = TIMERS_HEARTBEAT_MS + TIMERS_STALL_MS };

static struct timers timers;
static uint64_t now;

static int set_up(void **state)
{
    (void)state;
    const struct boot_config boot = {
        .heartbeat_ms = BOOT_CONFIG_HEARTBEAT_MS,
        .election_timeout_ms = BOOT_CONFIG_ELECTION_TIMEOUT_MS,
    };
    timers_start(&timers, &boot);
    now = 1000 * MS;
    return 0;
}

static void beat_for(uint64_t ms, uint64_t interval_ms)
{
    for (uint64_t end = now + ms * MS; now < end; now += interval_ms * MS) {
        timers_heard(&timers, now, false);
        timers_worked(&timers, now);
    }
}

TEST(test_timers_hold_as_configured_until_something_was_learned, set_up)
{
    assert_int_equal(timers_election_ms(&timers, now), BOOT_CONFIG_ELECTION_TIMEOUT_MS);
    timers_voted(&timers);
    beat_for(TIMERS_LEARN_MS - 100, TIMERS_HEARTBEAT_MS);
    assert_int_equal(timers_support_ms(&timers, now), BOOT_CONFIG_ELECTION_TIMEOUT_MS);
    assert_int_equal(timers_election_ms(&timers, now), BOOT_CONFIG_ELECTION_TIMEOUT_MS);
    beat_for(200, TIMERS_HEARTBEAT_MS);
    assert_int_equal(timers_election_ms(&timers, now), CALM_MS);
}

TEST(test_timers_give_the_target_of_a_transfer_the_configured_time, set_up)
{
    beat_for(TIMERS_LEARN_MS, TIMERS_HEARTBEAT_MS);
    timers_transferred(&timers, now);
    beat_for(TIMERS_TRANSFER_MS - 100, TIMERS_HEARTBEAT_MS);
    assert_int_equal(timers_election_ms(&timers, now), BOOT_CONFIG_ELECTION_TIMEOUT_MS);
    beat_for(200, TIMERS_HEARTBEAT_MS);
    assert_int_equal(timers_election_ms(&timers, now), CALM_MS);
}

TEST(test_timers_a_late_beat_is_remembered_for_long, set_up)
{
    beat_for(TIMERS_LEARN_MS, TIMERS_HEARTBEAT_MS);
    now += 60 * MS;
    beat_for(100, TIMERS_HEARTBEAT_MS);
    assert_in_range(timers_election_ms(&timers, now), 185, CALM_MS + 2 * 60);
    beat_for(TIMERS_MEMORY_MS, TIMERS_HEARTBEAT_MS);
    assert_in_range(timers_election_ms(&timers, now), 86, 90);
    beat_for(2 * TIMERS_MEMORY_MS, TIMERS_HEARTBEAT_MS);
    assert_int_equal(timers_election_ms(&timers, now), CALM_MS);
}

TEST(test_timers_a_newcomer_supports_others_before_it_would_stand, set_up)
{
    beat_for(TIMERS_SETTLE_MS - 100, TIMERS_HEARTBEAT_MS);
    assert_int_equal(timers_election_ms(&timers, now), BOOT_CONFIG_ELECTION_TIMEOUT_MS);
    assert_int_equal(timers_support_ms(&timers, now), TIMERS_ELECTION_MS_MIN);
    beat_for(200, TIMERS_HEARTBEAT_MS);
    assert_int_equal(timers_support_ms(&timers, now), CALM_MS);
}

TEST(test_timers_delays_of_a_newcomer_that_catches_up_do_not_count, set_up)
{
    for (unsigned i = 0; i < 50; i++) {
        beat_for(200, 100);
        timers_catching_up(&timers, now);
    }
    beat_for(TIMERS_SETTLE_MS, TIMERS_HEARTBEAT_MS);
    assert_int_equal(timers_election_ms(&timers, now), CALM_MS);
}

TEST(test_timers_delays_of_a_new_leader_count_for_seconds_only, set_up)
{
    beat_for(TIMERS_LEARN_MS, TIMERS_HEARTBEAT_MS);
    timers_heard(&timers, now, true);
    beat_for(500, 100);
    assert_int_equal(timers_election_ms(&timers, now), BOOT_CONFIG_ELECTION_TIMEOUT_MS);
    beat_for(7000, TIMERS_HEARTBEAT_MS);
    assert_int_equal(timers_election_ms(&timers, now), CALM_MS);
}

TEST(test_timers_never_wait_longer_than_configured, set_up)
{
    beat_for(TIMERS_LEARN_MS, TIMERS_HEARTBEAT_MS);
    now += 5000 * MS;
    beat_for(100, TIMERS_HEARTBEAT_MS);
    assert_int_equal(timers_election_ms(&timers, now), BOOT_CONFIG_ELECTION_TIMEOUT_MS);
}

TEST(test_timers_a_leader_that_lived_teaches_patience, set_up)
{
    beat_for(TIMERS_LEARN_MS + 100, TIMERS_HEARTBEAT_MS);
    now += 50 * MS;
    timers_silent(&timers, now);
    now += 20 * MS;
    timers_former_leader_lives(&timers, now);
    beat_for(100, TIMERS_HEARTBEAT_MS);
    assert_in_range(timers_election_ms(&timers, now), 190, BOOT_CONFIG_ELECTION_TIMEOUT_MS);
}

TEST(test_timers_a_dead_leader_teaches_nothing, set_up)
{
    beat_for(TIMERS_LEARN_MS + 100, TIMERS_HEARTBEAT_MS);
    now += 70 * MS;
    timers_silent(&timers, now);
    now += 20 * MS;
    timers_heard(&timers, now, true); /* the next one */
    beat_for(100, TIMERS_HEARTBEAT_MS);
    assert_int_equal(timers_election_ms(&timers, now), CALM_MS);
    now += 5000 * MS; /* the dead one starts again */
    timers_former_leader_lives(&timers, now);
    timers_heard(&timers, now, true);
    timers_worked(&timers, now);
    assert_int_equal(timers_election_ms(&timers, now), CALM_MS);
}

TEST(test_timers_rest_while_there_is_no_work, set_up)
{
    beat_for(TIMERS_LEARN_MS + 100, TIMERS_HEARTBEAT_MS);
    assert_int_equal(timers_heartbeat_ms(&timers, now, true), TIMERS_HEARTBEAT_MS);
    uint64_t worked = now;
    for (; now < worked + TIMERS_QUIET_MS_LEADER * MS; now += TIMERS_HEARTBEAT_MS * MS) {
        timers_heard(&timers, now, false);
    }
    assert_int_equal(timers_heartbeat_ms(&timers, now, true), BOOT_CONFIG_HEARTBEAT_MS);
    for (; now < worked + 60000 * MS; now += BOOT_CONFIG_HEARTBEAT_MS * MS) {
        timers_heard(&timers, now, false);
    }
    assert_in_range(timers_election_ms(&timers, now), 2 * BOOT_CONFIG_HEARTBEAT_MS, 110);
    beat_for(100, TIMERS_HEARTBEAT_MS); /* the slow beats were not late */
    assert_int_equal(timers_election_ms(&timers, now), CALM_MS);
}

TEST(test_timers_that_a_user_has_set_stay, set_up)
{
    const struct boot_config set[] = {
        {.heartbeat_ms = 50, .election_timeout_ms = 200, .timers_fixed = 1},
        {.heartbeat_ms = 30, .election_timeout_ms = 200},
        {.heartbeat_ms = 50, .election_timeout_ms = 500},
    };
    for (unsigned i = 0; i < sizeof set / sizeof set[0]; i++) {
        timers_start(&timers, &set[i]);
        beat_for(2 * TIMERS_LEARN_MS, set[i].heartbeat_ms);
        assert_int_equal(timers_heartbeat_ms(&timers, now, true), set[i].heartbeat_ms);
        assert_int_equal(timers_election_ms(&timers, now), set[i].election_timeout_ms);
    }
}

static void fail_falsely(void)
{
    now += 150 * MS;
    timers_silent(&timers, now);
    timers_former_leader_lives(&timers, now);
    beat_for(5000, TIMERS_DEDICATED_HEARTBEAT_MS);
}

TEST(test_timers_dedicated_exceed_the_cap_only_after_a_second_false_failover, set_up)
{
    timers.is_dedicated = true;
    beat_for(TIMERS_LEARN_MS, TIMERS_DEDICATED_HEARTBEAT_MS);
    timers_transferred(&timers, now);
    assert_int_equal(timers_election_ms(&timers, now), 25);
    assert_false(timers_are_late(&timers, now));
    fail_falsely();
    assert_int_equal(timers_election_ms(&timers, now), TIMERS_CAP_MS);
    assert_true(timers_are_late(&timers, now));
    fail_falsely();
    assert_int_equal(timers_election_ms(&timers, now), BOOT_CONFIG_ELECTION_TIMEOUT_MS);
    beat_for(10ull * TIMERS_MEMORY_MS, TIMERS_DEDICATED_HEARTBEAT_MS);
    assert_int_equal(timers_election_ms(&timers, now), 25);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
