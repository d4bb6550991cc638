/* How far nodes are behind, as the group tells it, and how much a start finds in the log. */

#include "consensus/group.h"
#include "tests/unit/support/crypto_set_up.h"
#include "tests/unit/support/group_cluster.h"
#include "tests/unit/support/test.h"

#define MS 1000000ull
#define SLACK_NS (300 * MS) /* messages travel, and a leader hears of them */

static struct cluster *cluster;
static struct cluster_node *leader, *follower;

static int set_up(void **state)
{
    (void)state;
    cluster = cluster_elected(3, 41);
    cluster_submit_some(cluster, 5, 100);
    assert_true(cluster_until(cluster, cluster_agrees, 2000));
    leader = cluster_leader(cluster);
    follower = cluster_follower(cluster, leader, 0);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    cluster_destroy(cluster);
    return 0;
}

static uint64_t told_by_leader_ns(const struct cluster_node *about)
{
    struct group_member_facts member;
    group_member(leader->group, about->number, &member);
    return member.behind_ns;
}

/* What cluster_submit_some does, but whatever the entries cost, the leader stays the same. */
static void submit_for(unsigned ms, uint32_t bytes)
{
    for (unsigned i = 0; i < ms / 10; i++) {
        uint64_t index;
        assert_int_equal(cluster_submit(leader, bytes, &index), STATUS_OK);
        cluster_run(cluster, 10);
    }
}

TEST(test_group_at_rest_nobody_is_behind, set_up, tear_down)
{
    cluster_run(cluster, 10000);
    assert_int_equal(told_by_leader_ns(follower), 0);
    for (unsigned number = 1; number <= cluster->count; number++) {
        struct group_facts facts = cluster_facts(&cluster->nodes[number]);
        assert_int_equal(facts.behind_ns, 0);
        assert_int_equal(facts.unwritten_ns, 0);
        assert_int_equal(facts.recovered_max, 0);
    }
}

TEST(test_group_follower_stores_a_whole_epoch_before_it_applies_parts, set_up, tear_down)
{
    uint64_t first, last;
    const uint64_t epoch = ++cluster->next_epoch;
    assert_int_equal(cluster_submit_part(leader, epoch, 0, 2, 100, &first), STATUS_OK);
    cluster_run(cluster, GROUP_DEFER_MS - 10);
    assert_int_equal(cluster_facts(follower).commit_index, first);
    assert_int_equal(follower->applied_index, first - 1);
    assert_int_equal(cluster_submit_part(leader, epoch, 1, 2, 100, &last), STATUS_OK);
    cluster_run(cluster, 8);
    assert_in_range(follower->applied_index, first, last);
}

TEST(test_group_follower_defers_applying_for_a_bounded_time, set_up, tear_down)
{
    uint64_t first;
    assert_int_equal(cluster_submit_part(leader, ++cluster->next_epoch, 0, 2, 100, &first),
                     STATUS_OK);
    cluster_run(cluster, GROUP_DEFER_MS + 10);
    assert_int_equal(follower->applied_index, first);
}

TEST(test_group_follower_cannot_pause_while_another_node_is_down, set_up, tear_down)
{
    assert_false(group_can_pause(leader->group));
    assert_true(group_can_pause(follower->group));
    cluster_power_cut(cluster_follower(cluster, leader, 1));
    cluster_run(cluster, 10000);
    assert_false(group_can_pause(follower->group));
}

TEST(test_group_leader_tells_how_old_the_state_of_a_follower_is, set_up, tear_down)
{
    cluster_isolate(cluster, follower->number, true);
    cluster_run(cluster, 2000); /* nothing happens: it has everything */
    assert_int_equal(told_by_leader_ns(follower), 0);
    submit_for(4000, 100);
    assert_in_range(told_by_leader_ns(follower), 4000 * MS - SLACK_NS, 4000 * MS + SLACK_NS);
    cluster_isolate(cluster, follower->number, false);
    assert_true(cluster_until(cluster, cluster_agrees, 5000));
    cluster_run(cluster, 100);
    assert_int_equal(told_by_leader_ns(cluster_follower(cluster, leader, 0)), 0);
}

TEST(test_group_leader_knows_it_too_when_its_log_was_cut, set_up, tear_down)
{
    uint64_t lacked = cluster_facts(leader).last_index + 1;
    cluster_isolate(cluster, follower->number, true);
    submit_for(4000, 65536);
    assert_true(leader->superblock.raft_index > lacked);
    assert_in_range(told_by_leader_ns(follower), 4000 * MS - SLACK_NS, 4000 * MS + SLACK_NS);
}

