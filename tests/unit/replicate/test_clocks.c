/* What nodes know of each other's clocks, and how the world's two clocks go on. */
#include <stdlib.h>

#include "replicate/world/clock/clocks.h"
#include "replicate/world/clock/world_clock.h"
#include "tests/unit/support/test.h"

#define MS 1000000ull
#define SECOND 1000000000ull
#define REAL (1700000000ull * SECOND)

/* Two nodes, 1 and 2, with counters far apart. */
static struct clocks clocks[3];
static const uint64_t counter[3] = {0, 5 * SECOND, 900 * SECOND};

static int set_up(void **state)
{
    (void)state;
    clocks_init(&clocks[1]);
    clocks_init(&clocks[2]);
    return 0;
}

/* A note that is sent at `at` and takes `delay`. */
static struct clock_span note(unsigned from, unsigned to, uint64_t at, uint64_t delay)
{
    uint64_t sent_ns = counter[from] + at;
    const struct clock_span lead = clock_span_now(&clocks[from].peers[to].lead, sent_ns);
    const struct clock_note told = {.sent_ns = sent_ns, .lead_least = lead.least};
    assert_true(clock_note_valid(&told));
    return clocks_reported(&clocks[to], from, &told, counter[to] + at + delay);
}

static int64_t lead_error(unsigned of, unsigned over, uint64_t at)
{
    const struct clock_span now = clock_span_now(&clocks[over].peers[of].lead, counter[over] + at);
    int64_t lead;
    assert_true(clock_span_middle(&now, &lead));
    return llabs(lead - (int64_t)(counter[of] - counter[over]));
}

TEST(test_quick_notes_count_and_slow_ones_do_not, set_up)
{
    (void)note(1, 2, 0, 1 * MS);
    (void)note(2, 1, 10 * MS, 1 * MS);
    (void)note(1, 2, 20 * MS, 300 * MS);
    struct clock_span age = note(2, 1, 500 * MS, 200 * MS);
    assert_true(lead_error(2, 1, 700 * MS) <= (int64_t)(2 * MS));
    assert_true(lead_error(1, 2, 700 * MS) <= (int64_t)(2 * MS));
    assert_true(age.least >= (int64_t)(198 * MS));
    assert_true(age.most <= (int64_t)(202 * MS));
}

TEST(test_a_counter_that_jumped_is_known_again_after_two_notes, set_up)
{
    (void)note(1, 2, 0, 1 * MS);
    (void)note(2, 1, 10 * MS, 1 * MS);
    struct clock_note jumped = {.sent_ns = counter[2] + 300 * SECOND,
                                .lead_least = clocks[2].peers[1].lead.least};
    (void)clocks_reported(&clocks[1], 2, &jumped, counter[1] + 20 * MS);
    const struct clock_span now = clock_span_now(&clocks[1].peers[2].lead, counter[1] + 20 * MS);
    int64_t lead;
    assert_true(clock_span_middle(&now, &lead));
    assert_int_equal(lead / (int64_t)SECOND, (counter[2] - counter[1]) / SECOND + 299);
}

TEST(test_notes_have_a_bounded_age_on_a_counter_that_is_far_too_slow, set_up)
{
    (void)note(1, 2, 0, 1 * MS);
    const struct clock_note early = {.sent_ns = counter[2] + 500 * MS,
                                     .lead_least = clocks[2].peers[1].lead.least};
    assert_int_equal(clocks_reported(&clocks[1], 2, &early, counter[1] + 485 * MS).most, 0);
}

TEST(test_notes_out_of_range_are_refused, set_up)
{
    assert_false(clock_note_valid(&(struct clock_note){.sent_ns = UINT64_MAX}));
    assert_false(clock_note_valid(&(struct clock_note){.lead_least = INT64_MAX}));
    assert_false(clock_note_valid(&(struct clock_note){.hosts = 2}));
    assert_false(clock_note_valid(&(struct clock_note){.source = CLOCK_SOURCE_SERVER + 1}));
    assert_false(clock_note_valid(&(struct clock_note){.source = CLOCK_SOURCE_HARDWARE}));
}

static uint64_t real_of(unsigned voices, uint64_t shown_ns)
{
    uint64_t real_ns = 0;
    return clocks_real(&clocks[1], voices, shown_ns, SECOND, &real_ns) ? real_ns : 0;
}

TEST(test_one_hardware_clock_that_is_wrong_moves_nothing, set_up)
{
    clocks_own(&clocks[1], 1, REAL + 9000 * SECOND, CLOCK_SOURCE_HARDWARE, SECOND);
    assert_int_equal(real_of(2, REAL), 0);
    clocks_own(&clocks[1], 2, REAL + 1 * SECOND, CLOCK_SOURCE_HARDWARE, SECOND);
    assert_int_equal(real_of(2, REAL), REAL + 1 * SECOND);
    assert_int_equal(real_of(2, REAL + 5 * SECOND), REAL + 5 * SECOND);
    clocks_own(&clocks[1], 3, REAL + 2 * SECOND, CLOCK_SOURCE_HARDWARE, SECOND);
    assert_int_equal(real_of(2, REAL), REAL + 2 * SECOND);
    assert_int_equal(real_of(2, REAL + 5 * SECOND), REAL + 2 * SECOND);
}

TEST(test_servers_count_more_once_most_nodes_have_one, set_up)
{
    clocks_own(&clocks[1], 1, REAL + 1 * SECOND, CLOCK_SOURCE_HARDWARE, SECOND);
    clocks_own(&clocks[1], 2, REAL + 9 * SECOND, CLOCK_SOURCE_SERVER, SECOND);
    clocks_own(&clocks[1], 3, REAL + 2 * SECOND, CLOCK_SOURCE_HARDWARE, SECOND);
    assert_int_equal(real_of(2, REAL), REAL + 2 * SECOND);
    clocks_own(&clocks[1], 1, REAL + 8 * SECOND, CLOCK_SOURCE_SERVER, SECOND);
    assert_int_equal(real_of(2, REAL), REAL + 8 * SECOND);
}

