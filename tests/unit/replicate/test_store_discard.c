/* Discards of free slots (replicate/store/store_discard.h), on a disk that zeroes them. */
#include <string.h>

#include "replicate/store/store_private.h"
#include "tests/unit/support/store_past.h"
#include "tests/unit/support/test.h"

enum { COUNT = 2000, MS = 1000000, SLACK = 100 /* maps, ledger, and short runs */ };

static struct bench *bench;
static enum status (*submit_other)(void *context, struct block_request *request);
static struct block_request *pending;
static unsigned requests;

static enum status submit(void *context, struct block_request *request)
{
    if (request->operation != BLOCK_DISCARD) {
        return submit_other(context, request);
    }
    assert_null(pending);
    pending = request;
    requests++;
    return STATUS_OK;
}

static void complete(enum status status)
{
    memset(bench->fake.disk.current + pending->offset, 0, pending->bytes);
    memset(bench->fake.disk.durable + pending->offset, 0, pending->bytes);
    pending->done(pending, status);
    pending = NULL;
}

/* False: there is none. */
static bool await_request(void)
{
    for (uint64_t due_ns; (due_ns = store_discard_deadline_ns(bench->store)) != UINT64_MAX;) {
        bench->fake.now_ns = due_ns > bench->fake.now_ns ? due_ns : bench->fake.now_ns;
        store_discard_step(bench->store);
    }
    return pending != NULL;
}

/* Returns how many slots are still allocated. */
static uint32_t sweep(void)
{
    static const uint8_t zeros[64];
    uint32_t count = 0;
    bench_settle(bench);
    while (await_request()) {
        complete(STATUS_OK);
    }
    for (uint32_t slot = 1; slot <= bench->store->slots.count; slot++) {
        const uint8_t *block = bench->fake.disk.current + store_slot_offset(bench->store, slot);
        count += memcmp(block, zeros, sizeof zeros) != 0;
    }
    return count;
}

static void set_reserve(uint32_t slots)
{
    struct discard_policy policy = DISCARD_POLICY_DEFAULT;
    policy.reserve_slots = slots;
    store_discard_set_policy(bench->store, policy);
}

static void rewrite(uint32_t value)
{
    bench_write_pages(bench, 0, COUNT, 1, value);
    bench_make_checkpoint(bench);
    bench_settle(bench);
}

static void reboot(void)
{
    bench_reboot(bench);
    set_reserve(0);
    bench_assert_filled(bench);
}

static int set_up(void **state)
{
    (void)state;
    bench = bench_adopted(1, 4096, 4 * DISK);
    submit_other = bench->fake.machine.block_submit;
    bench->fake.machine.block_submit = submit;
    bench->fake.machine.can_discard = true;
    pending = NULL;
    requests = 0;
    set_reserve(0);
    rewrite(1);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    reboot(); /* it verifies every page */
    bench_destroy(bench);
    return 0;
}

TEST(test_discard_waits_a_period_and_pauses_after_a_slow_request, set_up, tear_down)
{
    rewrite(2);
    const uint64_t freed_ns = bench->fake.now_ns;
    assert_true(await_request());
    assert_true(bench->fake.now_ns >= freed_ns + 5000ull * MS);
    bench->fake.now_ns += 100ull * MS;
    complete(STATUS_OK);
    assert_true(store_discard_deadline_ns(bench->store) >= bench->fake.now_ns + 900ull * MS);
    assert_in_range(sweep(), COUNT, COUNT + SLACK);
}

TEST(test_discard_spares_restore_points_and_the_pin, set_up, tear_down)
{
    struct moment_list list;
    moment_list_clear(&list);
    const uint32_t number = past_keep(bench, &list);
    rewrite(2);
    store_pin(bench->store);
    rewrite(3);
    assert_true(sweep() >= 3 * COUNT);
    store_unpin(bench->store);
    assert_in_range(sweep(), 2 * COUNT, 2 * (COUNT + SLACK));
    assert_int_equal(past_read(bench, number), STATUS_OK);
}

TEST(test_discard_leaves_a_reserve_that_the_next_checkpoint_uses, set_up, tear_down)
{
    set_reserve(SLOTS_PER_REGION);
    rewrite(2);
    const uint32_t allocated = sweep();
    assert_in_range(allocated, COUNT + SLOTS_PER_REGION, COUNT + SLOTS_PER_REGION + SLACK);
    bench->fake.machine.can_discard = false;
    bench_write_pages(bench, 0, 400, 1, 3);
    bench_make_checkpoint(bench);
    assert_int_equal(sweep(), allocated);
}

TEST(test_discard_under_way_delays_a_write_to_its_slots, set_up, tear_down)
{
    rewrite(2);
    assert_true(await_request());
    bench_write_pages(bench, 0, 10, 1, 3);
    assert_int_equal(bench_begin_checkpoint(bench), STATUS_OK);
    for (unsigned turn = 0; turn < 200; turn++) {
        assert_int_equal(store_checkpoint_step(bench->store), STATUS_OK);
        bench_turn(bench);
    }
    complete(STATUS_OK);
    assert_int_equal(bench_run_checkpoint(bench), STATUS_EMPTY);
}

TEST(test_discard_continues_after_a_restart_but_skips_the_unused_end, set_up, tear_down)
{
    rewrite(2);
    bench_make_checkpoint(bench); /* its bitmap has the slots as free */
    reboot();
    assert_in_range(sweep(), COUNT, COUNT + SLACK);
    assert_in_range(requests, 1, 128 / 8 + 2);
}

TEST(test_discard_waits_for_a_commit_if_the_superblocks_differ, set_up, tear_down)
{
    uint8_t older[DISK_BLOCK_BYTES];
    memcpy(older, bench->fake.disk.durable, sizeof older);
    rewrite(2);
    memcpy(bench->fake.disk.durable, older, sizeof older);
    memcpy(bench->fake.disk.current, older, sizeof older);
    reboot();
    assert_true(sweep() >= 2 * COUNT);
    bench_make_checkpoint(bench);
    assert_in_range(sweep(), COUNT, COUNT + SLACK);
}

TEST(test_discard_follows_a_surveys_commit_and_ends_if_the_disk_refuses, set_up, tear_down)
{
    survey_begin(bench->store);
    bench_settle(bench);
    assert_false(await_request());
    bench_make_checkpoint(bench);
    while (await_request()) {
        complete(STATUS_IO_ERROR);
    }
    assert_int_equal(requests, 8);
    assert_non_null(strstr(bench->fake.last_log, "refuses discards"));
    rewrite(2);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
