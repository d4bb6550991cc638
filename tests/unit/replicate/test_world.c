/* A host and a standby, joined by hand: GATE, BOUND, IDLE and RING of replicate/world. Where both have to be the same: test_world_one_story.c. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "include/abi/backlog.h"
#include "include/abi/cluster.h"
#include "include/abi/rings.h"
#include "replicate/limits.h"
#include "replicate/world/world_internal.h"
#include "replicate/world/world_paging.h"
#include "tests/unit/support/world_sides.h"

static bool wait_call(struct side *side, uint64_t deadline)
{
    uint64_t result;
    const uint64_t arguments[4] = {deadline, side_facts(side).resumed, 0, 0};
    return world_call(side->world, ABI_CALL_WAIT, arguments, &result);
}

static void produce_frame(struct side *side, uint32_t count, uint8_t last)
{
    struct abi_frame_slot slot = {.bytes = 60};
    struct abi_ring_state ring;
    slot.frame[59] = last;
    assert_true(side_poke(side, ABI_TRANSMIT_ADDRESS + (uint64_t)(count % ABI_FRAME_SLOTS) * ABI_FRAME_SLOT_BYTES, &slot, sizeof slot));
    assert_int_equal(image_read(world_image(side->world), ABI_RING_STATE_ADDRESS - ABI_WORLD_BASE, &ring, sizeof ring), STATUS_OK);
    ring.transmit_produced = count + 1;
    assert_true(side_poke(side, ABI_RING_STATE_ADDRESS, &ring, sizeof ring));
}

static void test_world_output_waits_for_the_commit_of_its_epoch(void **state)
{
    struct sides *sides = *state;
    struct side *host = &sides->side[0];
    sides_born(sides);
    produce_frame(host, 0, 9);
    side_settle(host);
    assert_int_equal(side_facts(host).in_flight, 1);
    sides_pass(sides, 1000);
    side_settle(host);
    assert_int_equal(sides->frames_sent, 0);
    sides_commit(sides, host, &sides->side[1], SIDES_LOG_MAX);
    assert_int_equal(sides->frames_sent, 1);
    assert_int_equal(sides->last_frame_byte, 9);
}

static void test_world_is_woken_by_a_step_of_the_wall_clock_but_not_by_slewing(void **state)
{
    struct sides *sides = *state;
    struct side *host = &sides->side[0];
    sides_born(sides);
    world_real_time(host->world, CLOCK_REAL_NS_MIN);
    (void)wait_call(host, 0);
    assert_false(wait_call(host, UINT64_MAX));
    world_real_time(host->world, world_wall_clock_ns(host->world) + 1000000);
    assert_false(world_runnable(host->world));
    world_real_time(host->world, world_wall_clock_ns(host->world) + 5000000000);
    assert_true(world_runnable(host->world));
}

/* BOUND, and nothing polls: a full ring is waited for, and the wait ends by itself. */
static void test_world_that_filled_its_ring_is_woken_when_a_quarter_is_free(void **state)
{
    struct sides *sides = *state;
    struct side *host = &sides->side[0], *standby = &sides->side[1];
    const uint32_t ends[] = {ABI_FRAME_SLOTS_LOW - 1, ABI_FRAME_SLOTS_LOW, ABI_FRAME_SLOTS}; /* of three epochs */
    struct abi_info info;
    sides_born(sides);
    for (uint32_t count = 0, i = 0; i < 3; i++) {
        for (; count < ends[i]; count++) {
            produce_frame(host, count, 1);
        }
        sides_pass(sides, 10);
        side_settle(host);
    }
    while (wait_call(host, UINT64_MAX)) {
    }
    sides_commit(sides, host, standby, 1);
    assert_int_equal(sides->frames_sent, ends[0]);
    assert_false(world_runnable(host->world));
    sides_commit(sides, host, standby, 1);
    assert_int_equal(sides->frames_sent, ends[1]);
    assert_true(world_runnable(host->world));
    assert_true(wait_call(host, UINT64_MAX));
    assert_int_equal(image_read(world_image(host->world), ABI_INFO_ADDRESS - ABI_WORLD_BASE, &info, sizeof info), STATUS_OK);
    assert_int_equal(info.transmit_released, ends[1]);
}

static void test_world_takeover_sends_again_what_its_image_does_not_call_released(void **state)
{
    struct sides *sides = *state;
    struct side *host = &sides->side[0], *standby = &sides->side[1];
    sides_born(sides);
    produce_frame(host, 0, 9);
    side_settle(host);
    sides_commit(sides, host, standby, SIDES_LOG_MAX);
    world_step_down(host->world);
    world_host(standby->world);
    side_settle(standby);
    assert_int_equal(sides->frames_sent, 1);
    sides_commit(sides, standby, host, SIDES_LOG_MAX);
    assert_int_equal(sides->frames_sent, 2);
    assert_int_equal(sides->last_frame_byte, 9);
    assert_int_equal(side_facts(standby).resumed, 2);
}

static const struct boot_ssh keys_of_ssh = {.host_seed = {1, 2, 3}, .owner_key = {4, 5, 6}};

static void assert_told_ssh(struct side *side, const struct boot_ssh *ssh)
{
    struct abi_info info = side_info(side);
    assert_memory_equal(info.ssh_host_seed, ssh->host_seed, sizeof info.ssh_host_seed);
    assert_memory_equal(info.ssh_owner_key, ssh->owner_key, sizeof info.ssh_owner_key);
}

static void test_world_is_told_the_keys_of_ssh_at_its_birth(void **state)
{
    struct sides *sides = *state;
    world_set_ssh(sides->side[0].world, &keys_of_ssh);
    sides_born(sides);
    assert_told_ssh(&sides->side[0], &keys_of_ssh);
    assert_told_ssh(&sides->side[1], &keys_of_ssh);
}

