/* A follower's dry runs leave no trace, and are rare (replicate/world/dry_run.h). */

#include "replicate/limits.h"
#include "replicate/world/dry_run.h"
#include "tests/unit/support/test.h"
#include "tests/unit/support/world_sides.h"

static struct sides *sides;
static struct side *leader, *follower;

static void commit_byte(uint8_t byte)
{
    assert_true(side_poke(leader, side_heap(leader), &byte, 1));
    sides_pass(sides, RUNNING_DIRTY_AGE_MS + 1);
    side_settle(leader);
    sides_commit(sides, leader, follower, SIDES_LOG_MAX);
}

static void refuse_address(void *context, bool hold)
{
    (void)context, (void)hold;
    fail_msg("the follower answers for the world's address");
}

static int set_up(void **state)
{
    sides_set_up(state);
    sides = *state;
    leader = &sides->side[0];
    follower = &sides->side[1];
    follower->fake.machine.world_address_hold = refuse_address;
    sides_born(sides);
    commit_byte(1);
    return 0;
}

TEST(test_dry_run_that_fills_an_epoch_is_undone, set_up, sides_tear_down)
{
    const struct abi_info before = side_info(follower);
    struct world_time time_before, time_after;
    world_time(follower->world, follower->fake.now_ns, &time_before);
    assert_true(dry_run_begin(follower->world));
    assert_int_equal(side_info(follower).resumed, before.resumed + 1);
    uint64_t address = side_heap(follower);
    while (side_poke(follower, address, "dry", 3)) {
        address += ABI_PAGE_BYTES;
    }
    dry_run_end(follower->world);

    const struct abi_info after = side_info(follower);
    world_time(follower->world, follower->fake.now_ns, &time_after);
    assert_memory_equal(&before, &after, sizeof before);
    assert_memory_equal(&time_before, &time_after, sizeof time_before);
    assert_false(world_hosting(follower->world));
    for (uint32_t page = 0; page < SIDES_PAGES; page++) {
        assert_int_equal(image_scrub_page(world_image(follower->world), page), STATUS_OK);
    }
    commit_byte(2);
    assert_int_equal(side_facts(follower).digest, side_facts(leader).digest);
}

TEST(test_dry_run_ends_at_a_call_with_an_effect, set_up, sides_tear_down)
{
    const uint64_t arguments[4] = {1};
    uint64_t result;
    assert_true(dry_run_begin(follower->world));
    assert_true(world_call(follower->world, ABI_CALL_CLOCK, arguments, &result));
    assert_false(world_call(follower->world, ABI_CALL_MOVE, arguments, &result));
    assert_false(world_runnable(follower->world));
    dry_run_end(follower->world);
}

TEST(test_dry_run_that_faults_neither_stops_the_world_nor_logs, set_up, sides_tear_down)
{
    const unsigned lines = follower->fake.log_lines;
    assert_true(dry_run_begin(follower->world));
    world_faulted(follower->world, "in a dry run");
    dry_run_end(follower->world);
    assert_int_equal(follower->fake.log_lines, lines);
    assert_int_equal(side_facts(follower).life, WORLD_LIFE_RUNNING);
}

/* The dry runs so far, after `ms` more with a world that computes for ever. */
static uint64_t runs_after(unsigned ms)
{
    for (; ms > 0; ms--) {
        assert_false(dry_run_begin(leader->world));
        if (dry_run_begin(follower->world)) {
            dry_run_end(follower->world);
        }
        sides_pass(sides, 1);
    }
    return side_facts(follower).dry_runs;
}

TEST(test_dry_run_series_needs_a_pause_and_a_new_epoch, set_up, sides_tear_down)
{
    enum { PAUSE_MS = DRY_RUN_SERIES_MAX * DRY_RUN_MS * DRY_RUN_PACE };
    assert_int_equal(runs_after(PAUSE_MS / 4), DRY_RUN_SERIES_MAX);
    commit_byte(2);
    assert_int_equal(runs_after(PAUSE_MS / 2), DRY_RUN_SERIES_MAX);
    assert_int_equal(runs_after(5 * PAUSE_MS), 2 * DRY_RUN_SERIES_MAX);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
