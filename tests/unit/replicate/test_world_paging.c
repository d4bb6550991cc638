/* A world whose pages are not in memory (replicate/world/world_paging.h). */
#include <stdlib.h>
#include <string.h>

#include "include/abi/defects.h"
#include "replicate/world/dry_run.h"
#include "replicate/world/world_paging.h"
#include "replicate/world/world_rules.h"
#include "tests/unit/support/test.h"
#include "tests/unit/support/world_sides.h"

enum { DATA_PAGE = 1024, DATA_PAGES = 100, FREE_PAGE = 2048, PROBE = 0x1000 };
#define DATA (ABI_WORLD_BASE + DATA_PAGE * ABI_PAGE_BYTES)

static struct sides *sides;
static struct side *leader, *follower;

static void close_epoch(void)
{
    sides_pass(sides, QUIET_DIRTY_AGE_MS + QUIET_DELAY_MS + 1);
    side_settle(leader);
}

static void commit(void)
{
    close_epoch();
    follower->source.is_slow = false;
    fake_source_save(&follower->source, world_image(follower->world));
    sides_commit(sides, leader, follower, SIDES_LOG_MAX);
}

/* `untouched` more pages count as stored. */
static void make_cold(struct side *side, uint32_t untouched)
{
    world_step_down(side->world);
    fake_source_save(&side->source, world_image(side->world));
    struct image_sums sums = fake_source_sums(&side->source);
    sums.pages += untouched;
    side->source.is_slow = false;
    world_paging_restart(side->world, &sums, NULL);
    assert_int_equal(world_paging_hold_fixed(side->world), STATUS_OK);
    side->source.is_slow = true;
    side->source.reads = 0;
    memset(side->source.asked, 0, sizeof side->source.asked);
}

/* A world that takes misses, and has DATA_PAGES that neither side has read. */
static int set_up(void **state)
{
    const struct abi_paging wishes = {.probe_first = PROBE, .probe_end = PROBE + 1};
    sides = *state = sides_create(POOL_FRAMES_ENOUGH);
    leader = &sides->side[0];
    follower = &sides->side[1];
    sides_speak_of_programs(sides);
    sides_born(sides);
    assert_true(side_poke(leader, ABI_PAGING_ADDRESS, &wishes, sizeof wishes));
    for (uint32_t i = 0; i < DATA_PAGES; i++) {
        assert_true(side_poke(leader, DATA + i * ABI_PAGE_BYTES, "data", 4));
    }
    commit();
    make_cold(leader, 0);
    make_cold(follower, 0);
    world_host(leader->world);
    return 0;
}

static int tear_down(void **state)
{
    return sides_tear_down(state);
}

static void end_reads(struct side *side)
{
    side->source.round++;
    world_paging_tick(side->world, side->fake.now_ns);
}

static uint64_t result;

static bool call(uint64_t number, uint64_t a, uint64_t b, uint64_t c)
{
    return world_call(leader->world, number, (const uint64_t[4]){a, b, c, 0}, &result);
}

static uint64_t ask(uint64_t what)
{
    assert_true(call(ABI_CALL_PAGING, what, 0, 0));
    return result;
}

static void fall_asleep(void)
{
    (void)call(ABI_CALL_WAIT, UINT64_MAX, side_info(leader).resumed, 0);
    assert_false(call(ABI_CALL_WAIT, UINT64_MAX, side_info(leader).resumed, 0));
}

static void exceed_pool(void)
{
    make_cold(leader, POOL_FRAMES_ENOUGH);
    world_host(leader->world);
}

TEST(test_miss_reads_its_neighbours_only_in_a_world_that_fits, set_up, tear_down)
{
    const uint32_t first = DATA_PAGE + READ_AROUND_PAGES, missed = first + 5;
    for (int fits = 1; fits >= 0; fits--) {
        assert_int_equal(world_touch(leader->world, missed, false, true), WORLD_TOUCH_MISS);
        for (unsigned round = 0; round < 3; round++) {
            end_reads(leader);
        }
        for (uint32_t page = DATA_PAGE; page < DATA_PAGE + DATA_PAGES; page++) {
            assert_int_equal(leader->fake.frames[page] != NULL,
                             fits ? page - first < READ_AROUND_PAGES : page == missed);
        }
        exceed_pool();
    }
}