/* An address may change after the birth: it is told at each resume. */
static void test_world_is_told_its_network_when_it_is_resumed(void **state)
{
    struct sides *sides = *state;
    struct side *old = &sides->side[0], *new = &sides->side[1];
    static const struct boot_network network = {.world_netmask = {255, 255, 0, 0},
                                                .world_gateway = {192, 168, 0, 1},
                                                .world_resolver = {192, 168, 0, 2},
                                                .history = 7};
    sides_born(sides);
    struct abi_info before = side_info(old);
    world_set_network(new->world, &network);
    world_step_down(old->world);
    world_host(new->world);
    struct abi_info info = side_info(new);
    assert_memory_equal(info.address, before.address, sizeof info.address);
    assert_memory_equal(info.netmask, network.world_netmask, sizeof info.netmask);
    assert_memory_equal(info.gateway, network.world_gateway, sizeof info.gateway);
    assert_memory_equal(info.resolver, network.world_resolver, sizeof info.resolver);
    assert_int_equal(info.history, network.history);
}

/* What the former history had said and nobody released may have left there. Elsewhere it is released again: test above. */
static void test_world_in_another_history_does_not_say_again_what_it_had_said(void **state)
{
    struct sides *sides = *state;
    struct side *old = &sides->side[0], *new = &sides->side[1];
    static const struct boot_network network = {.history = 7};
    sides_born(sides);
    produce_frame(old, 0, 9);
    side_settle(old);
    sides_commit(sides, old, new, SIDES_LOG_MAX);
    uint64_t sent = sides->frames_sent;
    uint64_t wall_ns = world_committed_record(new->world)->wall_clock_ns;
    world_set_network(new->world, &network);
    world_step_down(old->world);
    world_host(new->world);
    sides_pass(sides, 1000);
    side_settle(new);
    sides_commit(sides, new, old, SIDES_LOG_MAX);
    assert_int_equal(sides->frames_sent, sent);
    assert_int_equal(side_info(new).history_from_ns, wall_ns);
    produce_frame(new, 1, 10);
    side_settle(new);
    sides_commit(sides, new, old, SIDES_LOG_MAX);
    assert_int_equal(sides->frames_sent, sent + 1);
    assert_int_equal(sides->last_frame_byte, 10);
}

/* A cluster that is older than its keys, and one of several releases: who knows none takes none away. */
static void test_world_learns_the_keys_of_ssh_when_it_is_resumed_and_keeps_them(void **state)
{
    struct sides *sides = *state;
    struct side *old = &sides->side[0], *new = &sides->side[1];
    static const struct boot_ssh none;
    sides_born(sides);
    assert_told_ssh(old, &none);
    world_set_ssh(new->world, &keys_of_ssh);
    world_step_down(old->world);
    world_host(new->world);
    sides_pass(sides, 1000);
    side_settle(new);
    sides_commit(sides, new, old, SIDES_LOG_MAX);
    assert_told_ssh(new, &keys_of_ssh);
    assert_told_ssh(old, &keys_of_ssh);
    world_step_down(new->world);
    world_host(old->world);
    side_settle(old);
    assert_told_ssh(old, &keys_of_ssh);
}

static void test_world_idle_closes_no_epoch(void **state)
{
    struct sides *sides = *state;
    struct side *host = &sides->side[0];
    sides_born(sides);
    while (wait_call(host, UINT64_MAX)) {
    }
    uint32_t before = sides->log_count;
    for (unsigned i = 0; i < 100; i++) {
        sides_pass(sides, 100);
        side_settle(host);
    }
    assert_int_equal(sides->log_count, before);
    assert_false(world_runnable(host->world));
    assert_int_equal(world_deadline_ns(host->world), UINT64_MAX);
}

static void assert_age_after_input(struct sides *sides, bool has_programs, const uint8_t frame[80],
                                   unsigned age_ms)
{
    struct side *host = &sides->side[0];
    sides_born(sides);
    if (has_programs) {
        host->world->record.abi_version = ABI_VERSION_PROGRAMS;
    }
    while (wait_call(host, UINT64_MAX)) {
    }
    world_frame_received(host->world, frame, 80);
    assert_true(world_runnable(host->world));
    assert_true(wait_call(host, UINT64_MAX));
    assert_true(side_poke(host, side_heap(host), "x", 1));
    struct abi_ring_state ring = {.receive_consumed = 1};
    assert_true(side_poke(host, ABI_RING_STATE_ADDRESS, &ring, sizeof ring));
    assert_false(wait_call(host, UINT64_MAX));
    sides_pass(sides, age_ms / 2);
    side_settle(host);
    assert_int_equal(side_facts(host).in_flight, 0);
    sides_pass(sides, age_ms / 2);
    side_settle(host);
    assert_int_equal(side_facts(host).in_flight, 1);
}

static void test_world_that_waits_with_dirty_pages_closes_the_epoch_after_the_age(void **state)
{
    assert_age_after_input(*state, false, (const uint8_t[80]){1}, WAITING_DIRTY_AGE_MS);
}

static void test_world_of_programs_waits_longer_after_input(void **state)
{
    assert_age_after_input(*state, true, (const uint8_t[80]){1}, HEARD_DIRTY_AGE_MS);
}

/* A segment over IPv4, with four bytes of options in each header. */
#define SEGMENT(flags, data_bytes)                                                      \
    (const uint8_t[80])                                                                 \
    {                                                                                   \
        [12] = 8, [14] = 0x46, [17] = 48 + (data_bytes), [23] = 6, [50] = 0x60, [51] = (flags) \
    }

static void test_world_bare_ack_does_not_end_an_epoch_early(void **state)
{
    assert_age_after_input(*state, true, SEGMENT(0x10, 0), QUIET_DIRTY_AGE_MS);
}

