/* replicate/world/epoch/epoch_size.h: when an epoch grows, and how a large one is captured and
 * applied. */
#include <string.h>

#include "include/abi/backlog.h"
#include "replicate/world/world_internal.h"
#include "tests/unit/support/test.h"
#include "tests/unit/support/world_sides.h"

enum { PAGES = 4000, PAGE = REPLICATE_PAGE_BYTES };

static struct sides *sides;
static struct side *leader, *follower;
static uint32_t cluster_pages;
static uint64_t path_ms;
static bool checkpoint_keeps_up;

static uint32_t epoch_pages(void *context)
{
    (void)context;
    return cluster_pages;
}

static bool may_change(void *context)
{
    (void)context;
    return checkpoint_keeps_up;
}

static uint64_t round_trip_ns(void *context)
{
    (void)context;
    return path_ms * 1000000;
}

static void want_small_until(uint64_t ns)
{
    assert_true(side_poke(leader, ABI_SMALL_EPOCHS_ADDRESS, &ns, sizeof ns));
}

static int set_up(void **state)
{
    *state = sides = sides_create(0);
    leader = &sides->side[0];
    follower = &sides->side[1];
    sides_speak_of_programs(sides);
    sides_born(sides);
    sides_pass(sides, 1000);
    leader->world->ops.epoch_pages = epoch_pages;
    leader->world->ops.may_change = may_change;
    leader->world->ops.round_trip_ns = round_trip_ns;
    cluster_pages = EPOCH_PAGES_LARGE;
    checkpoint_keeps_up = true;
    path_ms = 0;
    want_small_until(1);
    return 0;
}

/* Writes `bytes` of each page, downwards to avoid write-ahead. Returns how many an epoch took. */
static uint32_t write_pages(uint32_t pages, size_t bytes, uint8_t value)
{
    uint8_t data[PAGE];
    memset(data, value, sizeof data);
    const uint64_t end = side_heap(leader) + (uint64_t)pages * PAGE, epoch = leader->world->epoch;
    uint32_t count = 0;
    while (count < pages && leader->world->epoch == epoch &&
           side_poke(leader, end - (count + 1ull) * PAGE, data, bytes)) {
        world_tick(leader->world);
        count++;
    }
    return count;
}

static void close_epoch(void)
{
    leader->world->freeze_asked = true;
    side_settle(leader);
}

TEST(test_sparse_writes_fill_the_largest_epoch_that_all_nodes_take, set_up, sides_tear_down)
{
    assert_in_range(write_pages(EPOCH_PAGES_LARGE, 8, 1), EPOCH_PAGES_LARGE - DIRTY_PAGES_MAX,
                    EPOCH_PAGES_LARGE - EPOCH_STEP_PAGES);
}

TEST(test_dense_writes_end_an_epoch_by_its_bytes, set_up, sides_tear_down)
{
    assert_in_range(write_pages(PAGES, PAGE, 1), 1, EPOCH_BYTES_ALONE / PAGE + EPOCH_STEP_PAGES);
}

static void assert_stays_small(void)
{
    assert_in_range(write_pages(PAGES, 8, 1), 1, EPOCH_STEP_PAGES);
    side_settle(leader);
    sides_commit(sides, leader, follower, SIDES_LOG_MAX);
    sides_pass(sides, 1000);
}

TEST(test_the_world_a_node_or_the_log_keeps_epochs_small, set_up, sides_tear_down)
{
    want_small_until(0);
    assert_stays_small();
    want_small_until(UINT64_MAX);
    assert_stays_small();
    want_small_until(1);
    cluster_pages = DIRTY_PAGES_MAX;
    assert_stays_small();
    cluster_pages = EPOCH_PAGES_LARGE;
    sides->log_room = DELTA_BYTES_FOR(DIRTY_PAGES_MAX) / DELTA_PART_BYTES_MAX;
    assert_stays_small();
}

TEST(test_pages_filled_without_a_fault_end_the_epoch_and_apply_in_steps, set_up, sides_tear_down)
{
    assert_int_equal(write_pages(PAGES, 8, 1), PAGES);
    assert_int_equal(write_pages(PAGES, PAGE, 2), PAGES);
    sides_pass(sides, EPOCH_SAMPLE_MS);
    side_settle(leader);
    assert_int_equal(side_facts(leader).in_flight, 1);
    sides_commit(sides, leader, follower, sides->log_count - sides->log_committed - 1);
    const struct image *image = world_image(follower->world);
    const uint64_t digest = image_digest(image);
    enum status status = sides_apply_entry(sides, follower, &sides->log[sides->log_committed]);
    unsigned torn_steps = 0;
    while (status == STATUS_BUSY) {
        assert_int_equal(image_is_torn(image), image_digest(image) != digest);
        torn_steps += image_is_torn(image);
        status = world_apply_delta(follower->world, leader->world->delta_bytes);
    }
    assert_int_equal(status, STATUS_OK);
    assert_int_equal(torn_steps, PAGES / DIRTY_PAGES_MAX);
    assert_false(image_is_torn(image));
}

TEST(test_large_capture_waits_for_a_checkpoint_and_can_be_undone, set_up, sides_tear_down)
{
    assert_int_equal(write_pages(PAGES, 8, 1), PAGES);
    checkpoint_keeps_up = false;
    close_epoch();
    assert_int_equal(sides->log_count, sides->log_committed);
    checkpoint_keeps_up = true;
    world_tick(leader->world);
    assert_false(world_runnable(leader->world));
    const uint64_t digest = image_digest(world_image(follower->world));
    assert_int_not_equal(image_digest(world_image(leader->world)), digest);
    world_step_down(leader->world);
    assert_int_equal(image_digest(world_image(leader->world)), digest);
}

TEST(test_world_without_a_shadow_runs_again_after_a_commit, set_up, sides_tear_down)
{
    path_ms = 100;
    for (uint8_t value = 1; write_pages(500, 8, value) == 500; value++) {
        sides_pass(sides, 1000);
        close_epoch();
    }
    side_settle(leader);
    assert_in_range(side_facts(leader).in_flight, 1, EPOCHS_IN_FLIGHT_MAX - 1);
    assert_false(world_runnable(leader->world));
    sides_commit(sides, leader, follower, 2);
    assert_true(world_runnable(leader->world));
}

TEST(test_epochs_in_flight_follow_the_round_trip, set_up, sides_tear_down)
{
    static const uint32_t cases[][2] = {{1, 4}, {15, 6}, {30, 8}, {500, 8}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        path_ms = cases[i][0];
        for (unsigned epoch = 0; epoch <= EPOCHS_IN_FLIGHT_MAX; epoch++) {
            close_epoch();
        }
        assert_int_equal(side_facts(leader).in_flight, cases[i][1]);
    }
}

int main(void)
{
    return tests_run(NULL, NULL);
}