TEST(test_miss_that_is_not_told_stops_the_world_for_one_read, set_up, tear_down)
{
    struct world_paging_facts facts;
    exceed_pool();
    world_page_fault(leader->world, DATA, false, false);
    world_paging_tick(leader->world, leader->fake.now_ns);
    assert_false(world_runnable(leader->world));
    assert_true(world_paging_deadline_ns(leader->world) < UINT64_MAX);
    sides_pass(sides, 3);
    end_reads(leader);
    assert_true(world_runnable(leader->world));
    assert_memory_equal(leader->fake.frames[DATA_PAGE], "data", 4);
    world_paging_facts(leader->world, &facts);
    assert_int_equal(facts.misses, 1);
    assert_int_equal(facts.waited_ns, 3000000);
    assert_true(world_paging_deadline_ns(leader->world) == UINT64_MAX);
}

TEST(test_told_miss_ends_a_wait_and_writes_nothing, set_up, tear_down)
{
    commit();
    assert_true(world_takes_miss(leader->world, false, PROBE));
    assert_false(world_takes_miss(leader->world, false, PROBE + 1));
    const uint64_t arrivals = ask(ABI_PAGING_ARRIVALS);
    assert_int_equal(world_touch(leader->world, DATA_PAGE, false, true), WORLD_TOUCH_MISS);
    assert_true(world_runnable(leader->world));
    fall_asleep();
    end_reads(leader);
    assert_true(world_runnable(leader->world));
    assert_int_not_equal(ask(ABI_PAGING_ARRIVALS), arrivals);
    assert_int_equal(world_touch(leader->world, DATA_PAGE, false, true), WORLD_TOUCH_READY);
    assert_true(world_drained(leader->world));
}

TEST(test_sequential_misses_read_ahead, set_up, tear_down)
{
    exceed_pool();
    for (uint32_t page = DATA_PAGE; page < DATA_PAGE + DATA_PAGES; page++) {
        world_page_fault(leader->world, abi_address_of(page * ABI_PAGE_BYTES), false, false);
        world_paging_tick(leader->world, leader->fake.now_ns);
        end_reads(leader);
    }
    assert_in_range(ask(ABI_PAGING_MISSES), 2, 2 + DATA_PAGES / STORE_READ_BLOCKS);
}

TEST(test_lost_page_is_told_or_else_fails_the_node, set_up, tear_down)
{
    uint32_t page;
    leader->source.failure = STATUS_CORRUPT;
    assert_int_equal(world_touch(leader->world, DATA_PAGE, false, true), WORLD_TOUCH_MISS);
    end_reads(leader);
    assert_int_equal(world_touch(leader->world, DATA_PAGE, false, true), WORLD_TOUCH_LOST);
    assert_int_equal(world_paging_failure(leader->world, &page), STATUS_OK);
    assert_int_equal(world_touch(leader->world, DATA_PAGE, false, false), WORLD_TOUCH_WAITS);
    assert_int_equal(world_paging_failure(leader->world, &page), STATUS_CORRUPT);
    assert_int_equal(page, DATA_PAGE);
    assert_int_equal(side_facts(leader).life, WORLD_LIFE_RUNNING);
}

static void repeat_call(uint64_t number, uint64_t a, uint64_t b, uint64_t c)
{
    unsigned repeats = 0;
    for (; !call(number, a, b, c); repeats++) {
        assert_false(world_runnable(leader->world));
        assert_true(repeats <= DIRTY_PAGES_MAX);
        end_reads(leader);
        assert_true(world_runnable(leader->world));
    }
    assert_true(repeats > 0 && (int64_t)result >= 0);
}

TEST(test_calls_are_repeated_until_their_pages_have_come, set_up, tear_down)
{
    repeat_call(ABI_CALL_DISCARD, DATA + 30 * ABI_PAGE_BYTES, ABI_PAGE_BYTES, 0);
    assert_int_equal(leader->source.reads, 0);
    repeat_call(ABI_CALL_ENTROPY, DATA + ABI_PAGE_BYTES - 1, 2, 0);
    repeat_call(ABI_CALL_REPORT, DATA + 40 * ABI_PAGE_BYTES - 1, 2, 0);
    repeat_call(ABI_CALL_CODE, 0, DATA + 70 * ABI_PAGE_BYTES, SMALL_WORLD_ELF_BYTES);
    repeat_call(ABI_CALL_RENEW, DATA, 0, 0);
    commit();
    const uint32_t code = (ABI_IMAGE_BASE - ABI_WORLD_BASE) / ABI_PAGE_BYTES;
    assert_memory_equal(follower->fake.frames[code + DATA_PAGES - 1], "data", 4);
}

TEST(test_exit_waits_for_its_message, set_up, tear_down)
{
    assert_false(call(ABI_CALL_EXIT, 9, DATA, 4));
    end_reads(leader);
    assert_false(call(ABI_CALL_EXIT, 9, DATA, 4));
    const struct world_facts facts = side_facts(leader);
    assert_string_equal(facts.reason, "data");
}

