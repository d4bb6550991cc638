/* Catch-up, the giver's side: what it offers and when, what it holds meanwhile, whom it serves, what it does about its own disk. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "tests/unit/replicate/catchup_pair.h"

static void test_catchup_brings_a_blank_node_to_the_checkpoint(void **state)
{
    (void)state;
    catchup_send_snapshot(leader->catchup, raft_id_of(FOLLOWER));
    assert_true(run(5000) < 5000);
    assert_int_equal(follower->installed_calls, 1);
    assert_int_equal(follower->group.installs, 1);
    assert_int_equal(follower->group.installed.last_index, 101);
    assert_int_equal(follower->group.installed.last_term, 3);
    assert_int_equal(follower->group.installed.leader_id, raft_id_of(LEADER));
    assert_int_equal(follower->group.installed.term, 5);
    assert_int_equal(follower->group.installed.member_count, 1);
    fill_and_compare();
    assert_null(store_pinned(leader->store));
    struct catchup_facts facts;
    catchup_facts(leader->catchup, &facts);
    assert_int_equal(facts.pages_sent, 600);
    assert_int_equal(facts.manifests_sent, 1);
}

static void test_catchup_of_an_empty_world_works(void **state)
{
    (void)state;
    image_clear(leader->image);
    make_checkpoint(leader);
    catchup_send_snapshot(leader->catchup, raft_id_of(FOLLOWER));
    assert_true(run(1000) < 1000);
    assert_int_equal(follower->installed_calls, 1);
    fill_and_compare();
}

static void test_catchup_moves_only_what_differs(void **state)
{
    (void)state;
    catchup_send_snapshot(leader->catchup, raft_id_of(FOLLOWER));
    run(5000);
    struct catchup_facts before;
    catchup_facts(follower->catchup, &before);
    write_page(leader, 6, 77);
    write_page(leader, 7, 78);
    make_checkpoint(leader);
    leader->fake.now_ns += CATCHUP_AGAIN_MS * MS;
    catchup_send_snapshot(leader->catchup, raft_id_of(FOLLOWER));
    assert_true(run(5000) < 5000);
    struct catchup_facts facts;
    catchup_facts(leader->catchup, &facts);
    assert_int_equal(facts.pages_sent, 602);
    catchup_facts(follower->catchup, &facts);
    assert_int_equal(facts.outlines_received, before.outlines_received == 0 ? 0 : before.outlines_received + STORE_LEVELS_MAX);
    assert_int_equal(follower->installed_calls, 2);
    fill_and_compare();
}

static bool next_transfer_has_a_quota(uint64_t after_ms)
{
    write_page(leader, 6, (uint32_t)leader->epoch + 77);
    make_checkpoint(leader);
    leader->fake.now_ns += after_ms * MS;
    catchup_send_snapshot(leader->catchup, raft_id_of(FOLLOWER));
    turn();
    const bool has_quota = catchup_write_quota(leader->catchup, node_set_of(FOLLOWER)) != 0;
    assert_int_equal(catchup_write_quota(leader->catchup, 0), 0); /* if it were a spare */
    assert_true(run(5000) < 5000);
    assert_int_equal(catchup_write_quota(leader->catchup, node_set_of(FOLLOWER)), 0);
    return has_quota;
}

static void test_catchup_that_is_outrun_twice_throttles_writers(void **state)
{
    (void)state;
    assert_false(next_transfer_has_a_quota(CATCHUP_AGAIN_MS));
    assert_false(next_transfer_has_a_quota(CATCHUP_AGAIN_MS));
    assert_true(next_transfer_has_a_quota(CATCHUP_AGAIN_MS));
    assert_false(next_transfer_has_a_quota(CATCHUP_LINGER_MS));
}

static void test_catchup_repeated_wish_does_nothing(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 50; i++) {
        catchup_send_snapshot(leader->catchup, raft_id_of(FOLLOWER));
        turn();
    }
    struct catchup_facts facts;
    catchup_facts(leader->catchup, &facts);
    assert_int_equal(facts.manifests_sent, 1);
}

