/* Nodes carry the access record over a rewind and a reset (replicate/world/world_access.h). */
#include <string.h>

#include "replicate/world/world_internal.h"
#include "tests/unit/support/node_set_up.h"
#include "tests/unit/support/test.h"

enum { TURNS = 5000, OLD = 1, NEW = 2 };

static struct world *world(void)
{
    return nodes_host(nodes)->node->world;
}

static bool is_settled(const struct nodes *all)
{
    return nodes_whole(all) && world_drained(world());
}

static void settle(void)
{
    (void)nodes_run(nodes, 30, NULL);
    assert_true(nodes_run(nodes, TURNS, is_settled));
}

static void store(uint64_t address, const void *data, size_t bytes)
{
    assert_int_equal(world_write(world(), address, data, bytes), STATUS_OK);
    world()->freeze_asked = true;
    settle();
}

/* All of its bytes are `changes`. */
static void set_record(uint8_t changes, uint32_t spared_point)
{
    struct access_copy record = {.head = {.changes = changes, .spared_point = spared_point}};
    memset(record.rest, changes, sizeof record.rest);
    store(ABI_ACCESS_ADDRESS, &record, sizeof record);
}

static struct abi_access_head assert_carried(uint8_t changes, uint32_t flags)
{
    struct access_copy found;
    settle();
    assert_int_equal(
        image_read(world()->image, ABI_CARRIED_ADDRESS - ABI_WORLD_BASE, &found, sizeof found),
        STATUS_OK);
    assert_int_equal(found.head.changes, changes);
    assert_int_equal(found.head.flags, flags);
    assert_int_equal(found.rest[0], changes);
    assert_int_equal(found.rest[sizeof found.rest - 1], changes);
    return found.head;
}

static void request(const char *line, const char *done)
{
    for (unsigned turn = 0; strstr(nodes_ask(nodes_host(nodes), line), done) != answer; turn++) {
        assert_true(turn < TURNS);
        nodes_turn(nodes);
    }
    settle();
}

/* Restore point 1 has the record OLD. */
static void start(unsigned count)
{
    nodes = nodes_create(count, 3);
    nodes_use_programs_abi(nodes);
    nodes_power_on_all();
    assert_true(nodes_run(nodes, TURNS, nodes_whole));
    nodes->asleep = true;
    settle();
    set_record(OLD, 0);
    request("moments keep 1 a", "kept 1");
}

/* Returns once the leader has applied the rewind, and before any epoch follows it. */
static struct nodes_node *begin_rewind(void)
{
    struct nodes_node *leader = nodes_host(nodes);
    for (unsigned turn = 0; leader->node->keeper.list.rewind.epoch == 0; turn++) {
        assert_true(turn < TURNS);
        (void)nodes_ask(leader, "rewind 2 1");
        nodes_turn(nodes);
    }
    assert_true(nodes->committed <= leader->node->keeper.list.rewind.epoch);
    return leader;
}

static void cut_all_power(void)
{
    for (unsigned number = 1; number <= nodes->count; number++) {
        nodes_power_cut(&nodes->node[number]);
    }
    nodes_power_on_all();
}

static bool takes_frame(void)
{
    const uint64_t before = world()->frames_in;
    world_frame_received(world(), (const uint8_t[60]){0}, 60);
    return world()->frames_in > before;
}

TEST(test_frames_wait_until_the_record_is_taken_also_after_a_failover, NULL, nodes_tear_down)
{
    start(3);
    set_record(NEW, 0);
    request("rewind 2 1", "rewound 1");
    assert_false(takes_frame());
    struct nodes_node *leader = nodes_host(nodes);
    nodes_power_cut(leader);
    const struct abi_access_head head = assert_carried(NEW, 0);
    assert_false(takes_frame());
    store(ABI_ACCESS_ADDRESS, &head, sizeof head);
    assert_true(takes_frame());
}

TEST(test_failover_during_the_rewind_carries_the_record, NULL, nodes_tear_down)
{
    start(3);
    set_record(NEW, 0);
    nodes_power_cut(begin_rewind());
    assert_carried(NEW, 0);
}

TEST(test_power_failure_during_the_rewind_finds_it_in_the_undo_point, NULL, nodes_tear_down)
{
    start(1);
    set_record(NEW, 0);
    (void)begin_rewind();
    cut_all_power();
    assert_carried(NEW, 0);
}

TEST(test_record_from_an_earlier_point_is_marked_as_outdated, NULL, nodes_tear_down)
{
    start(1);
    set_record(NEW, 0);
    (void)begin_rewind();
    cut_all_power();
    struct nodes_node *node = &nodes->node[1];
    store_moment_forget(node->node->store, 2);
    assert_carried(OLD, ABI_ACCESS_OUTDATED);
}

TEST(test_record_that_was_never_taken_is_carried_on, NULL, nodes_tear_down)
{
    start(1);
    set_record(NEW, 0);
    request("rewind 2 1", "rewound 1");
    request("rewind 3 1", "rewound 1");
    assert_carried(NEW, 0);
}

TEST(test_reset_after_a_rewind_to_a_crashed_world_has_the_latest_record, NULL, nodes_tear_down)
{
    start(1);
    world_faulted(world(), "a test");
    settle();
    request("moments keep 2 crashed", "kept 1");
    request("rewind 3 1", "rewound 1");
    set_record(NEW, 0);
    store(ABI_CARRIED_ADDRESS, &(struct abi_access_head){0}, sizeof(struct abi_access_head));
    request("rewind 4 2", "rewound 1");
    request("reset", "ok");
    assert_carried(NEW, 0);
    assert_false(takes_frame());
}

TEST(test_frames_do_not_wait_at_the_spared_point, NULL, nodes_tear_down)
{
    start(1);
    set_record(NEW, 1);
    request("rewind 2 1", "rewound 1");
    assert_carried(NEW, ABI_ACCESS_SPARED);
    assert_true(takes_frame());
}

int main(void)
{
    return tests_run(NULL, NULL);
}