static void test_world_bare_ack_over_ipv6_does_not_end_an_epoch_early(void **state)
{
    const uint8_t frame[80] = {[12] = 0x86, 0xdd, 0x60, [19] = 20, 6, [66] = 0x50, 0x10};
    assert_age_after_input(*state, true, frame, QUIET_DIRTY_AGE_MS);
}

static void test_world_request_after_a_bare_ack_gets_time_for_its_reply(void **state)
{
    struct sides *sides = *state;
    struct side *host = &sides->side[0];
    sides_born(sides);
    host->world->record.abi_version = ABI_VERSION_PROGRAMS;
    while (wait_call(host, UINT64_MAX)) {
    }
    world_frame_received(host->world, SEGMENT(0x10, 0), 80);
    sides_pass(sides, 2 * RUNNING_DIRTY_AGE_MS);
    world_frame_received(host->world, SEGMENT(0x10, 1), 80);
    side_settle(host);
    assert_int_equal(side_facts(host).in_flight, 0);
}

static void test_world_ack_with_data_is_input(void **state)
{
    assert_age_after_input(*state, true, SEGMENT(0x10, 1), HEARD_DIRTY_AGE_MS);
}

static void test_world_ack_with_fin_is_input(void **state)
{
    assert_age_after_input(*state, true, SEGMENT(0x11, 0), HEARD_DIRTY_AGE_MS);
}

/* A world of programs as servers are at rest: it wakes every 100 ms, looks round, and sleeps. */
static void test_world_whose_programs_only_wake_and_sleep_closes_an_epoch_a_second(void **state)
{
    struct sides *sides = *state;
    struct side *host = &sides->side[0];
    sides_born(sides);
    host->world->record.abi_version = ABI_VERSION_PROGRAMS;
    while (wait_call(host, UINT64_MAX)) {
    }
    for (uint8_t wakes = 0; wakes < QUIET_DIRTY_AGE_MS / 100; wakes++) {
        assert_int_equal(side_facts(host).in_flight, 0);
        host->world->wake = true;
        side_settle(host);
        assert_int_equal(side_facts(host).in_flight, 0);
        assert_true(wait_call(host, UINT64_MAX));
        assert_true(side_poke(host, side_heap(host), &(uint8_t){wakes + 1}, 1));
        assert_false(wait_call(host, UINT64_MAX));
        side_settle(host);
        sides_pass(sides, 100);
    }
    side_settle(host);
    assert_int_equal(side_facts(host).in_flight, 1);
}

/* Its programs have slept for most of a second, and wake in `sleeps_ms` when that is over. */
static struct side *sleep_past_quiet_age(struct sides *sides, uint64_t sleeps_ms)
{
    struct side *host = &sides->side[0];
    uint64_t clock_ns;
    sides_born(sides);
    host->world->record.abi_version = ABI_VERSION_PROGRAMS;
    assert_true(side_poke(host, side_heap(host), "x", 1));
    assert_true(world_call(host->world, ABI_CALL_CLOCK, (const uint64_t[4]){0}, &clock_ns));
    while (wait_call(host, clock_ns + (QUIET_DIRTY_AGE_MS + sleeps_ms) * 1000000)) {
    }
    sides_pass(sides, QUIET_DIRTY_AGE_MS + 1);
    side_settle(host);
    return host;
}

static void test_world_whose_programs_wake_soon_closes_its_epoch_when_they_sleep(void **state)
{
    struct sides *sides = *state;
    struct side *host = sleep_past_quiet_age(sides, QUIET_PAUSE_MS / 2);
    assert_int_equal(side_facts(host).in_flight, 0);
    sides_pass(sides, QUIET_PAUSE_MS / 2);
    assert_true(wait_call(host, 0));
    side_settle(host);
    assert_int_equal(side_facts(host).in_flight, 0);
    assert_false(wait_call(host, UINT64_MAX));
    side_settle(host);
    assert_int_equal(side_facts(host).in_flight, 1);
}

static void test_world_whose_programs_never_sleep_long_closes_its_epoch_all_the_same(void **state)
{
    struct sides *sides = *state;
    struct side *host = sleep_past_quiet_age(sides, QUIET_PAUSE_MS / 2);
    sides_pass(sides, QUIET_DELAY_MS);
    side_settle(host);
    assert_int_equal(side_facts(host).in_flight, 1);
}

/* A world of programs that has answered ten times, and whose commits take COMMIT_MS. It runs. */
enum { ANSWERS = 10, COMMIT_MS = 4 };
static struct side *serve_programs(struct sides *sides)
{
    struct side *host = &sides->side[0];
    sides_born(sides);
    host->world->record.abi_version = ABI_VERSION_PROGRAMS;
    for (uint8_t count = 0; count < ANSWERS; count++) {
        produce_frame(host, count, 1);
        assert_true(side_poke(host, side_heap(host), &(uint8_t){count + 1}, 1));
        while (wait_call(host, UINT64_MAX)) {
        }
        side_settle(host);
        assert_int_equal(side_facts(host).in_flight, 1); /* it has done all that it can */
        sides_pass(sides, COMMIT_MS);
        sides_commit(sides, host, &sides->side[1], SIDES_LOG_MAX);
        host->world->wake = true;
        assert_true(wait_call(host, UINT64_MAX));
    }
    assert_int_equal(sides->frames_sent, ANSWERS);
    return host;
}

static void test_world_whose_programs_work_on_gathers_their_answers(void **state)
{
    struct sides *sides = *state;
    struct side *host = serve_programs(sides);
    produce_frame(host, ANSWERS, 1);
    sides_pass(sides, GATHER_COMMITS * COMMIT_MS / 2);
    side_settle(host);
    assert_int_equal(side_facts(host).in_flight, 0);
    produce_frame(host, ANSWERS + 1, 1);
    sides_pass(sides, GATHER_COMMITS * COMMIT_MS / 2);
    side_settle(host);
    assert_int_equal(side_facts(host).in_flight, 1);
    sides_commit(sides, host, &sides->side[1], SIDES_LOG_MAX);
    assert_int_equal(sides->frames_sent, ANSWERS + 2);
}