static void test_catchup_offers_nothing_just_after_a_transfer_and_again_later(void **state)
{
    (void)state;
    catchup_send_snapshot(leader->catchup, raft_id_of(FOLLOWER));
    run(5000);
    struct catchup_facts facts;
    for (unsigned i = 0; i < CATCHUP_AGAIN_MS - 10u; i++) {
        catchup_send_snapshot(leader->catchup, raft_id_of(FOLLOWER));
        turn();
    }
    catchup_facts(leader->catchup, &facts);
    assert_int_equal(facts.manifests_sent, 1);
    for (unsigned i = 0; i < 100; i++) {
        catchup_send_snapshot(leader->catchup, raft_id_of(FOLLOWER));
        turn();
    }
    catchup_facts(leader->catchup, &facts);
    assert_int_equal(facts.manifests_sent, 2);
}

static void test_catchup_for_another_incarnation_or_absent_peer_starts_nothing(void **state)
{
    (void)state;
    catchup_send_snapshot(leader->catchup, raft_id_make(FOLLOWER, 5));
    catchup_send_snapshot(leader->catchup, raft_id_make(77, 5));
    catchup_send_snapshot(leader->catchup, raft_id_of(LEADER));
    turn();
    assert_true(quiet(leader));
    leader->peers.up = false;
    catchup_send_snapshot(leader->catchup, raft_id_of(FOLLOWER));
    turn();
    assert_true(quiet(leader));
    assert_null(store_pinned(leader->store));
}

static void test_catchup_holds_the_log_and_lets_it_go(void **state)
{
    (void)state;
    catchup_send_snapshot(leader->catchup, raft_id_of(FOLLOWER));
    turn();
    assert_int_equal(leader->group.held, 101);
    assert_non_null(store_pinned(leader->store));
    run(5000);
    assert_int_equal(leader->group.held, 101);
    leader->fake.now_ns += CATCHUP_LINGER_MS * MS;
    assert_true(catchup_deadline_ns(leader->catchup) <= leader->fake.now_ns);
    tick(leader);
    assert_int_equal(leader->group.held, 0);
    assert_int_equal(catchup_deadline_ns(leader->catchup), UINT64_MAX);
}

static void test_catchup_dead_puller_releases_the_pin(void **state)
{
    (void)state;
    catchup_send_snapshot(leader->catchup, raft_id_of(FOLLOWER));
    for (unsigned i = 0; i < 20; i++) {
        leader->fake.now_ns += MS;
        tick(leader);
    }
    clear_wire(&leader->peers);
    assert_non_null(store_pinned(leader->store));
    leader->fake.now_ns += CATCHUP_IDLE_MS * MS;
    tick(leader);
    assert_null(store_pinned(leader->store));
    assert_true(quiet(leader));
}

static void test_catchup_lost_leadership_stops_serving(void **state)
{
    (void)state;
    catchup_send_snapshot(leader->catchup, raft_id_of(FOLLOWER));
    for (unsigned i = 0; i < 30; i++) {
        turn();
    }
    catchup_stop_serving(leader->catchup);
    assert_null(store_pinned(leader->store));
    assert_true(quiet(leader));
    turn();
    assert_int_equal(leader->group.held, 0);
}

static void test_catchup_yielded_pin_lets_the_next_manifest_continue(void **state)
{
    (void)state;
    begin_transfer(100);
    catchup_yield_pin(leader->catchup);
    turn();
    catchup_send_snapshot(leader->catchup, raft_id_of(FOLLOWER));
    assert_true(run(5000) < 5000);
    assert_int_equal(follower->installed_calls, 1);
    struct catchup_facts facts;
    catchup_facts(follower->catchup, &facts);
    assert_int_equal(facts.pages_received, 600);
    fill_and_compare();
}