TEST(test_fetch_never_waits_and_tells_what_has_come, set_up, tear_down)
{
    const uint64_t bytes = 40 * ABI_PAGE_BYTES;
    assert_true(call(ABI_CALL_FETCH, DATA, bytes, 0));
    assert_int_equal(result, 0);
    for (unsigned i = 0; i < 2 * 40 / READ_AHEAD_STEP_PAGES; i++) {
        end_reads(leader);
    }
    assert_true(call(ABI_CALL_FETCH, DATA, 2 * bytes, 0));
    assert_int_equal(result, bytes);
    assert_int_equal(ask(ABI_PAGING_MISSES), 0);
}

TEST(test_read_ahead_waits_while_the_world_has_a_request, set_up, tear_down)
{
    const uint8_t frame[60] = {0};
    const uint64_t bytes = 4 * ABI_PAGE_BYTES;
    leader->source.is_slow = false;
    world_frame_received(leader->world, frame, sizeof frame);
    assert_true(call(ABI_CALL_FETCH, DATA, bytes, 0));
    end_reads(leader);
    assert_true(call(ABI_CALL_FETCH, DATA, bytes, 0));
    assert_int_equal(result, 0);
}

TEST(test_world_is_whole_once_all_is_read_and_no_quota_is_set, set_up, tear_down)
{
    struct image *image = world_image(leader->world);
    assert_int_equal(ask(ABI_PAGING_WHOLE), 0);
    leader->source.is_slow = false;
    for (uint32_t page = 0; page < FREE_PAGE; page++) {
        assert_int_equal(image_prefetch(image, page, 0), STATUS_OK);
    }
    assert_int_equal(ask(ABI_PAGING_WHOLE), 1);
    world_paging_set_quota(leader->world, 100);
    assert_int_equal(ask(ABI_PAGING_WHOLE), 0);
}

/* Returns the first page that could not be written, with all before it committed. */
static uint32_t write_until(enum world_touch refusal, bool may_tell)
{
    uint32_t page = FREE_PAGE;
    enum world_touch touch;
    leader->source.is_slow = false;
    while ((touch = world_touch(leader->world, page, true, may_tell)) == WORLD_TOUCH_READY) {
        leader->fake.frames[page][0] = 1;
        if (++page % 128 == 0) {
            commit();
        }
    }
    assert_int_equal(touch, refusal);
    commit();
    return page;
}

TEST(test_bulk_writer_is_throttled_but_not_its_neighbour, set_up, tear_down)
{
    leader->source.is_slow = false;
    assert_true(side_poke(leader, DATA, "mine", 4));
    commit();
    fake_source_save(&leader->source, world_image(leader->world));
    const uint32_t page = write_until(WORLD_TOUCH_MISS, true);
    assert_int_equal(ask(ABI_PAGING_THROTTLED), 1);
    assert_int_equal(world_touch(leader->world, DATA_PAGE, true, true), WORLD_TOUCH_READY);
    fall_asleep();
    fake_source_save(&leader->source, world_image(leader->world));
    end_reads(leader);
    assert_true(world_runnable(leader->world));
    assert_int_equal(world_touch(leader->world, page, true, true), WORLD_TOUCH_READY);
}

TEST(test_writer_waits_at_its_quota_until_that_grows, set_up, tear_down)
{
    leader->source.is_slow = false;
    world_paging_set_quota(leader->world, 5);
    const uint32_t page = write_until(WORLD_TOUCH_MISS, true);
    assert_int_equal(image_pressure(world_image(leader->world)), IMAGE_CALM);
    fall_asleep();
    world_paging_set_quota(leader->world, 6);
    end_reads(leader);
    assert_true(world_runnable(leader->world));
    assert_int_equal(world_touch(leader->world, page, true, true), WORLD_TOUCH_READY);
    assert_int_equal(world_touch(leader->world, page + 1, true, true), WORLD_TOUCH_MISS);
    world_paging_set_quota(leader->world, 0);
    assert_int_equal(world_touch(leader->world, page + 1, true, true), WORLD_TOUCH_READY);
}

TEST(test_world_without_frames_waits_for_a_checkpoint, set_up, tear_down)
{
    const uint32_t page = write_until(WORLD_TOUCH_WAITS, false);
    end_reads(leader);
    assert_false(world_runnable(leader->world));
    fake_source_save(&leader->source, world_image(leader->world));
    end_reads(leader);
    assert_true(side_poke(leader, abi_address_of(page * ABI_PAGE_BYTES), "on", 2));
}