TEST(test_the_wall_clock_is_led_and_never_steps_back, set_up)
{
    struct world_clock clock;
    uint64_t last_ns = REAL, now_ns = 0;
    world_clock_set(&clock, 0, 1, REAL, 0);
    for (unsigned i = 0; i < 1000; i++) { /* it is early by 900 ms, looked at each 100 ms */
        now_ns += 100 * MS;
        assert_int_equal(world_clock_steer(&clock, REAL - 900 * MS + now_ns, now_ns), 0);
        assert_true(world_clock_wall_at(&clock, now_ns) > last_ns);
        last_ns = world_clock_wall_at(&clock, now_ns);
    }
    assert_true(last_ns - (REAL - 900 * MS + now_ns) < 1 * MS);
    assert_int_equal(world_clock_at(&clock, now_ns), 1 + now_ns);
}

TEST(test_a_wall_clock_that_is_much_too_late_is_set, set_up)
{
    struct world_clock clock;
    world_clock_set(&clock, 0, 1, REAL, 0);
    assert_int_equal(world_clock_steer(&clock, REAL + 3600 * SECOND, 0), 3600 * SECOND);
    assert_int_equal(world_clock_wall_at(&clock, 0), REAL + 3600 * SECOND);
    world_clock_set(&clock, 0, 1, 0, 0); /* it was never set: nothing was missed */
    assert_int_equal(world_clock_steer(&clock, REAL, 0), 0);
    assert_int_equal(world_clock_wall_at(&clock, 0), REAL);
}

TEST(test_a_resumed_world_begins_with_what_its_record_says_at_least, set_up)
{
    struct world_clock clock = {0};
    world_clock_resume(&clock, 7 * SECOND, REAL, 100 * SECOND, 101 * SECOND);
    assert_int_equal(world_clock_at(&clock, 101 * SECOND), 8 * SECOND);
    assert_int_equal(world_clock_wall_at(&clock, 101 * SECOND), REAL + SECOND);
    world_clock_resume(&clock, 9 * SECOND, REAL + 9 * SECOND, 101 * SECOND, 101 * SECOND);
    assert_int_equal(world_clock_at(&clock, 101 * SECOND), 9 * SECOND);
    assert_int_equal(world_clock_wall_at(&clock, 101 * SECOND), REAL + 9 * SECOND);
}

TEST(test_a_node_that_missed_a_step_does_not_count_the_outage_twice)
{
    const uint64_t stepped = REAL + 3600 * SECOND;
    struct world_clock clock;
    world_clock_set(&clock, 100 * SECOND, 6 * SECOND, REAL, 0);
    world_clock_resume(&clock, 7 * SECOND, stepped, 104 * SECOND, 104 * SECOND);
    assert_int_equal(world_clock_at(&clock, 104 * SECOND), 10 * SECOND);
    assert_int_equal(world_clock_wall_at(&clock, 104 * SECOND), stepped + 3 * SECOND);
    assert_int_equal(world_clock_steer(&clock, stepped + 3 * SECOND, 104 * SECOND), 0);
}

/* The others omitted an outage of 6 s, and wrote their readings 2 s ago. */
static struct world_clock clock_that_ran_on(void)
{
    struct world_clock clock;
    world_clock_set(&clock, 100 * SECOND, 15 * SECOND, REAL + 2 * SECOND, 0);
    return clock;
}

TEST(test_a_node_that_ran_through_an_outage_resumes_at_the_right_time)
{
    struct world_clock clock = clock_that_ran_on();
    assert_false(world_clock_resume(&clock, 7 * SECOND, REAL, 100 * SECOND, 100 * SECOND));
    assert_int_equal(world_clock_at(&clock, 100 * SECOND), 9 * SECOND);
    assert_int_equal(world_clock_wall_at(&clock, 100 * SECOND), REAL + 2 * SECOND);
}

TEST(test_a_node_that_ran_through_an_outage_follows_at_the_right_time)
{
    const struct clock_span age = {0, CLOCK_MOST_UNKNOWN, 100 * SECOND};
    for (unsigned from_host = 0; from_host <= 1; from_host++) {
        struct world_clock clock = clock_that_ran_on();
        world_clock_follow(&clock, 9 * SECOND, REAL + 2 * SECOND, &age, from_host);
        assert_int_equal(world_clock_at(&clock, 100 * SECOND), 9 * SECOND);
        assert_int_equal(world_clock_wall_at(&clock, 100 * SECOND), REAL + 2 * SECOND);
    }
}

TEST(test_peers_without_a_leader_do_not_drive_each_other_ahead)
{
    struct world_clock one, other;
    const struct clock_span overstated = {(int64_t)(30 * MS), (int64_t)(32 * MS), 100 * SECOND};
    world_clock_set(&one, 100 * SECOND, 7 * SECOND, REAL, 0);
    other = one;
    world_clock_follow(&one, other.world_ns, other.wall_ns, &overstated, false);
    world_clock_follow(&other, one.world_ns, one.wall_ns, &overstated, false);
    assert_int_equal(world_clock_at(&other, 100 * SECOND), 7 * SECOND);
}

TEST(test_a_first_note_of_uncertain_age_puts_no_clock_ahead)
{
    struct world_clock clock = {0};
    const struct clock_span age = {0, (int64_t)(168 * MS), 100 * SECOND};
    world_clock_follow(&clock, 7 * SECOND, REAL, &age, true);
    assert_int_equal(world_clock_at(&clock, 100 * SECOND), 7 * SECOND);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
