/* Replication over long, short, slow and lossy paths: Raft, the channels and the kernel's TCP
 * together. All times are virtual. */
#undef _GNU_SOURCE /* its group_member() conflicts with ours */
#define _POSIX_C_SOURCE 200809L

/* Set: slow. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "consensus/group_internal.h"
#include "tests/unit/drivers/path_cluster.h"
#include "tests/unit/support/crypto_set_up.h"

/* The leader keeps two epochs of 2 MiB uncommitted. */
enum { PART_BYTES = 65536, UNCOMMITTED_PARTS = 64 };

static struct path path = {
    .round_trip_ms = 30, .megabits = 1000, .mtu = 1500, .buffer_bytes = 512 << 10};
static struct cluster *cluster;
static struct cluster_node *leader, *follower;

struct result {
    uint64_t kilobytes_per_s; /* committed */
    uint64_t delay_ms;        /* the longest until the follower knew of a commit */
    uint64_t silence_ms;      /* the longest in which the follower had no message */
};

static void start(unsigned count)
{
    cluster = path_cluster_create(count, &path);
    leader = cluster_leader(cluster);
    follower = cluster_follower(cluster, leader, 0);
    path.drop_node = follower->number;
}

static uint64_t larger(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

static void idle(unsigned ms)
{
    while (ms-- > 0) {
        path_cluster_step();
    }
}

static struct result saturate(unsigned ms)
{
    struct result result = {0};
    const uint64_t first = cluster_facts(leader).commit_index;
    uint64_t awaited = first, awaited_ms = 0;
    for (unsigned now_ms = 0; now_ms < ms; now_ms++) {
        const struct group_facts facts = cluster_facts(leader);
        for (uint64_t index = facts.last_index; index < facts.commit_index + UNCOMMITTED_PARTS;) {
            assert_int_equal(cluster_submit(leader, PART_BYTES, &index), STATUS_OK);
        }
        result.delay_ms = larger(result.delay_ms, now_ms - awaited_ms);
        if (cluster_facts(follower).commit_index >= awaited) {
            awaited = facts.commit_index;
            awaited_ms = now_ms;
        }
        const uint64_t silence_ns = follower->fake.now_ns - follower->group->leader_heard_ns;
        result.silence_ms = larger(result.silence_ms, silence_ns / 1000000);
        path_cluster_step();
    }
    assert_true(leader->leads);
    result.kilobytes_per_s = (cluster_facts(leader).commit_index - first) * PART_BYTES / ms;
    print_message("%lu kB/s, delay %lu ms, silence %lu ms, %u overflows\n", result.kilobytes_per_s,
                  result.delay_ms, result.silence_ms, path.overflows);
    return result;
}

static void assert_36_mb_a_second(void)
{
    saturate(600);
    assert_true(saturate(300).kilobytes_per_s >= 36000);
    assert_int_equal(path.overflows, 0);
}

static void test_paths_three_busy_nodes_commit_36_mb_a_second_at_30_ms(void)
{
    path.busy_ms = 3;
    start(3);
    assert_36_mb_a_second();
}

static void test_paths_five_nodes_commit_36_mb_a_second_at_30_ms(void)
{
    start(5);
    assert_36_mb_a_second();
}

/* A ring that overlapped another would alter messages, which ends links. */
static void test_paths_full_links_share_their_memory_with_new_peers(void)
{
    start(5);
    path_cluster_link(node_set_up_to(leader->number <= 3 ? 3 : 2) | node_set_of(leader->number));
    idle(3000);
    path.links_ended = 0;
    (void)saturate(400);
    path_cluster_link(node_set_up_to(5));
    (void)saturate(500);
    assert_int_equal(path.links_ended, 0);
    FOR_EACH_NODE (peer, node_set_up_to(5) & ~node_set_of(leader->number)) {
        assert_true(peers_is_up(leader->peers, peer, PEERS_LANE_RAFT));
        assert_true(peers_is_up(leader->peers, peer, PEERS_LANE_BULK));
    }
}

static void test_paths_window_follows_a_path_that_becomes_longer(void)
{
    path.round_trip_ms = 0;
    path.mtu = 9000;
    start(2);
    path.round_trip_ms = 30;
    idle(5000);
    assert_36_mb_a_second();
}

static void test_paths_timeout_does_not_limit_the_window_for_ever(void)
{
    start(2);
    group_stand_late(follower->group, true);
    path.drop_frames = 100;
    uint64_t index = 0;
    assert_int_equal(cluster_submit(leader, PART_BYTES, &index), STATUS_OK);
    idle(20);
    path.drop_frames = 0;
    idle(6000);
    leader->lost_count = 0; /* it had no majority during the timeout */
    assert_36_mb_a_second();
}

static void test_paths_link_begins_with_ten_segments(void)
{
    start(2);
    saturate(path.round_trip_ms - 1);
    assert_in_range(path.full_frames, 10, 15); /* heartbeats have added to the window */
}

static void test_paths_short_path_is_full_and_delays_heartbeats_little(void)
{
    path.round_trip_ms = 0;
    path.megabits = 100;
    start(2);
    const struct result result = saturate(1000);
    assert_true(result.kilobytes_per_s >= 11000);
    assert_true(result.delay_ms <= 40);
}

/* A part takes 55 ms here. The round trip is measured again twice, under load. */
static void test_paths_slow_path_is_full_and_its_queue_stays_short(void)
{
    path.megabits = 10;
    start(2);
    saturate(2000);
    const struct result result = saturate(10000);
    assert_true(result.kilobytes_per_s >= 1100);
    assert_true(result.delay_ms <= 160);
    assert_true(result.silence_ms < CLUSTER_ELECTION_MS);
}

static void test_paths_burst_of_losses_is_repaired_without_a_timeout(void)
{
    start(2);
    saturate(500);
    path.drop_frames = 100;
    assert_true(saturate(400).silence_ms < CLUSTER_ELECTION_MS);
    assert_int_equal(path.drop_frames, 0);
}

static void test_paths_small_buffer_overflows_without_an_election(void)
{
    path.megabits = 100;
    path.buffer_bytes = 64 << 10;
    start(3);
    assert_true(saturate(2000).kilobytes_per_s >= 4000);
    assert_true(path.overflows > 0);
}

static void test_paths_sender_that_resumes_does_not_send_its_window_at_once(void)
{
    path.megabits = 300;
    start(2);
    saturate(600);
    idle(300);
    saturate(100);
    assert_int_equal(path.overflows, 0);
}

struct scenario {
    void (*run)(void);
};

static void run_in_child(void **state)
{
    const struct scenario *scenario = *state;
    fflush(NULL);
    const pid_t child = fork();
    if (child == 0) {
        setenv("CMOCKA_TEST_ABORT", "1", 1);
        scenario->run();
        assert_int_equal(leader->lost_count, 0);
        assert_int_equal(path.links_ended, 0);
        _exit(0);
    }
    int status = -1;
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
}

#define SCENARIO(function)                                      \
    {                                                           \
#function, run_in_child, NULL, NULL, &(struct scenario) \
        {                                                       \
            function                                            \
        }                                                       \
    }

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        SCENARIO(test_paths_three_busy_nodes_commit_36_mb_a_second_at_30_ms),
        SCENARIO(test_paths_five_nodes_commit_36_mb_a_second_at_30_ms),
        SCENARIO(test_paths_full_links_share_their_memory_with_new_peers),
        SCENARIO(test_paths_window_follows_a_path_that_becomes_longer),
        SCENARIO(test_paths_timeout_does_not_limit_the_window_for_ever),
        SCENARIO(test_paths_link_begins_with_ten_segments),
        SCENARIO(test_paths_short_path_is_full_and_delays_heartbeats_little),
        SCENARIO(test_paths_slow_path_is_full_and_its_queue_stays_short),
        SCENARIO(test_paths_burst_of_losses_is_repaired_without_a_timeout),
        SCENARIO(test_paths_small_buffer_overflows_without_an_election),
        SCENARIO(test_paths_sender_that_resumes_does_not_send_its_window_at_once),
    };
    if (argc > 1) {
        cmocka_set_test_filter(argv[1]);
    }
    return cmocka_run_group_tests(tests, test_crypto_set_up, NULL);
}
