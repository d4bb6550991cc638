/* The measurement of outages (replicate/world/clock/world_outage.h), on whole nodes in virtual
 * time. */
#include <string.h>

#include "replicate/world/world_internal.h"
#include "tests/unit/support/node_set_up.h"
#include "tests/unit/support/test.h"

#define MS 1000000ull
#define HOUR (3600000 * MS)

enum { LIMIT_MS = 3000, LONG_MS = 5000, SETTLE_MS = 1500, STAMPED = 'S', PLAIN = 'P' };

static unsigned stamped_sent, plain_sent;

static void count_frame(void *context, const void *frame, size_t bytes)
{
    (void)context, (void)bytes;
    stamped_sent += *(const uint8_t *)frame == STAMPED;
    plain_sent += *(const uint8_t *)frame == PLAIN;
}

static uint64_t running_clock(void *context)
{
    const struct fake_machine *fake = context;
    return fake->wall_clock_ns + fake->now_ns;
}

static void run(unsigned ms)
{
    (void)nodes_run(nodes, ms, NULL);
}

static void for_all(void (*action)(struct nodes_node *node))
{
    for (unsigned number = 1; number <= nodes->count; number++) {
        action(&nodes->node[number]);
    }
}

static struct world *world(void)
{
    assert_non_null(nodes_host(nodes));
    return nodes_host(nodes)->node->world;
}

static int64_t call(uint64_t number, uint64_t first, uint64_t second)
{
    uint64_t result = 0;
    assert_true(node_world_call(nodes_host(nodes)->node, number, (const uint64_t[4]){first, second},
                                &result));
    return (int64_t)result;
}

static void prepare(struct nodes_node *node)
{
    node->fake.machine.wall_clock_ns = running_clock;
    node->fake.machine.world_frame_send = count_frame;
}

static int start(unsigned count)
{
    stamped_sent = plain_sent = 0;
    nodes = nodes_create(count, 5);
    nodes->asleep = true;
    nodes_use_programs_abi(nodes);
    for_all(prepare);
    for_all(nodes_power_on);
    run(SETTLE_MS);
    assert_int_equal(call(ABI_CALL_OUTAGE_LIMIT, LIMIT_MS, 0), 0);
    run(50);
    return 0;
}

static int set_up_one(void **state)
{
    (void)state;
    return start(1);
}

static int set_up_three(void **state)
{
    (void)state;
    return start(3);
}

/* The world's first two frames. */
static void produce_frames(void)
{
    const struct abi_frame_slot slots[] = {{60, {[0] = STAMPED, [ABI_FRAME_STAMP] = 1}},
                                           {60, {[0] = PLAIN}}};
    const uint32_t count = 2;
    assert_int_equal(world_write(world(), ABI_TRANSMIT_ADDRESS, slots, sizeof slots), STATUS_OK);
    assert_int_equal(world_write(world(), ABI_RING_STATE_ADDRESS, &count, sizeof count), STATUS_OK);
}

/* What the world reads, once all has settled; 0: there was no outage. */
static uint64_t outage_ms(void)
{
    struct abi_outages page;
    run(SETTLE_MS);
    assert_int_equal(
        image_read(world()->image, ABI_OUTAGES_ADDRESS - ABI_WORLD_BASE, &page, sizeof page),
        STATUS_OK);
    assert_int_equal(page.count, page.length_ms != 0);
    assert_int_equal(world_outage_is_pending(world()), page.count);
    return page.length_ms;
}

static void assert_long_outage(void)
{
    assert_in_range(outage_ms(), LONG_MS - 600, LONG_MS + 2000);
}

static void fail_over(void)
{
    struct nodes_node *leader = nodes_host(nodes);
    nodes_power_cut(leader);
    run(SETTLE_MS);
    nodes_power_on(leader);
}

static void cut_power(unsigned ms)
{
    for_all(nodes_power_cut);
    run(ms);
    for_all(nodes_power_on);
}

static void toggle_disk(struct nodes_node *node)
{
    node->fake.disk.silent = !node->fake.disk.silent;
}

TEST(test_idle_time_makes_no_epoch_and_no_outage, set_up_three, nodes_tear_down)
{
    run(LONG_MS);
    const uint64_t committed = nodes->committed;
    run(LONG_MS);
    assert_int_equal(nodes->committed, committed);
    fail_over();
    run(2 * LONG_MS);
    assert_int_equal(call(ABI_CALL_MOVE, nodes_host(nodes)->number % 3 + 1, 0), 0);
    assert_int_equal(outage_ms(), 0);
}

TEST(test_lost_quorum_of_an_idle_world_counts_from_its_loss, set_up_three, nodes_tear_down)
{
    struct nodes_node *leader = nodes_host(nodes);
    run(2 * LONG_MS);
    nodes_power_cut(leader);
    nodes_power_cut(&nodes->node[leader->number % 3 + 1]);
    run(LONG_MS);
    nodes_power_on(leader);
    assert_long_outage();
}

TEST(test_short_stall_drops_nothing, set_up_one, nodes_tear_down)
{
    for_all(toggle_disk);
    produce_frames();
    run(LIMIT_MS - 500);
    for_all(toggle_disk);
    assert_int_equal(outage_ms(), 0);
    assert_true(stamped_sent > 0);
}

TEST(test_long_stall_holds_the_world_and_drops_stamped_frames, set_up_three, nodes_tear_down)
{
    for_all(toggle_disk);
    produce_frames();
    run(LONG_MS);
    world()->wake = true;
    assert_false(world_runnable(world()));
    for_all(toggle_disk);
    assert_long_outage();
    assert_int_equal(stamped_sent, 0);
    assert_true(plain_sent > 0);
}