/* A disk that takes its time. */
static enum status (*quick_read)(void *context, struct block_request *request);
static uint64_t reading_ns;

static enum status slow_read(void *context, struct block_request *request)
{
    leader->fake.now_ns += 2 * MS;
    reading_ns += 2 * MS;
    return quick_read(context, request);
}

static struct catchup_load busy_world(void *context)
{
    (void)context;
    return (struct catchup_load){.is_runnable = true};
}

/* Both nodes' loops take 10 us. The follower's disk completes a request in each `disk_turns`. */
static void run_at_full_speed(unsigned disk_turns)
{
    catchup_send_snapshot(leader->catchup, raft_id_of(FOLLOWER));
    leader->catchup->pace.doublings = CATCHUP_DOUBLINGS_MAX;
    for (unsigned turns = 0; follower->installed_calls == 0; turns++) {
        assert_true(turns < 100000);
        leader->fake.now_ns += MS / 100;
        follower->fake.now_ns += MS / 100;
        tick(leader);
        catchup_tick(follower->catchup);
        if (turns % disk_turns == 0) {
            tick(follower);
        }
        while (leader->peers.count > 0) {
            assert_int_equal(deliver(leader, follower), STATUS_OK);
        }
        while (follower->peers.count > 0) {
            assert_int_equal(deliver(follower, leader), STATUS_OK);
        }
    }
}

static void test_catchup_from_a_fast_disk_waits_for_no_timer(void **state)
{
    (void)state;
    image_clear(leader->image);
    const uint64_t began_ns = leader->fake.now_ns;
    run_at_full_speed(1);
    assert_in_range(leader->fake.now_ns - began_ns, 0, 600 * CATCHUP_PAGE_NS / 8);
}

static void test_catchup_to_a_slow_disk_sends_no_page_twice(void **state)
{
    (void)state;
    run_at_full_speed(200);
    assert_int_equal(leader->catchup->facts.pages_sent, follower->catchup->facts.pages_received);
}

static void test_catchup_slow_disk_takes_a_third_of_the_servers_time(void **state)
{
    (void)state;
    leader->catchup->config.load = busy_world;
    quick_read = leader->fake.machine.block_submit;
    leader->fake.machine.block_submit = slow_read;
    reading_ns = 0;
    image_clear(leader->image); /* as if all pages had changed since */
    uint64_t began_ns = leader->fake.now_ns;
    catchup_send_snapshot(leader->catchup, raft_id_of(FOLLOWER));
    assert_true(run(50000) < 50000);
    assert_int_equal(follower->installed_calls, 1);
    assert_true(reading_ns >= 600 * 2 * MS);
    uint64_t step_ns = 2 * CATCHUP_PAGES_MAX * 2 * MS;
    assert_true((reading_ns - step_ns) * CATCHUP_PACE <= leader->fake.now_ns - began_ns);
}

static void test_catchup_reads_no_page_that_memory_still_has(void **state)
{
    (void)state;
    quick_read = leader->fake.machine.block_submit;
    leader->fake.machine.block_submit = slow_read;
    reading_ns = 0;
    catchup_send_snapshot(leader->catchup, raft_id_of(FOLLOWER));
    assert_true(run(5000) < 5000);
    assert_int_equal(reading_ns, 0);
    fill_and_compare();
}

static void test_catchup_waits_for_a_silent_disk_and_goes_on(void **state)
{
    (void)state;
    uint64_t digest = image_digest(leader->image);
    image_clear(leader->image);
    begin_transfer(100);
    leader->fake.disk.silent = true;
    run(CATCHUP_IDLE_MS / 2);
    assert_int_equal(follower->installed_calls, 0);
    assert_non_null(store_pinned(leader->store));
    leader->fake.disk.silent = false;
    assert_true(run(5000) < 5000);
    assert_int_equal(follower->installed_calls, 1);
    struct catchup_facts facts;
    catchup_facts(leader->catchup, &facts);
    assert_int_equal(facts.manifests_sent, 1);
    uint32_t page;
    assert_int_equal(fill_all(&follower->fake, follower->store, follower->image, &page), STATUS_OK);
    assert_int_equal(image_digest(follower->image), digest);
}

