/* Whole nodes whose pools are smaller than their world (docs/storage.md). */
#include <stdlib.h>
#include <string.h>

#include "tests/unit/support/node_set_up.h"
#include "tests/unit/support/test.h"

enum { TURNS = 20000, FIRST = 1024, PAGES = 1500, FRAMES = 600, HOT = 20, READ_NS = 200000 };

static int set_up(void **state)
{
    (void)state;
    nodes = nodes_create(3, 5);
    return 0;
}

static void restart_with(struct nodes_node *node, uint32_t frames)
{
    nodes_power_cut(node);
    node->fake.machine.frames_max = frames;
    nodes_power_on(node);
}

static void settle(void)
{
    (void)nodes_run(nodes, 2 * RUNNING_DIRTY_AGE_MS, NULL);
    assert_true(nodes_run(nodes, TURNS, nodes_whole));
}

static void start_all(uint32_t frames)
{
    for (unsigned number = 1; number <= nodes->count; number++) {
        restart_with(&nodes->node[number], frames);
    }
    settle();
}

static struct nodes_node *a_follower(void)
{
    return &nodes->node[nodes_host(nodes)->number % nodes->count + 1];
}

static struct image_facts cache_of(const struct nodes_node *node)
{
    struct image_facts facts;
    image_facts(world_image(node->node->world), &facts);
    return facts;
}

static uint8_t *reach(uint32_t page, bool write)
{
    struct nodes_node *leader = nodes_host(nodes);
    for (unsigned turn = 0; node_world_touch(leader->node, page, write, false) != NODE_TOUCH_READY;
         turn++) {
        assert_true(turn < TURNS);
        nodes_turn(nodes);
    }
    return leader->fake.frames[page];
}

/* One byte of each page goes from `value` - 1 to `value`. */
static void count_to(uint8_t value)
{
    for (uint32_t page = FIRST; page < FIRST + PAGES; page++) {
        assert_int_equal(++reach(page, true)[page], value);
    }
    settle();
}

static void save_all(void)
{
    for (unsigned number = 1; number <= nodes->count; number++) {
        node_want_checkpoint(nodes->node[number].node);
    }
    settle();
}

TEST(test_smallest_pool_outlasts_a_failover_and_a_power_failure, set_up, nodes_tear_down)
{
    start_all(POOL_FRAMES_MIN);
    count_to(1);
    nodes_power_cut(nodes_host(nodes));
    settle();
    count_to(2);
    start_all(POOL_FRAMES_MIN);
    count_to(3);
    for (unsigned number = 1; number <= nodes->count; number++) {
        assert_int_equal(nodes->node[number].restarts, 0);
        world_check(nodes->node[number].node->world);
    }
}

TEST(test_replay_of_more_pages_than_frames_makes_checkpoints, set_up, nodes_tear_down)
{
    start_all(NODES_WORLD_BYTES / ABI_PAGE_BYTES);
    count_to(1);
    assert_true(cache_of(nodes_host(nodes)).unsaved > PAGES); /* it fits: no checkpoint */
    start_all(POOL_FRAMES_ENOUGH);
    count_to(2);
}

TEST(test_world_that_fits_is_read_in_behind_its_start, set_up, nodes_tear_down)
{
    start_all(FRAMES);
    count_to(1);
    start_all(PAGES + FRAMES);
    settle();
    for (unsigned number = 1; number <= nodes->count; number++) {
        const struct image_facts cache = cache_of(&nodes->node[number]);
        assert_true(cache.used > PAGES && cache.resident >= cache.used);
        assert_int_equal(cache.evictions, 0);
    }
}

static struct nodes_node *slow_node;
static uint64_t slow_reads;

/* The clock of `slow_node`, on which reading a page takes time. */
static uint64_t slow_now_ns(void *context)
{
    (void)context;
    const uint64_t reads = cache_of(slow_node).reads;
    slow_node->fake.now_ns += (reads - slow_reads) * READ_NS;
    slow_reads = reads;
    return slow_node->fake.now_ns;
}

/* The percentage of its time in which `slow_node` reads, over its next 200 pages. */
static uint64_t reading_percent(void)
{
    const uint64_t began_ns = slow_node->fake.now_ns, before = slow_reads;
    unsigned turn = 0;
    do {
        assert_true(turn++ < TURNS);
        nodes_turn(nodes);
    } while (slow_reads < before + 200);
    return 100 * (slow_reads - before) * READ_NS / (slow_node->fake.now_ns - began_ns);
}

static void restart_a_slow_follower(void)
{
    start_all(PAGES + FRAMES);
    count_to(1);
    save_all();
    slow_node = a_follower();
    restart_with(slow_node, PAGES + FRAMES);
    slow_reads = 0;
    slow_node->fake.machine.now_ns = slow_now_ns;
    settle();
}