/* IDLE: pages that stayed writable cost one epoch more, and no other follows. */
static void test_world_whose_programs_were_busy_comes_to_rest(void **state)
{
    struct sides *sides = *state;
    struct side *host = serve_programs(sides);
    assert_true(image_dirty_pages(world_image(host->world)) > 0);
    assert_false(wait_call(host, UINT64_MAX));
    sides_pass(sides, QUIET_DIRTY_AGE_MS);
    side_settle(host);
    assert_int_equal(side_facts(host).in_flight, 1);
    sides_commit(sides, host, &sides->side[1], SIDES_LOG_MAX);
    assert_int_equal(world_deadline_ns(host->world), UINT64_MAX);
}

static void test_world_whose_programs_are_busy_is_drained_for_a_move(void **state)
{
    struct sides *sides = *state;
    struct side *host = serve_programs(sides);
    world_pause(host->world, true);
    side_settle(host);
    sides_commit(sides, host, &sides->side[1], SIDES_LOG_MAX);
    assert_true(world_drained(host->world));
}

static void test_world_dirty_age_given_closes_the_epoch_after_it(void **state)
{
    struct sides *sides = *state;
    struct side *host = &sides->side[0];
    sides_born(sides);
    assert_int_equal(world_set_dirty_age(host->world, (RUNNING_DIRTY_AGE_MS + 50) * 1000), STATUS_OK);
    assert_true(side_poke(host, side_heap(host), "x", 1));
    sides_pass(sides, RUNNING_DIRTY_AGE_MS + 40);
    side_settle(host);
    assert_int_equal(side_facts(host).in_flight, 0);
    sides_pass(sides, 10);
    side_settle(host);
    assert_int_equal(side_facts(host).in_flight, 1);
}

static void test_world_dirty_age_out_of_range_is_refused(void **state)
{
    struct sides *sides = *state;
    struct world *world = sides->side[0].world;
    assert_int_equal(world_set_dirty_age(world, DIRTY_AGE_US_MIN - 1), STATUS_INVALID);
    assert_int_equal(world_set_dirty_age(world, DIRTY_AGE_US_MAX + 1), STATUS_INVALID);
    assert_int_equal(world_set_dirty_age(world, 0), STATUS_OK);
}

static void test_world_times_count_each_epoch_once(void **state)
{
    struct sides *sides = *state;
    sides_born(sides);
    uint64_t epoch = side_facts(&sides->side[0]).committed;
    const struct world_times *host = world_times(sides->side[0].world), *standby = world_times(sides->side[1].world);
    assert_true(epoch > 0);
    assert_int_equal(host->freeze.count, epoch);
    assert_int_equal(host->capture.count, epoch);
    assert_int_equal(host->seal.count, epoch);
    assert_int_equal(host->commit.count, epoch);
    assert_int_equal(host->apply.count, 0);
    assert_int_equal(standby->apply.count, epoch);
    assert_int_equal(standby->freeze.count, 0);
}

static void test_world_wait_ends_at_its_deadline(void **state)
{
    struct sides *sides = *state;
    struct side *host = &sides->side[0];
    const uint64_t none[4] = {0};
    uint64_t clock;
    sides_born(sides);
    while (wait_call(host, UINT64_MAX)) {
    }
    assert_true(world_call(host->world, ABI_CALL_CLOCK, none, &clock));
    assert_false(wait_call(host, clock + 5000000));
    assert_false(world_runnable(host->world));
    assert_true(world_deadline_ns(host->world) <= host->fake.now_ns + 5000000);
    sides_pass(sides, 5);
    assert_true(world_runnable(host->world));
    assert_true(wait_call(host, clock + 5000000));
}

static void test_world_past_its_pipeline_waits(void **state)
{
    struct sides *sides = *state;
    struct side *host = &sides->side[0];
    sides_born(sides);
    uint64_t heap = side_heap(host);
    uint32_t wrote = 0;
    for (uint32_t i = 0; i < 7 * DIRTY_PAGES_MAX; i++) {
        if (!side_poke(host, heap + (uint64_t)(i % 6000) * 4096, &i, 4)) {
            break;
        }
        wrote++;
        side_settle(host);
        sides_pass(sides, 1);
    }
    assert_int_equal(side_facts(host).in_flight, EPOCHS_IN_FLIGHT_NEAR);
    assert_false(world_runnable(host->world));
    assert_in_range(wrote, EPOCHS_IN_FLIGHT_NEAR, (EPOCHS_IN_FLIGHT_NEAR + 1) * DIRTY_PAGES_MAX);
    uint64_t waits = world_times(host->world)->full.count;
    sides_pass(sides, 7);
    sides_commit(sides, host, &sides->side[1], SIDES_LOG_MAX);
    side_settle(host);
    assert_true(world_runnable(host->world));
    assert_int_equal(world_times(host->world)->full.count, waits + 1);
    assert_true(world_times(host->world)->full.max_ns >= 7000000);
}

static void test_world_without_room_in_the_log_tries_again(void **state)
{
    struct sides *sides = *state;
    struct side *host = &sides->side[0];
    sides_born(sides);
    sides->log_full = true;
    produce_frame(host, 0, 1);
    sides_pass(sides, 10);
    side_settle(host);
    assert_int_equal(side_facts(host).in_flight, 1);
    sides->log_full = false;
    sides_pass(sides, 10);
    side_settle(host);
    sides_commit(sides, host, &sides->side[1], SIDES_LOG_MAX);
    assert_int_equal(sides->frames_sent, 1);
    assert_int_equal(side_facts(host).digest, side_facts(&sides->side[1]).digest);
}