TEST(test_failover_at_the_end_of_a_stall_does_not_hide_it, set_up_three, nodes_tear_down)
{
    for_all(toggle_disk);
    produce_frames();
    run(LONG_MS);
    for_all(toggle_disk);
    fail_over();
    assert_long_outage();
    assert_int_equal(stamped_sent, 0);
}

TEST(test_paused_node_drops_the_frames_of_its_open_epoch, set_up_one, nodes_tear_down)
{
    produce_frames();
    nodes->node[1].fake.now_ns += LONG_MS * MS;
    assert_long_outage();
    assert_int_equal(stamped_sent, 0);
    assert_int_equal(plain_sent, 1);
}

TEST(test_power_failure_repeats_no_stamped_frame, set_up_one, nodes_tear_down)
{
    produce_frames();
    run(50);
    cut_power(LONG_MS);
    assert_long_outage();
    assert_int_equal(stamped_sent, 1);
    assert_int_equal(plain_sent, 2);
}

TEST(test_short_power_failure_is_within_the_limit, set_up_three, nodes_tear_down)
{
    cut_power(1000);
    assert_int_equal(outage_ms(), 0);
}

static bool has_resumed(const struct nodes *all)
{
    (void)all;
    return nodes_host(nodes) != NULL;
}

TEST(test_resumes_without_a_commit_do_not_end_an_outage, set_up_three, nodes_tear_down)
{
    for (unsigned i = 0; i < 5; i++) {
        cut_power(800);
        assert_true(nodes_run(nodes, LONG_MS, has_resumed));
    }
    assert_long_outage();
}

static void set_clock_back(struct nodes_node *node)
{
    node->fake.wall_clock_ns -= HOUR;
}

TEST(test_clocks_that_went_backwards_exceed_the_limit_once, set_up_three, nodes_tear_down)
{
    for_all(set_clock_back);
    cut_power(100);
    assert_int_equal(outage_ms(), ABI_OUTAGE_UNKNOWN);
    fail_over();
    assert_int_equal(outage_ms(), ABI_OUTAGE_UNKNOWN);
}

TEST(test_one_right_clock_measures_a_power_failure, set_up_three, nodes_tear_down)
{
    nodes->node[1].fake.wall_clock_ns -= LONG_MS * MS;
    nodes->node[2].fake.wall_clock_ns -= LONG_MS * MS;
    cut_power(LONG_MS);
    assert_long_outage();
}

TEST(test_differing_clocks_make_no_outage_of_a_failover, set_up_three, nodes_tear_down)
{
    const unsigned next = nodes_host(nodes)->number % 3 + 1;
    nodes->node[next].fake.wall_clock_ns += HOUR;
    set_clock_back(&nodes->node[next % 3 + 1]);
    run(LONG_MS);
    fail_over();
    assert_int_equal(outage_ms(), 0);
}

TEST(test_owners_steps_of_the_clock_neither_make_nor_hide_an_outage, set_up_one, nodes_tear_down)
{
    assert_true(world_step_wall_clock(world(), world_wall_clock_ns(world()) + HOUR));
    assert_int_equal(outage_ms(), 0);
    assert_true(world_step_wall_clock(world(), world_wall_clock_ns(world()) - HOUR));
    nodes->node[1].fake.now_ns += LONG_MS * MS;
    assert_long_outage();
}

TEST(test_outage_lasts_until_all_its_epochs_are_committed, set_up_one, nodes_tear_down)
{
    struct fake_disk *disk = &nodes->node[1].fake.disk;
    disk->dead_after = disk->completions;
    for (unsigned i = 0; i < 2; i++) {
        world()->freeze_asked = true;
        run(50);
    }
    run(LIMIT_MS);
    for (unsigned i = 0; i < 100 && world()->flight_count == 2; i++) {
        disk->dead_after++;
        run(1);
    }
    assert_int_equal(world()->flight_count, 1);
    run(LONG_MS - LIMIT_MS);
    disk->dead_after = UINT64_MAX;
    assert_long_outage();
}

TEST(test_calls_have_bounds, set_up_one, nodes_tear_down)
{
    assert_int_equal(call(ABI_CALL_OUTAGE_LIMIT, ABI_OUTAGE_LIMIT_MS_MIN - 1, 0), -ABI_EINVAL);
    assert_int_equal(call(ABI_CALL_OUTAGE_LIMIT, ABI_OUTAGE_LIMIT_MS_MAX + 1, 0), -ABI_EINVAL);
    assert_int_equal(call(ABI_CALL_OUTAGE_EVENT, ABI_INFO_ADDRESS, 1), -ABI_EFAULT);
    assert_int_equal(
        call(ABI_CALL_OUTAGE_EVENT, ABI_CONSOLE_ADDRESS, ABI_OUTAGE_EVENT_BYTES_MAX + 1),
        -ABI_EINVAL);
    for (unsigned i = 0; i < ABI_OUTAGE_EVENTS_PER_MINUTE; i++) {
        assert_int_equal(call(ABI_CALL_OUTAGE_EVENT, ABI_CONSOLE_ADDRESS, 2), 0);
    }
    assert_true(nodes_said(&nodes->node[1], "outage ??"));
    assert_int_equal(call(ABI_CALL_OUTAGE_EVENT, ABI_CONSOLE_ADDRESS, 2), -ABI_EAGAIN);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
