/* Whole nodes whose images differ (replicate/node/node_agreement.h), or whose RAM has errors. */
#include <string.h>

#include "consensus/message_types.h"
#include "replicate/world/image/image_private.h"
#include "replicate/world/world_internal.h"
#include "tests/unit/support/node_set_up.h"
#include "tests/unit/support/test.h"

enum { TURNS = 30000, PAGE = 2000 };

static struct nodes_node *leader, *follower, *third;
static uint64_t first_ids[NODES_MAX + 1];

static void settle(unsigned turns)
{
    (void)nodes_run(nodes, turns, NULL);
    assert_true(nodes_run(nodes, TURNS, nodes_whole));
}

static int set_up(void **state)
{
    (void)state;
    nodes = nodes_create(3, 7);
    nodes_power_on_all();
    settle(0);
    leader = nodes_host(nodes);
    follower = &nodes->node[leader->number % 3 + 1];
    third = &nodes->node[follower->number % 3 + 1];
    assert_int_equal(node_world_touch(leader->node, PAGE, true, false), NODE_TOUCH_READY);
    leader->fake.frames[PAGE][0] = 2;
    settle(300);
    for (unsigned number = 1; number <= nodes->count; number++) {
        first_ids[number] = nodes_raft_id(&nodes->node[number]);
    }
    return 0;
}

/* As if a bit had flipped just before the page was hashed: no check of that node can tell. */
static void falsify(struct nodes_node *node)
{
    struct world *world = node->node->world;
    while (!world_pipeline_empty(world)) {
        nodes_turn(nodes);
    }
    node->may_differ = true;
    node->fake.frames[PAGE][0] ^= 1;
    image_note_content(world->image, image_entry(world->image, PAGE),
                       image_sums_of(PAGE, node->fake.frames[PAGE]));
    world->committed_record.checks = world->committed_checks = image_checks(world->image);
    world->committed_digest =
        image_digest(world->image) + world_record_hash(&world->committed_record);
}

static void save(struct nodes_node *node)
{
    node_want_checkpoint(node->node);
    node_checkpoint_tick(node->node);
    assert_true(store_checkpointing(node->node->store));
}

static bool has_its_disk(const struct nodes_node *node)
{
    return nodes_serving(node) && nodes_raft_id(node) == first_ids[node->number];
}

static bool has(const struct nodes_node *node, enum condition_kind kind)
{
    return node_condition_is_raised(node->node, kind);
}

static void assert_true_value_is_served(void)
{
    const uint64_t committed = nodes->committed;
    nodes_host(nodes)->may_differ = false;
    (void)nodes_run(nodes, 500, NULL);
    assert_true(nodes->committed > committed);
    assert_int_equal(nodes_host(nodes)->fake.frames[PAGE][0], 2);
}

static void ignore_line(void *context, const char *line)
{
    (void)context, (void)line;
}

static void scrub(struct nodes_node *node)
{
    node_management_line(node->node, "scrub", strlen("scrub"), ignore_line, NULL);
    (void)nodes_run(nodes, 20, NULL);
}

TEST(test_wrong_leader_restarts_and_all_report_it_until_a_scrub, set_up, nodes_tear_down)
{
    falsify(leader);
    settle(2 * AGREEMENT_POLL_MS + 1000);
    assert_int_equal(leader->restarts, 1);
    assert_int_equal(follower->restarts + third->restarts, 0);
    assert_true_value_is_served();
    for (struct nodes_node *node = nodes->node + 1; node <= nodes->node + 3; node++) {
        assert_true(has_its_disk(node));
        assert_true(has(node, CONDITION_DIGEST_MISMATCH));
        scrub(node);
        assert_false(has(node, CONDITION_DIGEST_MISMATCH));
    }
}

TEST(test_wrong_digest_is_reported_again_by_a_replay, set_up, nodes_tear_down)
{
    falsify(leader);
    settle(500);
    nodes_power_cut(third);
    nodes_forget_lines(third);
    nodes_power_on(third);
    settle(0);
    assert_true(has(third, CONDITION_DIGEST_MISMATCH));
    assert_true(nodes_said(third, "another digest than the log"));
}

static bool leader_is_contradicted(const struct nodes *all)
{
    (void)all;
    return has(leader, CONDITION_DIGEST_MISMATCH);
}

TEST(test_contradicted_leader_releases_nothing_and_outvotes_nobody, set_up, nodes_tear_down)
{
    nodes_power_cut(third);
    falsify(leader);
    assert_true(nodes_run(nodes, TURNS, leader_is_contradicted));
    const uint64_t released = leader->node->world->committed;
    node_want_checkpoint(leader->node);
    for (unsigned turn = 0; leader->node != NULL; turn++) {
        assert_true(turn < TURNS);
        assert_true(!world_hosting(leader->node->world) ||
                    leader->node->world->committed == released);
        assert_false(store_checkpointing(leader->node->store));
        nodes_turn(nodes);
    }
    settle(3 * AGREEMENT_POLL_MS);
    assert_true(has_its_disk(leader) && has_its_disk(follower));
    assert_true_value_is_served();
}

TEST(test_wrong_follower_rejoins_when_both_others_say_so, set_up, nodes_tear_down)
{
    falsify(follower);
    settle(1000);
    assert_false(has_its_disk(follower));
    assert_int_equal(leader->restarts + third->restarts, 0);
    assert_true_value_is_served();
}

TEST(test_wrong_follower_of_two_is_corrected_by_its_log, set_up, nodes_tear_down)
{
    nodes_power_cut(third);
    falsify(follower);
    settle(3 * AGREEMENT_POLL_MS);
    assert_true(has_its_disk(leader) && has_its_disk(follower));
    assert_true_value_is_served();
}

TEST(test_tie_is_led_by_the_log_and_broken_by_the_third_node, set_up, nodes_tear_down)
{
    nodes_power_cut(third);
    falsify(leader);
    save(leader);
    (void)nodes_run(nodes, 8 * AGREEMENT_POLL_MS, NULL);
    assert_true(has_its_disk(leader) && has_its_disk(follower));
    assert_true(leader->restarts == 1 && follower->restarts <= 1);
    assert_ptr_equal(nodes_host(nodes), follower);
    assert_true_value_is_served();

    assert_int_equal(node_move_request(follower->node, leader->number), 0);
    for (unsigned turn = 0; turn < 3 * AGREEMENT_POLL_MS; turn++) {
        nodes_turn(nodes);
        assert_ptr_not_equal(nodes_host(nodes), leader);
    }
    assert_true_value_is_served();

    nodes_power_on(third);
    settle(2 * AGREEMENT_POLL_MS);
    assert_false(has_its_disk(leader));
    assert_true_value_is_served();
}

TEST(test_scrub_finds_a_flipped_bit_and_the_next_one_clears_the_condition, set_up, nodes_tear_down)
{
    save(follower);
    settle(500);
    follower->fake.frames[PAGE][0] ^= 1;
    scrub(follower);
    assert_true(has(follower, CONDITION_MEMORY_ERRORS));
    assert_int_equal(follower->restarts, 0);
    scrub(follower);
    assert_false(has(follower, CONDITION_MEMORY_ERRORS));
}

int main(void)
{
    return tests_run(NULL, NULL);
}
