/* consensus/log_mark.h: a log that has lost its end says so, and no other does. */
#include <string.h>

#include "consensus/log_internal.h"
#include "tests/unit/support/log_bench.h"
#include "tests/unit/support/test.h"

enum { BODY = 5000, MARKS_BYTES = LOG_MARK_BLOCKS * LOG_BLOCK };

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

static void write_batches(unsigned count)
{
    for (unsigned at = 0; at < count; at++) {
        append_many(bench, ++last, 1, 1, BODY);
        settle(bench);
    }
}

/* NULL: zeros. */
static void put(uint64_t offset, const void *content, size_t bytes)
{
    uint8_t *current = bench->fake.disk.current + offset;
    if (content == NULL) {
        memset(current, 0, bytes);
    } else {
        memcpy(current, content, bytes);
    }
    memcpy(bench->fake.disk.durable + offset, current, bytes);
}

static uint64_t batch_of(uint64_t index)
{
    return place_of(bench, index) / LOG_BLOCK * LOG_BLOCK;
}

static void zero_from(uint64_t offset)
{
    put(offset, NULL, REGION_OFFSET + bench->log->head - offset);
}

static void assert_cut_behind(uint64_t index)
{
    assert_int_equal(restart(bench), STATUS_CORRUPT);
    assert_true(log_is_cut(bench->log));
    assert_non_null(strstr(bench->reason, "lost its end"));
    assert_int_equal(log_last_index(bench->log), index);
    for (uint64_t at = bench->checkpoint + 1; at <= index; at++) {
        assert_entry(bench, at, 1);
    }
}

static void assert_ends_with(uint64_t index)
{
    assert_int_equal(restart(bench), STATUS_OK);
    assert_false(log_is_cut(bench->log));
    assert_int_equal(log_last_index(bench->log), index);
}

/* --- A lost end --- */

TEST(test_end_of_any_length_that_is_lost_is_corrupt, set_up, tear_down)
{
    write_batches(5);
    go_quiet(bench);
    uint64_t end = REGION_OFFSET + bench->log->head, batches[8];
    for (uint64_t index = 2; index <= last; index++) {
        batches[index] = batch_of(index);
    }
    for (uint64_t index = last; index >= 2; index--) {
        put(batches[index], NULL, end - batches[index]);
        assert_cut_behind(index - 1);
        assert_int_equal(log_newest_mark(bench->log)->last_index, last);
    }
    assert_int_equal(
        log_open_first(bench->log, REGION_OFFSET, REGION_BYTES, raft_id, 1, 1, bench->reason),
        STATUS_CORRUPT);
}

TEST(test_log_that_never_goes_quiet_is_marked_without_a_flush, set_up, tear_down)
{
    for (unsigned ms = 0; ms <= LOG_MARKER_MS; ms += 20) {
        write_batches(1);
        bench->fake.now_ns += 20 * MS;
    }
    assert_int_equal(bench->fake.disk.flushes, last - 1);
    zero_from(batch_of(last - 1));
    assert_cut_behind(last - 2);
}

TEST(test_lost_replacement_is_corrupt_though_the_log_is_longer, set_up, tear_down)
{
    write_batches(5);
    go_quiet(bench);
    append_many(bench, 4, 1, 2, BODY);
    go_quiet(bench);
    zero_from(batch_of(4));
    assert_cut_behind(last);
}

TEST(test_one_lost_block_and_the_marker_are_repaired, set_up, tear_down)
{
    write_batches(3);
    go_quiet(bench);
    zero_from(batch_of(last) + LOG_BLOCK);
    assert_ends_with(last);
    assert_entry(bench, last, 1);
}

TEST(test_lost_end_that_a_checkpoint_covers_is_no_loss, set_up, tear_down)
{
    write_batches(3);
    go_quiet(bench);
    zero_from(batch_of(3));
    bench->checkpoint = last;
    assert_ends_with(last);
    write_batches(2);
    go_quiet(bench);
    assert_ends_with(last);
    zero_from(batch_of(last));
    assert_cut_behind(last - 1);
}

TEST(test_lost_end_behind_a_checkpoint_of_a_later_term_is_no_loss, set_up, tear_down)
{
    write_batches(5);
    go_quiet(bench);
    zero_from(batch_of(2));
    bench->checkpoint = 3;
    bench->checkpoint_term = 2;
    assert_ends_with(3);
}

/* --- The mark itself --- */