TEST(test_follower_reads_a_world_slowly_while_entries_arrive, set_up, nodes_tear_down)
{
    restart_a_slow_follower();
    (void)reading_percent(); /* the start's own pauses */
    assert_in_range(reading_percent(), 3, 5);

    nodes->asleep = true;
    (void)reading_percent(); /* the last entries */
    assert_in_range(reading_percent(), 25, 55);
}

static void sweep_hot(void *context, void (*used)(void *, uint32_t, bool), void *user)
{
    (void)context;
    for (uint32_t page = FIRST; page < FIRST + HOT; page++) {
        used(user, page, true);
    }
}

static unsigned hot_frames(const struct nodes_node *node)
{
    unsigned count = 0;
    for (uint32_t page = FIRST; page < FIRST + HOT; page++) {
        count += node->fake.frames[page] != NULL;
    }
    return count;
}

TEST(test_pages_that_the_leader_rereads_are_warm_on_followers_and_after_a_start, set_up,
     nodes_tear_down)
{
    start_all(FRAMES);
    count_to(1);
    assert_int_equal(hot_frames(a_follower()), 0);
    struct machine *machine = &nodes_host(nodes)->fake.machine;
    machine->pages_sweep = sweep_hot;
    for (uint32_t page = FIRST; page < FIRST + HOT; page++) {
        (void)reach(page, false);
    }
    (void)nodes_run(nodes, 2 * WARM_EVERY_MS + 100, NULL);
    assert_int_equal(hot_frames(a_follower()), HOT);
    machine->pages_sweep = NULL;
    save_all();
    start_all(FRAMES);
    assert_int_equal(hot_frames(nodes_host(nodes)), HOT);
    assert_true(cache_of(nodes_host(nodes)).reads < 4 * HOT);
}

static void sweep_last(void *context, void (*used)(void *, uint32_t, bool), void *user)
{
    (void)context;
    used(user, FIRST + PAGES - 1, true);
}

TEST(test_follower_reads_the_warm_pages_of_a_world_that_fits_first, set_up, nodes_tear_down)
{
    restart_a_slow_follower();
    nodes_host(nodes)->fake.machine.pages_sweep = sweep_last;
    for (unsigned turn = 0; slow_node->fake.frames[FIRST + PAGES - 1] == NULL; turn++) {
        assert_true(turn < TURNS);
        nodes_turn(nodes);
    }
    assert_null(slow_node->fake.frames[FIRST + PAGES - 2]);
}

TEST(test_warm_list_with_bad_pages_or_length_does_no_harm, set_up, nodes_tear_down)
{
    static const uint32_t pages[WARM_PAGES_MAX + 1] = {UINT32_MAX, NODES_WORLD_BYTES / 4096};
    start_all(FRAMES);
    const size_t lengths[] = {sizeof pages - sizeof *pages, sizeof pages, 3};
    for (unsigned i = 0; i < sizeof lengths / sizeof *lengths; i++) {
        const struct peers_message message = {.body = (const uint8_t *)pages,
                                              .body_bytes = lengths[i]};
        assert_int_equal(
            node_paging_message(a_follower()->node, nodes_host(nodes)->number, &message),
            i == 0 ? STATUS_OK : STATUS_INVALID);
    }
    settle();
}

TEST(test_flipped_bit_in_a_saved_frame_restarts_nobody, set_up, nodes_tear_down)
{
    start_all(FRAMES);
    reach(FIRST, true)[0] = 1;
    settle();
    save_all();
    a_follower()->fake.frames[FIRST][9] ^= 1;
    reach(FIRST, true)[0] = 2;
    settle();
    assert_true(nodes_said(a_follower(), "a page in memory was damaged"));
    assert_int_equal(a_follower()->restarts, 0);
}

TEST(test_follower_with_too_few_frames_stands_aside_and_says_so, set_up, nodes_tear_down)
{
    start_all(FRAMES);
    struct nodes_node *small = a_follower();
    restart_with(small, POOL_FRAMES_MIN - 1);
    assert_true(nodes_needs_care(small));
    restart_with(small, POOL_FRAMES_MIN);
    settle();
    nodes_forget_lines(small);
    for (uint32_t page = FIRST; page < FIRST + 4 * ACCESS_PAGES_MAX; page++) {
        reach(page, true)[0] = 1;
    }
    (void)nodes_run(nodes, 300, NULL);
    assert_true(nodes_needs_care(small));
    assert_true(nodes_said(small, "give the node more memory"));
}

int main(void)
{
    return tests_run(NULL, NULL);
}