static void test_catchup_page_that_the_disk_lost_comes_from_memory(void **state)
{
    (void)state;
    fake_disk_flip(&leader->fake, leader->store == NULL ? 0 : disk_store_offset(DISK) + 10 * PAGE + 5, 2);
    catchup_send_snapshot(leader->catchup, raft_id_of(FOLLOWER));
    assert_true(run(5000) < 5000);
    assert_int_equal(follower->installed_calls, 1);
    fill_and_compare();
}

static void test_catchup_page_that_is_nowhere_ends_the_transfer(void **state)
{
    (void)state;
    for (uint32_t block = 0; block < 600; block++) {
        fake_disk_flip(&leader->fake, disk_store_offset(DISK) + block * PAGE + 5, 2);
    }
    image_clear(leader->image);
    catchup_send_snapshot(leader->catchup, raft_id_of(FOLLOWER));
    for (unsigned i = 0; i < 100; i++) {
        turn();
    }
    assert_true(quiet(leader));
    assert_int_equal(follower->installed_calls, 0);
    assert_null(store_pinned(leader->store));
}

/* DURABLE: an idle world writes no checkpoint of its own accord, so a page that cannot be given would have kept the other node out for ever. */
static void test_catchup_page_that_rotted_and_has_changed_asks_for_a_new_checkpoint_and_waits_for_it(void **state)
{
    (void)state;
    fake_disk_flip(&leader->fake, disk_store_offset(DISK) + 10 * PAGE + 5, 2);
    for (uint32_t page = 0; page < 600; page++) {
        write_page(leader, page * 3, page + 7);
    }
    struct delta_writer delta;
    delta_writer_init(&delta, leader->delta_buffer, DELTA_BYTES_MAX);
    image_freeze(leader->image, &delta, (struct image_hot){0});
    assert_true(image_capture_step(leader->image, UINT32_MAX));
    image_commit(leader->image);
    struct catchup_facts facts;
    for (unsigned i = 0; i < CATCHUP_AGAIN_MS; i++) {
        catchup_send_snapshot(leader->catchup, raft_id_of(FOLLOWER)); /* as the group does with each heartbeat */
        turn();
    }
    catchup_facts(leader->catchup, &facts);
    assert_int_equal(facts.manifests_sent, 1);
    assert_int_equal(leader->wanted_checkpoints, 1);
    make_checkpoint(leader);
    for (unsigned i = 0; i < 5000 && follower->installed_calls == 0; i++) {
        catchup_send_snapshot(leader->catchup, raft_id_of(FOLLOWER));
        turn();
    }
    assert_int_equal(follower->installed_calls, 1);
    fill_and_compare();
}

/* Peer `peer` asks for pages under transfer `id`; the wire holds nothing else. */
static void want_pages(unsigned peer, uint64_t id, uint32_t request)
{
    struct catchup_want want = {.id = id, .request = request, .count = CATCHUP_PAGES_MAX};
    for (uint32_t i = 0; i < CATCHUP_PAGES_MAX; i++) {
        want.pages[i] = i * 3;
    }
    const struct peers_message message = {.type = CATCHUP_WANT, .header = (const uint8_t *)&want, .header_bytes = sizeof want};
    assert_int_equal(catchup_message(leader->catchup, peer, &message), STATUS_OK);
}