static void test_world_closes_no_epoch_that_the_log_could_not_take_whole(void **state)
{
    struct sides *sides = *state;
    struct side *host = &sides->side[0];
    sides_born(sides);
    for (uint32_t i = 0; i < DIRTY_PAGES_MAX / 2; i++) {
        assert_true(side_poke(host, side_heap(host) + (uint64_t)i * 4096, &i, 4));
    }
    sides->log_room = DIRTY_PAGES_MAX / 2 * REPLICATE_PAGE_BYTES / DELTA_PART_BYTES_MAX;
    sides_pass(sides, 1000);
    side_settle(host);
    /* A checkpoint can begin: nothing is in flight. The node is not kept awake for it. */
    assert_true(world_pipeline_empty(host->world));
    assert_true(world_deadline_ns(host->world) > host->fake.now_ns);
    sides->log_room += 2;
    sides_pass(sides, 10);
    side_settle(host);
    assert_int_equal(side_facts(host).in_flight, 1);
    sides_commit(sides, host, &sides->side[1], SIDES_LOG_MAX);
    assert_int_equal(side_facts(host).digest, side_facts(&sides->side[1]).digest);
}

static void test_world_that_breaks_its_ring_is_stopped_on_all_nodes(void **state)
{
    struct sides *sides = *state;
    struct side *host = &sides->side[0];
    sides_born(sides);
    struct abi_ring_state ring = {.transmit_produced = 5000};
    assert_true(side_poke(host, ABI_RING_STATE_ADDRESS, &ring, sizeof ring));
    sides_pass(sides, 10);
    side_settle(host);
    assert_false(world_runnable(host->world));
    sides_commit(sides, host, &sides->side[1], SIDES_LOG_MAX);
    assert_int_equal(side_facts(&sides->side[1]).life, WORLD_LIFE_STOPPED);
    assert_non_null(strstr(side_facts(&sides->side[1]).reason, "ring"));
    assert_int_equal(sides->frames_sent, 0);
}

static void test_world_that_breaks_its_ring_is_not_stopped_by_who_asks_for_the_deadline(void **state)
{
    struct sides *sides = *state;
    struct side *host = &sides->side[0];
    sides_born(sides);
    struct abi_ring_state ring = {.console_produced = ABI_CONSOLE_BYTES + 1};
    assert_true(side_poke(host, ABI_RING_STATE_ADDRESS, &ring, sizeof ring));
    assert_true(world_deadline_ns(host->world) <= host->fake.now_ns);
    assert_int_equal(side_facts(host).life, WORLD_LIFE_RUNNING);
}

static void test_world_access_that_its_segments_forbid_stops_it(void **state)
{
    struct sides *sides = *state;
    struct side *host = &sides->side[0];
    sides_born(sides);
    world_page_fault(host->world, ABI_IMAGE_BASE, true, false);
    side_settle(host);
    sides_commit(sides, host, &sides->side[1], SIDES_LOG_MAX);
    assert_int_equal(side_facts(&sides->side[1]).life, WORLD_LIFE_STOPPED);
    assert_non_null(strstr(side_facts(&sides->side[1]).reason, "wrote at 0x10200000"));
}

static void test_world_facts_page_is_not_writable_while_the_kernel_dirties_it(void **state)
{
    struct sides *sides = *state;
    world_host(sides->side[0].world);
    assert_int_not_equal(sides->side[0].fake.rights[0], PAGE_WRITE);
    side_settle(&sides->side[0]);
}

static void test_world_call_with_an_address_outside_fails_and_writes_nothing(void **state)
{
    struct sides *sides = *state;
    struct side *host = &sides->side[0];
    uint64_t result;
    sides_born(sides);
    const uint64_t bad[][4] = {
        {0, 16, 0, 0}, {ABI_INFO_ADDRESS, 16, 0, 0}, {ABI_IMAGE_BASE, 16, 0, 0}, {UINT64_MAX - 4, 16, 0, 0},
        {ABI_WORLD_BASE + ((uint64_t)SIDES_MEMORY_MIB << 20) - 8, 16, 0, 0}};
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        assert_true(world_call(host->world, ABI_CALL_ENTROPY, bad[i], &result));
        assert_int_equal((int64_t)result, -ABI_EFAULT);
    }
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        assert_true(world_call(host->world, ABI_CALL_MOMENT, bad[i], &result));
        assert_int_equal((int64_t)result, -ABI_EINVAL);
        const uint64_t moment[4] = {bad[i][0], sizeof(struct abi_moment), 0, 0};
        assert_true(world_call(host->world, ABI_CALL_MOMENT, moment, &result));
        assert_int_equal((int64_t)result, -ABI_EFAULT);
    }
    const uint64_t unknown[4] = {0};
    assert_true(world_call(host->world, 99, unknown, &result));
    assert_int_equal((int64_t)result, -ABI_ENOSYS);
}

static void test_world_commit_call_names_the_epoch_that_covers_it(void **state)
{
    struct sides *sides = *state;
    struct side *host = &sides->side[0];
    const uint64_t ask[4] = {0};
    uint64_t epoch, done;
    sides_born(sides);
    assert_true(side_poke(host, side_heap(host), "x", 1));
    assert_true(world_call(host->world, ABI_CALL_COMMIT, ask, &epoch));
    const uint64_t look[4] = {epoch};
    side_settle(host);
    assert_true(world_call(host->world, ABI_CALL_COMMIT, look, &done));
    assert_int_equal(done, 0);
    sides_commit(sides, host, &sides->side[1], SIDES_LOG_MAX);
    assert_true(world_call(host->world, ABI_CALL_COMMIT, look, &done));
    assert_int_equal(done, 1);
}

static uint64_t ask_kernel(struct side *host, uint64_t call)
{
    const uint64_t none[4] = {0};
    uint64_t result;
    assert_true(world_call(host->world, call, none, &result));
    return result;
}

