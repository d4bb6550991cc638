/* Crash points in clusters of whole nodes, asked for by the world (include/abi/crashes.h). */
#include <string.h>

#include "include/abi/crashes.h"
#include "replicate/world/crash_points.h"
#include "tests/unit/support/node_set_up.h"
#include "tests/unit/support/test.h"

enum { TURNS = 20000, SEED = 9 };

static int start(unsigned count)
{
    nodes = nodes_create(count, SEED);
    nodes_power_on_all();
    bool whole = nodes_run(nodes, TURNS, nodes_whole);
    (void)nodes_run(nodes, 100, NULL);
    return whole ? 0 : -1;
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

static int64_t call(uint64_t number, uint64_t first, uint64_t second)
{
    const uint64_t arguments[4] = {first, second};
    uint64_t result = 0;
    if (nodes_host(nodes) == NULL) {
        return -ABI_EAGAIN;
    }
    assert_true(node_world_call(nodes_host(nodes)->node, number, arguments, &result));
    return (int64_t)result;
}

static const struct moment_list *list(void)
{
    return &nodes_host(nodes)->node->keeper.list;
}

static int64_t await_point(uint64_t epoch, uint64_t spared)
{
    int64_t result;
    for (unsigned turn = 0; (result = call(ABI_CALL_CRASH_POINT, epoch, spared)) == -ABI_EAGAIN;
         turn++) {
        assert_true(turn < TURNS);
        nodes_turn(nodes);
    }
    return result;
}

/* Of an epoch that no restore point has yet. */
static uint64_t next_epoch(void)
{
    return (uint64_t)call(ABI_CALL_COMMIT, 0, 0) + 1;
}

static unsigned count_of(enum moment_kind kind)
{
    unsigned count = 0;
    for (uint32_t row = 0; row < list()->count; row++) {
        count += moment_kind_of(&list()->moments[row]) == kind;
    }
    return count;
}

TEST(test_crash_point_is_kept_while_a_node_is_away, set_up_three, nodes_tear_down)
{
    nodes_power_cut(&nodes->node[nodes_host(nodes)->number % nodes->count + 1]);
    const uint64_t epoch = next_epoch();
    assert_int_equal(await_point(epoch, 0), 1);
    assert_true(list()->moments[0].epoch >= epoch);
    assert_int_equal(count_of(MOMENT_BEFORE_CRASH), 1);
    assert_int_equal(keeper_holders(nodes_host(nodes)->node, 1), 2);
    /* Release 0.8.5 accepts no higher kind. */
    assert_in_range(list()->moments[0].kind, MOMENT_SCHEDULED, MOMENT_BEFORE_REWIND);
}

TEST(test_crash_point_is_kept_once_across_a_failover, set_up_three, nodes_tear_down)
{
    const uint64_t epoch = next_epoch();
    for (unsigned turn = 0; list()->count == 0; turn++) {
        assert_true(turn < TURNS);
        assert_int_equal(call(ABI_CALL_CRASH_POINT, epoch, 0), -ABI_EAGAIN);
        nodes_turn(nodes);
    }
    nodes_power_cut(nodes_host(nodes));
    assert_int_equal(await_point(epoch, 0), 1);
    assert_int_equal(list()->count, 1);
}

TEST(test_crash_loop_replaces_only_the_newest_crash_point, set_up_one, nodes_tear_down)
{
    int64_t last = 0;
    for (unsigned crash = 0; crash < CRASH_POINTS_MAX + 3; crash++) {
        last = await_point(next_epoch(), 0);
        assert_int_equal(last, crash + 1);
    }
    assert_int_equal(list()->count, CRASH_POINTS_MAX);
    for (uint32_t number = 1; number < CRASH_POINTS_MAX; number++) {
        assert_non_null(restore_point_in(list(), number));
    }
    assert_true(nodes_said(nodes_host(nodes), "restore point 8 is replaced by a newer one"));
    assert_int_equal(await_point(next_epoch(), (uint64_t)last), -ABI_ENOSPC);
    assert_non_null(restore_point_in(list(), (uint32_t)last));
}

TEST(test_crash_loop_does_not_stop_the_schedule, set_up_one, nodes_tear_down)
{
    nodes_host(nodes)->node->keeper.every_ms = 600;
    for (unsigned crash = 0; count_of(MOMENT_SCHEDULED) < 3; crash++) {
        assert_true(crash < 30);
        assert_true(await_point(next_epoch(), 0) > 0);
    }
}

TEST(test_crash_point_does_not_stand_in_for_a_scheduled_one)
{
    static struct moment_list draft;
    moment_list_clear(&draft);
    const enum moment_kind kinds[] = {MOMENT_SCHEDULED, MOMENT_BEFORE_CRASH, MOMENT_BEFORE_REWIND};
    for (size_t at = 0; at < 3; at++) {
        struct moment moment = {.kind = (uint16_t)kinds[at], .time_ms = 1999};
        crash_points_admit(&draft, &moment);
        (void)moment_list_add(&draft, &moment, NULL);
        assert_int_equal(moment_kind_of(&moment), kinds[at]);
    }
    for (uint64_t at = 1; at <= 20; at++) {
        const struct moment later = {.kind = MOMENT_BEFORE_UPGRADE,
                                     .time_ms = at * MOMENTS_EVERY_MS};
        (void)moment_list_add(&draft, &later, NULL);
    }
    retention_thin(&draft, 20ull * MOMENTS_EVERY_MS, MOMENTS_EVERY_MS, NULL);
    assert_int_equal(draft.count, 3 + 20);
}

TEST(test_many_crashes_do_not_hide_a_loss, set_up_one, nodes_tear_down)
{
    struct node *node = nodes_host(nodes)->node;
    for (unsigned crash = 0; crash < ABI_CRASH_EVENTS_PER_MINUTE; crash++) {
        assert_int_equal(keeper_crash_event(node, "a crash", false), 0);
    }
    assert_int_equal(keeper_crash_event(node, "one too many", false), -ABI_EAGAIN);
    assert_int_equal(keeper_crash_event(node, "a loss", true), 0);
    assert_true(nodes_said(nodes_host(nodes), "not logged for the rest of this minute"));
    assert_true(nodes_said(nodes_host(nodes), "python a loss"));
    assert_false(nodes_said(nodes_host(nodes), "one too many"));
    assert_int_equal(call(ABI_CALL_CRASH_EVENT, ABI_INFO_ADDRESS, 1), -ABI_EFAULT);
    assert_int_equal(call(ABI_CALL_CRASH_EVENT, ABI_CONSOLE_ADDRESS, ABI_CRASH_EVENT_BYTES_MAX + 1),
                     -ABI_EINVAL);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