static void test_catchup_peers_are_served_in_turn(void **state)
{
    (void)state;
    enum { OTHER = 3 };
    uint64_t id[OTHER + 1] = {0};
    unsigned answers[OTHER + 1] = {0};
    for (unsigned peer = FOLLOWER; peer <= OTHER; peer++) {
        leader->peers.hello.raft_id = raft_id_of(peer);
        catchup_send_snapshot(leader->catchup, raft_id_of(peer));
        for (unsigned i = 0; i < 20; i++) {
            leader->fake.now_ns += MS;
            tick(leader);
            for (size_t at = 0; at < leader->peers.count; at++) {
                if (leader->peers.queue[at].type == CATCHUP_OFFER) {
                    memcpy(&id[peer], leader->peers.queue[at].header, sizeof id[peer]);
                }
            }
            clear_wire(&leader->peers);
        }
        assert_true(id[peer] != 0);
    }
    for (unsigned i = 0; i < 200; i++) {
        for (unsigned peer = FOLLOWER; peer <= OTHER; peer++) {
            want_pages(peer, id[peer], i % CATCHUP_REQUESTS_MAX);
        }
        leader->fake.now_ns += MS;
        tick(leader);
        for (size_t at = 0; at < leader->peers.count; at++) {
            assert_int_equal(leader->peers.queue[at].type, CATCHUP_PAGES);
            uint64_t whose;
            memcpy(&whose, leader->peers.queue[at].header, sizeof whose);
            answers[whose == id[OTHER] ? OTHER : FOLLOWER]++;
        }
        clear_wire(&leader->peers);
    }
    assert_true(answers[FOLLOWER] >= 10);
    assert_in_range(answers[OTHER], answers[FOLLOWER] - 1, answers[FOLLOWER] + 1);
}

static void test_catchup_unreadable_page_ends_the_transfer_and_the_next_one_goes_on(void **state)
{
    (void)state;
    assert_int_equal(fill_restart(&leader->fake, leader->store, leader->image), STATUS_OK);
    leader->fake.disk.read_error_at = disk_store_offset(DISK) + 400 * PAGE;
    for (unsigned installs = 0; installs < 2; installs++) {
        catchup_send_snapshot(leader->catchup, raft_id_of(FOLLOWER));
        assert_true(run(5000) < 5000);
        assert_int_equal(follower->installed_calls, installs);
        leader->fake.disk.read_error_at = UINT64_MAX;
        leader->fake.now_ns += CATCHUP_AGAIN_MS * MS;
    }
    struct catchup_facts facts;
    catchup_facts(follower->catchup, &facts);
    assert_int_equal(facts.pages_received, 600);
    fill_and_compare();
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, pair_set_up, pair_tear_down)
    const struct CMUnitTest tests[] = {
        TEST(test_catchup_brings_a_blank_node_to_the_checkpoint),
        TEST(test_catchup_of_an_empty_world_works),
        TEST(test_catchup_moves_only_what_differs),
        TEST(test_catchup_that_is_outrun_twice_throttles_writers),
        TEST(test_catchup_repeated_wish_does_nothing),
        TEST(test_catchup_offers_nothing_just_after_a_transfer_and_again_later),
        TEST(test_catchup_for_another_incarnation_or_absent_peer_starts_nothing),
        TEST(test_catchup_holds_the_log_and_lets_it_go),
        TEST(test_catchup_dead_puller_releases_the_pin),
        TEST(test_catchup_lost_leadership_stops_serving),
        TEST(test_catchup_yielded_pin_lets_the_next_manifest_continue),
        TEST(test_catchup_from_a_fast_disk_waits_for_no_timer),
        TEST(test_catchup_to_a_slow_disk_sends_no_page_twice),
        TEST(test_catchup_slow_disk_takes_a_third_of_the_servers_time),
        TEST(test_catchup_waits_for_a_silent_disk_and_goes_on),
        TEST(test_catchup_reads_no_page_that_memory_still_has),
        TEST(test_catchup_page_that_the_disk_lost_comes_from_memory),
        TEST(test_catchup_page_that_is_nowhere_ends_the_transfer),
        TEST(test_catchup_page_that_rotted_and_has_changed_asks_for_a_new_checkpoint_and_waits_for_it),
        TEST(test_catchup_peers_are_served_in_turn),
        TEST(test_catchup_unreadable_page_ends_the_transfer_and_the_next_one_goes_on),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
