/* replicate/world/world_cores.h: work that has to wait for a late core. */

#include "include/abi/defects.h"
#include "replicate/world/dry_run.h"
#include "replicate/world/world_internal.h"
#include "tests/unit/support/test.h"
#include "tests/unit/support/world_sides.h"

enum { DATA_PAGE = 1024 };
#define DATA (ABI_WORLD_BASE + DATA_PAGE * ABI_PAGE_BYTES)

static struct sides *sides;
static struct side *leader;
static struct world *world;
static struct machine_cores cores;
static bool is_held;
static unsigned saves;

static bool stop(struct machine_cores *all)
{
    all->is_late = is_held;
    return !is_held;
}

static void save(struct machine_cores *all)
{
    assert_false(all->is_late);
    saves++;
}

static void drop(struct machine_cores *all)
{
    assert_false(is_held);
    all->lent = 0;
}

static void ignore(struct machine_cores *all)
{
    (void)all;
}

static void pass(uint64_t ms)
{
    sides_pass(sides, ms);
    world_cores_tick(world);
    side_settle(leader);
}

/* "old" is committed. A thread has written "new", and its core is held. */
static int set_up(void **state)
{
    *state = sides = sides_create(POOL_FRAMES_ENOUGH);
    leader = &sides->side[0];
    world = leader->world;
    sides_speak_of_programs(sides);
    sides_born(sides);
    assert_true(side_poke(leader, DATA, "old", 4));
    pass(2000);
    sides_commit(sides, leader, &sides->side[1], SIDES_LOG_MAX);
    assert_true(side_poke(leader, DATA, "new", 4));
    cores = (struct machine_cores){
        .stop = stop, .save = save, .drop = drop, .unlock = ignore, .lock = ignore, .lent = 1};
    leader->fake.machine.cores = &cores;
    is_held = true;
    saves = 0;
    return 0;
}

static bool call(uint64_t number, uint64_t a, uint64_t b)
{
    uint64_t result;
    return world_call(world, number, (const uint64_t[4]){a, b}, &result);
}

static void assert_goes_back_after_the_stop(void)
{
    pass(2000);
    assert_string_equal((char *)leader->fake.frames[DATA_PAGE], "new");
    is_held = cores.is_late = false;
    world_tick(world);
    assert_false(world_runnable(world) || world_cores_may_start(world));
    pass(0);
    assert_string_equal((char *)leader->fake.frames[DATA_PAGE], "old");
    assert_true(cores.lent == 0 && !world_cores_owe_work(world));
}

TEST(test_world_cores_freeze_waits_without_spinning, set_up, sides_tear_down)
{
    pass(2000);
    assert_true(world_pipeline_empty(world) && !world_runnable(world));
    assert_true(world_deadline_ns(world) > leader->fake.now_ns);
    is_held = false;
    pass(0);
    assert_true(saves == 1 && !world_pipeline_empty(world) && world_runnable(world));
}

TEST(test_world_cores_undo_goes_before_a_due_freeze, set_up, sides_tear_down)
{
    assert_false(call(ABI_CALL_UNDO, DATA, 4));
    assert_goes_back_after_the_stop();
    assert_true(world_runnable(world));
}

TEST(test_world_cores_step_down_settles_later, set_up, sides_tear_down)
{
    world_step_down(world);
    assert_false(world_hosting(world) || world_is_settled(world) || dry_run_begin(world));
    assert_goes_back_after_the_stop();
}

TEST(test_world_cores_eviction_waits_and_stops_no_world, set_up, sides_tear_down)
{
    uint32_t page = DATA_PAGE + 1;
    for (; world_can_grant(world, page, false); page++) {
        assert_int_equal(world_touch(world, page, false, false), WORLD_TOUCH_READY);
    }
    assert_int_equal(world_touch(world, page, false, false), WORLD_TOUCH_WAITS);
    assert_int_equal(image_free_frames(world->image), 0);
    is_held = false;
    pass(0);
    world_paging_tick(world, leader->fake.now_ns);
    assert_true(world_runnable(world) && world_can_grant(world, page, false));
}

TEST(test_world_cores_compute_while_core_0_waits, set_up, sides_tear_down)
{
    is_held = false;
    (void)call(ABI_CALL_WAIT, UINT64_MAX, world->resumed);
    assert_false(call(ABI_CALL_WAIT, UINT64_MAX, world->resumed));
    pass(RUNNING_DIRTY_AGE_MS + 1);
    assert_true(saves == 1 && !world_runnable(world));
    cores.has_returned = true;
    assert_true(call(ABI_CALL_WAIT, UINT64_MAX, world->resumed));
}

TEST(test_world_cores_wait_until_an_outage_is_handled, set_up, sides_tear_down)
{
    const uint32_t count = world->outage.page.count = 1;
    assert_false(world_cores_may_run(world));
    assert_true(side_poke(leader, ABI_OUTAGES_HANDLED_ADDRESS, &count, sizeof count));
    assert_true(world_cores_may_run(world));
}

int main(void)
{
    return tests_run(NULL, NULL);
}
