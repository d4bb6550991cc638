/* consensus/log_parity.h: one bad or unreadable block does not cost the log. */
#include <string.h>

#include "consensus/log_internal.h"
#include "tests/unit/support/log_bench.h"
#include "tests/unit/support/test.h"

enum { BODY = 9000, LARGE_BODY = 60000 };

static struct bench *bench;
static uint64_t last;

static int set_up(void **state)
{
    (void)state;
    bench = bench_make(1);
    last = 1;
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    bench_free(bench);
    return 0;
}

static void write_batches(unsigned count, uint32_t bytes)
{
    for (unsigned at = 0; at < count; at++) {
        append_many(bench, ++last, 1, 1, bytes);
        settle(bench);
    }
}

static void wipe_block(uint64_t offset)
{
    memset(bench->fake.disk.current + offset / LOG_BLOCK * LOG_BLOCK, 0x5a, LOG_BLOCK);
    memset(bench->fake.disk.durable + offset / LOG_BLOCK * LOG_BLOCK, 0x5a, LOG_BLOCK);
}

static void assert_restarts_whole(void)
{
    assert_int_equal(restart(bench), STATUS_OK);
    assert_int_equal(log_last_index(bench->log), last);
    for (uint64_t index = bench->checkpoint + 1; index <= last; index++) {
        assert_entry(bench, index, 1);
    }
}

TEST(test_any_one_block_is_repaired_on_the_disk, set_up, tear_down)
{
    for (unsigned life = 0; life < 2; life++) {
        assert_restarts_whole();
        write_batches(2, BODY);
        go_quiet(bench);
    }
    const uint64_t marker = bench->log->head - LOG_BLOCK;
    for (uint64_t at = 0; at < marker; at += LOG_BLOCK) {
        wipe_block(REGION_OFFSET + at);
        assert_restarts_whole();
    }
}

TEST(test_each_run_has_its_own_repair_across_the_wrap, set_up, tear_down)
{
    write_batches(240, LARGE_BODY);
    bench->checkpoint = last;
    log_cut(bench->log, last);
    write_batches(80, LARGE_BODY);
    go_quiet(bench);
    assert_true(bench->log->head < log_tail(bench->log));
    for (uint64_t index = last; index > bench->checkpoint; index -= 20) {
        wipe_block(place_of(bench, index) + LOG_BLOCK);
    }
    assert_restarts_whole();
}

TEST(test_log_that_never_goes_quiet_has_parity_at_little_cost, set_up, tear_down)
{
    for (unsigned ms = 0; ms <= LOG_MARKER_MS; ms += 2) {
        write_batches(1, 100);
        bench->fake.now_ns += 2 * MS;
    }
    const uint64_t beside = sizeof(struct log_run) + LOG_BLOCK; /* one parity, one mark */
    assert_true(log_written_bytes(bench->log) <= (last - 1) * LOG_BLOCK + beside);
    wipe_block(place_of(bench, 50));
    assert_restarts_whole();
}

TEST(test_two_bad_blocks_of_a_run_or_bad_parity_are_corruption, set_up, tear_down)
{
    write_batches(4, BODY);
    go_quiet(bench);
    const uint64_t others[] = {place_of(bench, 4), (DISK_PARITY_BLOCK_FIRST + 1ull) * LOG_BLOCK};
    wipe_block(place_of(bench, 3));
    for (unsigned at = 0; at < 2; at++) {
        fake_disk_flip(&bench->fake, others[at], 1);
        assert_int_equal(restart(bench), STATUS_CORRUPT);
        fake_disk_flip(&bench->fake, others[at], 1);
    }
    assert_restarts_whole();
}

static enum status (*plain_write)(void *, uint64_t, const void *, size_t);

static enum status curing_write(void *context, uint64_t offset, const void *buffer, size_t bytes)
{
    if (bench->fake.disk.read_error_at - offset < bytes) {
        bench->fake.disk.read_error_at = UINT64_MAX;
    }
    return plain_write(context, offset, buffer, bytes);
}

TEST(test_unreadable_block_is_rewritten_or_ignored_if_unused, set_up, tear_down)
{
    write_batches(4, BODY);
    go_quiet(bench);
    plain_write = bench->fake.machine.block_write;
    bench->fake.machine.block_write = curing_write;
    bench->fake.disk.read_error_at = place_of(bench, 3);
    assert_restarts_whole();
    assert_int_equal(bench->fake.disk.read_error_at, UINT64_MAX);
    bench->fake.disk.read_error_at = REGION_OFFSET + bench->log->head + LOG_BLOCK;
    assert_restarts_whole();
}

TEST(test_unreadable_last_batch_is_not_taken_for_a_torn_one, set_up, tear_down)
{
    write_batches(4, BODY);
    const uint64_t place = place_of(bench, last);
    for (uint64_t block = 0; block < 2; block++) {
        bench->fake.disk.read_error_at = place + block * LOG_BLOCK;
        assert_int_equal(restart(bench), STATUS_CORRUPT);
    }
}

int main(void)
{
    return tests_run(NULL, NULL);
}
