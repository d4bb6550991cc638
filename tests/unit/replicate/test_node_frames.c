/* Frames follow the world in a move (replicate/world/gate/world_frames.h), in virtual time. */

#include "replicate/world/gate/world_frames.h"
#include "replicate/world/world_internal.h"
#include "tests/unit/support/node_set_up.h"
#include "tests/unit/support/test.h"

enum { SETTLE_MS = 1500, LIMIT_MS = 500, FRAME_BYTES = 60 };

static struct nodes_node *source, *target;

static void run(unsigned ms)
{
    (void)nodes_run(nodes, ms, NULL);
}

static int set_up(void **state)
{
    (void)state;
    nodes = nodes_create(3, 5);
    nodes->asleep = true;
    nodes_use_programs_abi(nodes);
    nodes_power_on_all();
    run(SETTLE_MS);
    source = nodes_host(nodes);
    target = &nodes->node[source->number % 3 + 1];
    return 0;
}

static void limit_outages(void)
{
    uint64_t result = 1;
    assert_true(node_world_call(source->node, ABI_CALL_OUTAGE_LIMIT, (const uint64_t[4]){LIMIT_MS},
                                &result));
    assert_int_equal(result, 0);
    run(50);
}

static void receive_at_source(unsigned count)
{
    static const uint8_t frame[ABI_FRAME_BYTES_MAX];
    for (; count > 0; count--) {
        node_world_frame_received(source->node, frame, sizeof frame);
    }
}

static bool is_moved(const struct nodes *all)
{
    (void)all;
    return source->node->move.state == MOVE_DONE;
}

static void move(void)
{
    assert_int_equal(node_move_request(source->node, target->number), 0);
    assert_true(nodes_run(nodes, SETTLE_MS, is_moved));
}

static uint64_t frames_at_target(void)
{
    run(50);
    return target->node->world->frames_in;
}

static enum status offer(uint64_t epoch, size_t frame_bytes)
{
    const struct unseen_frame unseen = {.epoch = epoch};
    return world_frames_accept(target->node->world, &unseen,
                               offsetof(struct unseen_frame, frame) + frame_bytes);
}

TEST(test_frames_of_a_whole_ring_follow_a_move, set_up, nodes_tear_down)
{
    world_pause(source->node->world, true);
    receive_at_source(ABI_FRAME_SLOTS);
    move();
    assert_int_equal(frames_at_target(), ABI_FRAME_SLOTS);
    assert_int_equal(source->node->world->frames_in, 0);
}

TEST(test_frames_after_a_move_follow_only_briefly, set_up, nodes_tear_down)
{
    move();
    receive_at_source(1);
    run(NODE_MOVE_STRAGGLERS_MS);
    receive_at_source(2);
    assert_int_equal(frames_at_target(), 1);
}

TEST(test_frames_older_than_the_outage_limit_are_dropped, set_up, nodes_tear_down)
{
    limit_outages();
    world_pause(source->node->world, true);
    receive_at_source(2);
    run(LIMIT_MS);
    receive_at_source(1);
    move();
    assert_int_equal(frames_at_target(), 1);
}

TEST(test_frames_delayed_on_the_link_beyond_the_limit_are_dropped, set_up, nodes_tear_down)
{
    limit_outages();
    move();
    const uint64_t epoch = source->node->world->left_epoch;
    assert_int_equal(offer(epoch, FRAME_BYTES), STATUS_OK);
    run(LIMIT_MS);
    assert_int_equal(offer(epoch, FRAME_BYTES), STATUS_OK);
    assert_int_equal(frames_at_target(), 1);
}

TEST(test_frames_of_another_epoch_are_dropped, set_up, nodes_tear_down)
{
    move();
    assert_int_equal(offer(source->node->world->left_epoch - 1, FRAME_BYTES), STATUS_OK);
    assert_int_equal(frames_at_target(), 0);
}

TEST(test_frames_of_a_wrong_size_are_invalid, set_up, nodes_tear_down)
{
    assert_int_equal(offer(0, 13), STATUS_INVALID);
    assert_int_equal(offer(0, ABI_FRAME_BYTES_MAX + 1), STATUS_INVALID);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