static void test_world_backlog_counts_faults_and_follows_an_epoch_to_its_commit(void **state)
{
    struct sides *sides = *state;
    struct side *host = &sides->side[0];
    sides_born(sides);
    const struct abi_backlog before = abi_backlog_unpack(ask_kernel(host, ABI_CALL_BACKLOG));
    assert_true(side_poke(host, side_heap(host), "x", 1));
    assert_true(side_poke(host, side_heap(host) + 1, "y", 1));
    assert_true(side_poke(host, side_heap(host) + 4096, "z", 1));
    const uint64_t epoch = ask_kernel(host, ABI_CALL_COMMIT);
    side_settle(host);
    struct abi_backlog now = abi_backlog_unpack(ask_kernel(host, ABI_CALL_BACKLOG));
    assert_int_equal(now.faults, before.faults + 2);
    assert_int_equal(now.in_flight, 1);
    assert_int_equal(now.committed, epoch - 1);
    sides_commit(sides, host, &sides->side[1], SIDES_LOG_MAX);
    now = abi_backlog_unpack(ask_kernel(host, ABI_CALL_BACKLOG));
    assert_int_equal(now.in_flight, 0);
    assert_int_equal(now.committed, epoch);
}

static void test_world_delta_size_grows_by_the_bytes_that_changed(void **state)
{
    struct sides *sides = *state;
    struct side *host = &sides->side[0];
    uint8_t page[4096];
    memset(page, 7, sizeof page);
    sides_born(sides);
    const uint64_t before_kib = ask_kernel(host, ABI_CALL_DELTA_KIB);
    for (uint64_t i = 0; i < 32; i++) {
        assert_true(side_poke(host, side_heap(host) + i * sizeof page, page, i < 8 ? 4096 : 1));
    }
    assert_int_not_equal(ask_kernel(host, ABI_CALL_COMMIT), 0);
    side_settle(host);
    assert_in_range(ask_kernel(host, ABI_CALL_DELTA_KIB) - before_kib, 32, 36);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, sides_set_up, sides_tear_down)

static void wait_and_settle(struct side *host)
{
    while (wait_call(host, UINT64_MAX)) {
    }
    side_settle(host);
}

static void describe_another_node(void *context, struct abi_status *out)
{
    (void)context;
    *out = (struct abi_status){.node = 1, .node_count = 1, .nodes = {{.number = 2, .up = 1}}};
}

static void test_world_that_asked_is_woken_by_a_change_of_a_node_without_an_epoch(void **state)
{
    struct sides *sides = *state;
    struct side *host = &sides->side[0];
    sides_born(sides);
    const uint64_t before = ask_kernel(host, ABI_CALL_CLUSTER);
    wait_and_settle(host);
    const uint64_t epoch = side_facts(host).epoch;
    sides_pass(sides, 1000);
    side_settle(host);
    assert_false(world_runnable(host->world));
    host->world->ops.describe = describe_another_node;
    sides_pass(sides, 1000);
    side_settle(host);
    assert_true(world_runnable(host->world));
    assert_int_not_equal(ask_kernel(host, ABI_CALL_CLUSTER), before);
    assert_int_equal(side_facts(host).epoch, epoch);
}

static void test_world_learns_the_cause_of_its_last_resume_only(void **state)
{
    struct sides *sides = *state;
    struct world *world = sides->side[0].world;
    sides_born(sides);
    world_cluster_note_resume(world, ABI_CAUSE_FAILOVER, 140);
    assert_int_equal(world_cluster_call(world, ABI_CLUSTER_RESUME),
                     ABI_CAUSE_FAILOVER + 140 * ABI_CAUSES);
    world_step_down(world);
    world_host(world);
    assert_int_equal(world_cluster_call(world, ABI_CLUSTER_RESUME), ABI_CAUSE_OTHER);
    assert_int_equal((int64_t)world_cluster_call(world, 2), -ABI_EINVAL);
}

/* Full frames of the byte 7 arrive. The world consumes the first ones, and answers. */
static void receive_frames(struct side *host, uint32_t count, uint32_t consumed)
{
    uint8_t frame[ABI_FRAME_BYTES_MAX];
    memset(frame, 7, sizeof frame);
    for (; count > 0; count--) {
        world_frame_received(host->world, frame, sizeof frame);
    }
    assert_true(side_poke(host,
                          ABI_RING_STATE_ADDRESS + offsetof(struct abi_ring_state, receive_consumed),
                          &consumed, sizeof consumed));
    produce_frame(host, ANSWERS, 1);
}

static void test_world_replicates_only_the_frames_that_it_has_not_consumed(void **state)
{
    struct sides *sides = *state;
    struct side *host = serve_programs(sides), *standby = &sides->side[1];
    struct abi_frame_slot slots[4];
    receive_frames(host, 4, 3);
    sides_pass(sides, GATHER_MS_MAX);
    side_settle(host);
    sides_commit(sides, host, standby, SIDES_LOG_MAX);
    assert_int_equal(image_read(world_image(standby->world), ABI_RECEIVE_ADDRESS - ABI_WORLD_BASE,
                                slots, sizeof slots),
                     STATUS_OK);
    for (unsigned i = 0; i < 4; i++) {
        assert_int_equal(slots[i].frame[ABI_FRAME_BYTES_MAX - 1], i < 3 ? 0 : 7);
    }
}

