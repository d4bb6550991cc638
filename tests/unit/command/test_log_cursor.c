/* Following a node's log, and the times of `compose logs`. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster-sim/command/compose/cli/log_time.h"
#include "cluster-sim/command/nodes/log_cursor.h"
#include "tests/unit/support/test.h"

enum { LINE = 20 };

static struct text {
    size_t oldest, end; /* a ring has lost what is before `oldest` */
    char bytes[1 << 20];
} current, older, printed, expected;
static struct log_cursor cursor;
static unsigned reads, failing_read;

static enum outcome read_piece(unsigned node, bool is_older, uint64_t from, struct log_piece *piece)
{
    const struct text *log = is_older ? &older : &current;
    (void)node;
    if (++reads == failing_read) {
        return OUTCOME_TIMED_OUT;
    }
    piece->next = from < log->oldest ? log->oldest : from;
    for (piece->bytes = 0; piece->bytes < sizeof piece->text && piece->next < log->end;) {
        piece->text[piece->bytes++] = log->bytes[piece->next++];
    }
    return OUTCOME_OK;
}

static void add(struct text *text, unsigned first, unsigned end)
{
    for (unsigned line = first; line < end; line++) {
        text->end += (size_t)snprintf(text->bytes + text->end, LINE + 1, "%19u\n", line);
    }
}

static void begin(unsigned lines)
{
    current.oldest = current.end = older.end = reads = failing_read = 0;
    cursor = (struct log_cursor){.read = read_piece};
    add(&current, 0, lines);
}

static void expect(unsigned first, unsigned end, bool has_gap)
{
    printed.end = expected.end = 0;
    do {
        while (log_cursor_next(&cursor) != OUTCOME_OK) {
        }
        memcpy(printed.bytes + printed.end, cursor.piece.text, cursor.piece.bytes);
        printed.end += cursor.piece.bytes;
    } while (cursor.piece.bytes > 0);
    add(&expected, first, end);
    assert_int_equal(printed.end, expected.end);
    assert_memory_equal(printed.bytes, expected.bytes, printed.end);
    assert_int_equal(cursor.has_gap, has_gap);
}

TEST(test_cursor_tail_has_the_last_lines_of_a_file_or_a_ring)
{
    static const unsigned counts[] = {0, 1, 409, 410, 2048, 30000};
    for (unsigned at = 0; at < 6 * 6 * 2; at++) {
        const unsigned lines = counts[at % 6], tail = counts[at / 6 % 6],
                       lost = at / 36 * lines / 2;
        begin(lines);
        current.oldest = (size_t)lost * LINE;
        assert_int_equal(log_cursor_seek_tail(&cursor, tail), OUTCOME_OK);
        assert_true(tail > 1 || reads < 20);
        expect(tail < lines - lost ? lines - tail : lost, lines, false);
    }
}

TEST(test_cursor_crosses_a_rotation_whichever_read_fails)
{
    for (unsigned at = 0; at < 24; at++) {
        const unsigned end = at % 2 == 0 ? 4001 : 9000; /* shorter or longer than before */
        begin(3000);
        expect(0, 3000, false);
        add(&current, 3000, 4000);
        older = current;
        current.end = 0;
        add(&current, 4000, end);
        failing_read = reads + at / 2;
        expect(3000, end, false);
    }
}

TEST(test_cursor_reports_a_rotation_whose_older_log_is_out_of_reach)
{
    begin(3000);
    expect(0, 3000, false);
    current.end = 0;
    add(&current, 4000, 9000);
    expect(4000, 9000, true);
}

TEST(test_cursor_repeats_nothing_after_a_power_cut_took_the_end)
{
    begin(3000);
    expect(0, 3000, false);
    current.end -= (size_t)100 * LINE;
    add(&current, 3000, 3500);
    expect(3000, 3500, false);
}

TEST(test_cursor_reports_a_ring_that_overtook_it)
{
    begin(3000);
    expect(0, 3000, false);
    add(&current, 3000, 9000);
    current.oldest = (size_t)5000 * LINE;
    expect(5000, 9000, true);
}

TEST(test_time_has_the_forms_of_docker)
{
    static const struct {
        const char *text;
        int64_t ms; /* 0: refused */
    } cases[] = {{"1h30m", 4600000},
                 {"1.5s", 9998500},
                 {"20ms", 9999980},
                 {"999h", 1},
                 {"12.5", 12500},
                 {"1970-01-02", 82800000},
                 {"1970-01-02T01", 86400000},
                 {"1970-01-02Z", 86400000},
                 {"1970-01-01T00:01:02.25Z", 62250},
                 {"1970-01-01T03:00+02:00", 3600000},
                 {"", 0},
                 {"1d", 0},
                 {"1h3", 0},
                 {"nan", 0},
                 {"1e9", 0},
                 {"2026-02-30", 0},
                 {"2026-01-01T", 0},
                 {"2026-01-01T10:00Zx", 0}};
    assert_int_equal(setenv("TZ", "CET-1", 1), 0);
    for (size_t at = 0; at < sizeof cases / sizeof *cases; at++) {
        int64_t ms = 0;
        assert_int_equal(log_time_parse(cases[at].text, 10000000, &ms), cases[at].ms != 0);
        assert_int_equal(ms, cases[at].ms);
    }
}

int main(void)
{
    return tests_run(NULL, NULL);
}