TEST(test_follower_reads_the_pages_of_a_delta_together, set_up, tear_down)
{
    leader->source.is_slow = false;
    for (uint32_t i = 0; i < STORE_READS_MAX; i++) {
        assert_true(side_poke(leader, DATA + 2 * i * ABI_PAGE_BYTES, "D", 1));
    }
    close_epoch();
    const struct sides_entry *entry = &sides->log[sides->log_committed];
    assert_int_equal(sides_apply_entry(sides, follower, entry), STATUS_BUSY);
    end_reads(follower);
    assert_int_equal(sides_apply_entry(sides, follower, entry), STATUS_OK);
    assert_memory_equal(follower->fake.frames[DATA_PAGE], "Data", 4);
}

TEST(test_dry_run_ends_at_a_miss_and_the_next_has_the_page, set_up, tear_down)
{
    assert_true(dry_run_begin(follower->world));
    assert_false(side_poke(follower, DATA, "dry", 3));
    dry_run_end(follower->world);
    end_reads(follower);
    assert_non_null(follower->fake.frames[DATA_PAGE]);
    sides_pass(sides, DRY_RUN_MS);
    assert_true(dry_run_begin(follower->world));
    assert_true(side_poke(follower, DATA, "dry", 3));
    dry_run_end(follower->world);
    assert_memory_equal(follower->fake.frames[DATA_PAGE], "data", 4);
}

TEST(test_misses_extend_a_series_of_dry_runs_up_to_a_bound, set_up, tear_down)
{
    unsigned runs = 0;
    for (; runs < 1000 && dry_run_begin(follower->world); runs++) {
        assert_false(side_poke(follower, DATA, "dry", 3));
        dry_run_end(follower->world);
        sides_pass(sides, DRY_RUN_MS);
    }
    assert_int_equal(runs, DRY_RUN_MISSES_MAX + DRY_RUN_SERIES_MAX);
}

TEST(test_world_grows_only_as_far_as_its_code_says, set_up, tear_down)
{
    const uint64_t bytes = leader->boot.world_memory_bytes = 100ull << 30;
    assert_int_equal(world_grow(leader->world), STATUS_UNSUPPORTED);
    assert_true(side_poke(leader, ABI_PAGING_ADDRESS, &bytes, sizeof bytes));
    assert_int_equal(world_grow(leader->world), STATUS_BUSY);
    assert_true(world_allows(leader->world, ABI_FAR_BASE + bytes - 1, true, false));
    assert_false(world_allows(leader->world, ABI_FAR_BASE + bytes, false, false));
    assert_false(world_allows(leader->world, ABI_WORLD_BASE + ABI_NEAR_BYTES, false, false));
}

TEST(test_only_some_calls_take_far_addresses, set_up, tear_down)
{
    const uint64_t page = ABI_PAGE_BYTES, near_end = ABI_WORLD_BASE + ABI_NEAR_BYTES;
    const uint64_t far = ABI_FAR_BASE + ABI_NEAR_BYTES;
    struct world_record record = {.abi_version = ABI_VERSION, .memory_bytes = 100ull << 30};
    struct abi_info info;
    assert_true(world_rules_add_stack_and_heap(&record, ABI_IMAGE_BASE, &info));
    const struct {
        uint64_t number, arguments[4];
        int64_t result;
    } cases[] = {
        {ABI_CALL_DISCARD, {far, page}, 0},
        {ABI_CALL_DISCARD, {near_end - page, page}, 0},
        {ABI_CALL_DISCARD, {near_end - page, 2 * page}, -ABI_EINVAL},
        {ABI_CALL_DISCARD, {far - page, page}, -ABI_EINVAL},
        {ABI_CALL_DISCARD, {far, -page}, -ABI_EINVAL},
        {ABI_CALL_FETCH, {far, ABI_FETCH_BYTES_MAX}, 0},
        {ABI_CALL_FETCH, {far, ABI_FETCH_BYTES_MAX + page}, -ABI_EINVAL},
        {ABI_CALL_FETCH, {ABI_FAR_BASE + record.memory_bytes, page}, -ABI_EINVAL},
        {ABI_CALL_PAGING, {99}, -ABI_EINVAL},
        {ABI_CALL_RENEW, {far}, -ABI_EINVAL},
        {ABI_CALL_CODE, {0, far, 1}, -ABI_EFAULT},
        {ABI_CALL_ENTROPY, {far, 1}, -ABI_EFAULT},
        {ABI_CALL_ENTROPY, {near_end, 1}, -ABI_EFAULT},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        assert_int_equal(world_rules_check_call(&record, cases[i].number, cases[i].arguments),
                         cases[i].result);
    }
    const struct heap_pages large = world_rules_heap(&record), small = {.end = SIDES_PAGES};
    assert_false(world_rules_may_map(&large, far));
    assert_true(world_rules_may_map(&small, far));
}

int main(void)
{
    return tests_run(NULL, NULL);
}