static void test_world_expendable_frame_is_sent_whole_but_not_again_after_a_failover(void **state)
{
    struct sides *sides = *state;
    struct side *host = serve_programs(sides), *standby = &sides->side[1];
    const uint64_t slot = ABI_TRANSMIT_ADDRESS + (ANSWERS + 1) * ABI_FRAME_SLOT_BYTES;
    produce_frame(host, ANSWERS, 8);
    produce_frame(host, ANSWERS + 1, 9);
    assert_true(side_poke(host, slot + offsetof(struct abi_frame_slot, frame[ABI_FRAME_EXPENDABLE]),
                          "\1", 1));
    wait_and_settle(host);
    sides_commit(sides, host, standby, SIDES_LOG_MAX);
    assert_int_equal(sides->last_frame_byte, 9);
    world_step_down(host->world);
    world_host(standby->world);
    wait_and_settle(standby);
    sides_commit(sides, standby, host, SIDES_LOG_MAX);
    assert_int_equal(sides->frames_sent, ANSWERS + 3);
    assert_int_equal(sides->last_frame_byte, 8);
}

static void test_world_that_waits_during_a_transfer_is_frozen_at_once(void **state)
{
    struct sides *sides = *state;
    struct side *host = serve_programs(sides);
    for (uint32_t round = 1; round <= 3; round++) {
        receive_frames(host, 70, 70 * round);
        produce_frame(host, ANSWERS + round, 1);
        wait_and_settle(host);
        assert_int_equal(side_facts(host).in_flight, 1);
        sides_commit(sides, host, &sides->side[1], SIDES_LOG_MAX);
        assert_true(wait_call(host, 0));
    }
}

/* The world takes one ring of frames, which must be numbered from *next on. */
static void consume_numbered(struct side *host, uint32_t *next)
{
    for (const uint32_t end = host->world->receive_produced; *next != end; ++*next) {
        struct abi_frame_slot slot;
        const uint64_t at = ABI_RECEIVE_ADDRESS + *next % ABI_FRAME_SLOTS * sizeof slot;
        assert_int_equal(image_read(host->world->image, at - ABI_WORLD_BASE, &slot, sizeof slot),
                         STATUS_OK);
        assert_int_equal(slot.bytes, 60 + *next % 50);
        assert_memory_equal(slot.frame + slot.bytes - sizeof *next, next, sizeof *next);
    }
    const size_t consumed_at = offsetof(struct abi_ring_state, receive_consumed);
    assert_true(side_poke(host, ABI_RING_STATE_ADDRESS + consumed_at, next, sizeof *next));
    world_deliver_frames(host->world);
}

static void test_world_queue_is_bounded_in_bytes_and_keeps_the_order(void **state)
{
    struct side *host = serve_programs(*state);
    uint32_t sent = 0, next = 0;
    for (uint64_t full = 1; full <= 100; full++) { /* it wraps twice */
        for (; side_facts(host).frames_dropped < full; sent++) {
            uint8_t frame[128] = {0};
            memcpy(frame + 60 + sent % 50 - sizeof sent, &sent, sizeof sent);
            world_frame_received(host->world, frame, 60 + sent % 50);
        }
        assert_in_range(--sent - next, WORLD_QUEUE_BYTES / 128, WORLD_QUEUE_BYTES / 60);
        consume_numbered(host, &next);
    }
    while (next != sent) {
        consume_numbered(host, &next);
    }
}

static void test_world_frame_waits_for_a_part_of_a_commit(void **state)
{
    struct sides *sides = *state;
    struct side *host = serve_programs(sides);
    const uint64_t wait_ns = host->world->commit_ns / FRAME_WAIT_PARTS;
    assert_false(world_frame_is_overdue(host->world, wait_ns));
    receive_frames(host, 1, 0);
    assert_false(world_frame_is_overdue(host->world, wait_ns - 1));
    assert_true(world_frame_is_overdue(host->world, wait_ns));
}

static void test_world_page_that_is_written_in_each_epoch_does_not_fault(void **state)
{
    struct sides *sides = *state;
    struct side *host = serve_programs(sides);
    unsigned faults = 0;
    for (uint32_t i = 0; i < HOT_EPOCHS; i++) {
        const uint64_t offset = side_heap(host) - ABI_WORLD_BASE;
        faults += image_dirty_bytes(world_image(host->world), offset) == NULL;
        assert_true(side_poke(host, side_heap(host), "=", 1));
        produce_frame(host, ANSWERS + i, 1);
        wait_and_settle(host);
        sides_commit(sides, host, &sides->side[1], SIDES_LOG_MAX);
        assert_true(wait_call(host, 0));
    }
    assert_int_equal(faults, 0);
}

static uint32_t epochs_after_logging(struct side *host, uint32_t bytes)
{
    const struct abi_ring_state ring = {.console_produced = bytes};
    assert_true(side_poke(host, ABI_RING_STATE_ADDRESS, &ring, sizeof ring));
    wait_and_settle(host);
    return side_facts(host).in_flight;
}

static void test_world_log_line_waits_for_the_age_of_its_epoch(void **state)
{
    struct sides *sides = *state;
    struct side *host = &sides->side[0];
    sides_born(sides);
    assert_int_equal(epochs_after_logging(host, CONSOLE_PENDING_BYTES - 1), 0);
    sides_pass(sides, WAITING_DIRTY_AGE_MS + 1);
    side_settle(host);
    assert_int_equal(side_facts(host).in_flight, 1);
}

static void test_world_many_log_lines_end_the_epoch(void **state)
{
    struct sides *sides = *state;
    sides_born(sides);
    assert_int_equal(epochs_after_logging(&sides->side[0], CONSOLE_PENDING_BYTES), 1);
}

enum { FILLED_PAGES = 320 };

/* Writes to every `step`th page of a new world's heap. Returns the faults. */
static uint64_t fill_heap(struct sides *sides, unsigned step, uint64_t quota)
{
    struct side *host = &sides->side[0];
    sides_born(sides);
    host->world->record.abi_version = ABI_VERSION_PROGRAMS;
    world_paging_set_quota(host->world, quota);
    for (unsigned i = 0; i < FILLED_PAGES; i++) {
        assert_true(side_poke(host, side_heap(host) + ABI_PAGE_BYTES * i * step, "x", 1));
    }
    return side_facts(host).write_faults;
}