/* The round of a mark, with its batch lost: the mark is torn after each of its bytes. */
TEST(test_torn_mark_leaves_a_true_one, set_up, tear_down)
{
    static uint8_t old[MARKS_BYTES], new[MARKS_BYTES];
    for (unsigned turn = 0; turn < 3; turn++) {
        write_batches(1);
        go_quiet(bench);
    }
    memcpy(old, bench->fake.disk.current + log_mark_offset(0), sizeof old);
    write_batches(1);
    const uint64_t marker = REGION_OFFSET + bench->log->head, earlier = batch_of(last - 1);
    go_quiet(bench);
    zero_from(marker);
    memcpy(new, bench->fake.disk.current + log_mark_offset(0), sizeof new);
    assert_memory_not_equal(old, new, LOG_BLOCK);
    for (size_t bytes = 0; bytes <= sizeof(struct log_mark); bytes++) {
        put(log_mark_offset(0), old, sizeof old);
        put(log_mark_offset(0), new, bytes);
        assert_int_equal(reopen(bench), STATUS_OK);
        assert_int_equal(log_last_index(bench->log), last);
        const bool is_whole = memcmp(bench->fake.disk.current + log_mark_offset(0), new,
                                     sizeof(struct log_mark)) == 0;
        assert_int_equal(log_newest_mark(bench->log)->last_index, is_whole ? last : last - 1);
    }
    put(log_mark_offset(0), NULL, LOG_BLOCK);
    put(earlier, NULL, marker - earlier);
    assert_cut_behind(last - 2);
}

TEST(test_mark_names_nothing_of_its_own_round, set_up, tear_down)
{
    write_batches(2);
    bench->fake.now_ns += LOG_MARKER_MS * MS;
    append_many(bench, last + 1, 1, 1, BODY);
    log_note_commit(bench->log, last + 1);
    settle(bench);
    zero_from(batch_of(last + 1));
    assert_ends_with(last);
    assert_int_equal(log_newest_mark(bench->log)->last_index, last);
    assert_int_equal(log_known_commit(bench->log), last);
}

TEST(test_disk_without_a_readable_mark_opens_and_gets_one, set_up, tear_down)
{
    write_batches(3);
    go_quiet(bench);
    put(log_mark_offset(0), NULL, MARKS_BYTES);
    bench->fake.disk.read_error_at = log_mark_offset(1);
    assert_ends_with(last);
    bench->fake.disk.read_error_at = UINT64_MAX;
    go_quiet(bench);
    zero_from(batch_of(last));
    assert_cut_behind(last - 1);
}

/* As a release without marks leaves it: that replaces entries, and laps the ring. */
TEST(test_outdated_mark_does_no_harm, set_up, tear_down)
{
    static uint8_t old[MARKS_BYTES];
    write_batches(3);
    log_note_commit(bench->log, last);
    go_quiet(bench);
    memcpy(old, bench->fake.disk.current + log_mark_offset(0), sizeof old);
    append_many(bench, last, 1, 2, BODY);
    go_quiet(bench);
    put(log_mark_offset(0), old, sizeof old);
    assert_ends_with(last);
    assert_int_equal(log_known_commit(bench->log), 1);
    for (unsigned turn = 0; turn < 3; turn++) {
        bench->checkpoint = last;
        bench->checkpoint_term = 2;
        log_cut(bench->log, last);
        append_many(bench, last + 1, 100, 2, 60000);
        last += 100;
        go_quiet(bench);
    }
    put(log_mark_offset(0), old, sizeof old);
    assert_ends_with(last);
}

TEST(test_mark_of_another_incarnation_is_none, set_up, tear_down)
{
    write_batches(3);
    go_quiet(bench);
    assert_int_equal(
        log_open(bench->log, REGION_OFFSET, REGION_BYTES, raft_id + 256, 1, 1, bench->reason),
        STATUS_OK);
    assert_int_equal(log_newest_mark(bench->log)->number, 0);
}

/* --- The commit index --- */

TEST(test_commit_that_comes_late_is_stored_and_then_the_log_rests, set_up, tear_down)
{
    write_batches(3);
    go_quiet(bench);
    log_note_commit(bench->log, 3);
    log_note_commit(bench->log, 2);
    assert_int_equal(log_known_commit(bench->log), 3);
    go_quiet(bench);
    assert_int_equal(log_deadline_ns(bench->log), UINT64_MAX);
    assert_ends_with(last);
    assert_int_equal(log_known_commit(bench->log), 3);
    log_note_commit(bench->log, 3);
    assert_int_equal(log_deadline_ns(bench->log), UINT64_MAX);
}

TEST(test_known_commit_stays_between_checkpoint_and_end, set_up, tear_down)
{
    write_batches(2);
    append_many(bench, last + 1, 1, 1, BODY);
    log_note_commit(bench->log, 100);
    assert_int_equal(log_known_commit(bench->log), last + 1);
    log_drop_unpersisted(bench->log);
    assert_int_equal(log_known_commit(bench->log), last);
    go_quiet(bench);
    log_restart(bench->log, 50, 2);
    assert_int_equal(log_known_commit(bench->log), 50);
    bench->checkpoint = 50;
    bench->checkpoint_term = 2;
    assert_ends_with(50);
    assert_int_equal(log_known_commit(bench->log), 50);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