TEST(test_group_follower_whose_disk_stands_tells_so, set_up, tear_down)
{
    follower->stalled_disk = true;
    submit_for(4000, 100);
    assert_in_range(cluster_facts(follower).unwritten_ns, 4000 * MS - SLACK_NS, 4000 * MS);
    assert_in_range(told_by_leader_ns(follower), 4000 * MS - SLACK_NS, 4000 * MS + SLACK_NS);
    follower->stalled_disk = false;
    cluster_run(cluster, 1000);
    assert_int_equal(cluster_facts(follower).unwritten_ns, 0);
}

TEST(test_group_follower_that_does_not_apply_tells_so, set_up, tear_down)
{
    follower->busy = true;
    submit_for(4000, 100);
    assert_in_range(cluster_facts(follower).behind_ns, 4000 * MS - SLACK_NS, 4000 * MS);
    follower->busy = false;
    assert_true(cluster_until(cluster, cluster_agrees, 2000));
    assert_int_equal(cluster_facts(follower).behind_ns, 0);
}

/* -- what a start finds -- */

TEST(test_group_start_tells_how_much_of_the_log_is_applied, set_up, tear_down)
{
    submit_for(1000, 100);
    cluster_power_cut(follower);
    cluster_power_on(follower);
    follower->busy = true;
    cluster_run(cluster, 1000);
    struct group_facts facts = cluster_facts(follower);
    assert_in_range(facts.recovered, 0, 2); /* a barrier asks nobody */
    assert_in_range(facts.recovered_max, 100, 110);
    assert_true(facts.behind_ns > 0);
    follower->busy = false;
    assert_true(cluster_until(cluster, cluster_agrees, 2000));
    cluster_run(cluster, 2);
    assert_int_equal(cluster_facts(follower).recovered_max, 0);
}

/* BOUND: however long it ran, and however little each entry changed. */
TEST(test_group_log_behind_the_checkpoint_is_short, set_up, tear_down)
{
    uint64_t longest = 0;
    for (unsigned i = 0; i < 3 * LOG_REPLAY_ENTRIES / 8; i++) {
        cluster_submit_some(cluster, 8, 64);
        cluster_run(cluster, 1);
        for (unsigned number = 1; number <= cluster->count; number++) {
            uint64_t entries = cluster_facts(&cluster->nodes[number]).replay_entries;
            longest = entries > longest ? entries : longest;
        }
    }
    assert_in_range(longest, LOG_REPLAY_ENTRIES, LOG_REPLAY_ENTRIES + 100);
}

/* BOUND: a checkpoint that does not come is waited for. */
TEST(test_group_has_no_room_for_more_than_a_start_may_find, set_up, tear_down)
{
    leader->auto_checkpoint = false;
    uint64_t first = leader->superblock.raft_index;
    while (group_room(leader->group, 1, 64)) {
        cluster_submit_some(cluster, 1, 64);
        if (cluster_facts(leader).last_index % 16 == 0) {
            cluster_run(cluster, 1);
        }
    }
    assert_int_equal(cluster_facts(leader).last_index - first, LOG_REPLAY_ENTRIES_MAX);
    assert_true(cluster_until(cluster, cluster_agrees, 5000));
    cluster_checkpoint(leader);
    cluster_run(cluster, 2);
    assert_true(group_room(leader->group, 1, 64));
}

/* Returns how many of them the follower has received, although it acknowledges none. */
static uint64_t sent_ahead(unsigned count, uint32_t bytes)
{
    const uint64_t before = cluster_facts(follower).last_index;
    follower->stalled_disk = true;
    for (unsigned i = 0; i < count; i++) {
        cluster_submit_some(cluster, 1, bytes);
        cluster_run(cluster, 1);
    }
    return cluster_facts(follower).last_index - before;
}

TEST(test_group_many_small_entries_are_under_way, set_up, tear_down)
{
    assert_in_range(sent_ahead(600, 1000), 590, 600); /* the last ones are on the link */
}

TEST(test_group_large_entries_under_way_are_bounded_in_bytes, set_up, tear_down)
{
    const uint64_t most = GROUP_INFLIGHT_BYTES_MAX / ENTRY_BODY_BYTES_MAX;
    assert_in_range(sent_ahead(100, ENTRY_BODY_BYTES_MAX), most, most + 1);
}

TEST(test_group_epoch_in_parts_takes_one_flush, set_up, tear_down)
{
    enum { PARTS = 5 };
    const uint64_t before[] = {leader->fake.disk.flushes, follower->fake.disk.flushes};
    uint64_t index = 0;
    for (uint32_t part = 0; part < PARTS; part++) {
        assert_int_equal(cluster_submit_part(leader, 1000, part, PARTS, 60000, &index), STATUS_OK);
        cluster_run(cluster, 2);
    }
    cluster_run(cluster, 10);
    assert_int_equal(cluster_facts(leader).applied_index, index);
    assert_int_equal(leader->fake.disk.flushes - before[0], 1);
    assert_int_equal(follower->fake.disk.flushes - before[1], 1);
}

int main(void)
{
    return tests_run(test_crypto_set_up, NULL);
}