static void test_world_that_fills_zero_pages_in_order_does_not_fault(void **state)
{
    struct sides *sides = *state;
    struct side *host = &sides->side[0], *follower = &sides->side[1];
    uint64_t backlog;
    assert_in_range(fill_heap(sides, 1, 0), 1, FILLED_PAGES / 16 + 5);
    assert_true(world_call(host->world, ABI_CALL_BACKLOG, (const uint64_t[4]){0}, &backlog));
    assert_in_range(abi_backlog_unpack(backlog).faults, FILLED_PAGES, FILLED_PAGES + 16);
    sides_pass(sides, QUIET_DIRTY_AGE_MS);
    wait_and_settle(host);
    sides_pass(sides, QUIET_DIRTY_AGE_MS);
    side_settle(host);
    sides_commit(sides, host, follower, SIDES_LOG_MAX);
    const uint32_t first = (uint32_t)(abi_place_of(side_heap(host)) / ABI_PAGE_BYTES);
    for (uint32_t i = 0; i < FILLED_PAGES + 16; i++) {
        const uint8_t *content = image_captured(world_image(follower->world), first + i);
        assert_true(i < FILLED_PAGES ? content != NULL && *content == 'x' : content == NULL);
    }
}

static void test_world_that_skips_pages_dirties_no_others(void **state)
{
    struct sides *sides = *state;
    assert_int_equal(fill_heap(sides, 2, 0), FILLED_PAGES);
    assert_int_equal(image_dirty_pages(world_image(sides->side[0].world)), FILLED_PAGES);
}

static void test_world_with_a_quota_faults_for_each_page(void **state)
{
    assert_int_equal(fill_heap(*state, 1, FILLED_PAGES), FILLED_PAGES);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_world_output_waits_for_the_commit_of_its_epoch),
        TEST(test_world_replicates_only_the_frames_that_it_has_not_consumed),
        TEST(test_world_expendable_frame_is_sent_whole_but_not_again_after_a_failover),
        TEST(test_world_that_waits_during_a_transfer_is_frozen_at_once),
        TEST(test_world_queue_is_bounded_in_bytes_and_keeps_the_order),
        TEST(test_world_frame_waits_for_a_part_of_a_commit),
        TEST(test_world_page_that_is_written_in_each_epoch_does_not_fault),
        TEST(test_world_that_filled_its_ring_is_woken_when_a_quarter_is_free),
        TEST(test_world_takeover_sends_again_what_its_image_does_not_call_released),
        TEST(test_world_is_told_the_keys_of_ssh_at_its_birth),
        TEST(test_world_learns_the_keys_of_ssh_when_it_is_resumed_and_keeps_them),
        TEST(test_world_is_told_its_network_when_it_is_resumed),
        TEST(test_world_in_another_history_does_not_say_again_what_it_had_said),
        TEST(test_world_idle_closes_no_epoch),
        TEST(test_world_that_waits_with_dirty_pages_closes_the_epoch_after_the_age),
        TEST(test_world_of_programs_waits_longer_after_input),
        TEST(test_world_bare_ack_does_not_end_an_epoch_early),
        TEST(test_world_bare_ack_over_ipv6_does_not_end_an_epoch_early),
        TEST(test_world_request_after_a_bare_ack_gets_time_for_its_reply),
        TEST(test_world_ack_with_data_is_input),
        TEST(test_world_ack_with_fin_is_input),
        TEST(test_world_whose_programs_only_wake_and_sleep_closes_an_epoch_a_second),
        TEST(test_world_whose_programs_wake_soon_closes_its_epoch_when_they_sleep),
        TEST(test_world_whose_programs_never_sleep_long_closes_its_epoch_all_the_same),
        TEST(test_world_whose_programs_work_on_gathers_their_answers),
        TEST(test_world_whose_programs_were_busy_comes_to_rest),
        TEST(test_world_whose_programs_are_busy_is_drained_for_a_move),
        TEST(test_world_dirty_age_given_closes_the_epoch_after_it),
        TEST(test_world_dirty_age_out_of_range_is_refused),
        TEST(test_world_times_count_each_epoch_once),
        TEST(test_world_wait_ends_at_its_deadline),
        TEST(test_world_is_woken_by_a_step_of_the_wall_clock_but_not_by_slewing),
        TEST(test_world_past_its_pipeline_waits),
        TEST(test_world_without_room_in_the_log_tries_again),
        TEST(test_world_closes_no_epoch_that_the_log_could_not_take_whole),
        TEST(test_world_that_breaks_its_ring_is_stopped_on_all_nodes),
        TEST(test_world_that_breaks_its_ring_is_not_stopped_by_who_asks_for_the_deadline),
        TEST(test_world_access_that_its_segments_forbid_stops_it),
        TEST(test_world_facts_page_is_not_writable_while_the_kernel_dirties_it),
        TEST(test_world_call_with_an_address_outside_fails_and_writes_nothing),
        TEST(test_world_commit_call_names_the_epoch_that_covers_it),
        TEST(test_world_backlog_counts_faults_and_follows_an_epoch_to_its_commit),
        TEST(test_world_delta_size_grows_by_the_bytes_that_changed),
        TEST(test_world_that_asked_is_woken_by_a_change_of_a_node_without_an_epoch),
        TEST(test_world_learns_the_cause_of_its_last_resume_only),
        TEST(test_world_log_line_waits_for_the_age_of_its_epoch),
        TEST(test_world_many_log_lines_end_the_epoch),
        TEST(test_world_that_fills_zero_pages_in_order_does_not_fault),
        TEST(test_world_that_skips_pages_dirties_no_others),
        TEST(test_world_with_a_quota_faults_for_each_page),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
