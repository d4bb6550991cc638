/* The built-in agent's log and events: paging, batching, power cuts and damage. */
#include "tests/unit/replicate/agent_test.h"

enum {
    LINE_BYTES = 100,
    LOG_BYTES = BUILTIN_LOG_CHUNKS * BUILTIN_CHUNK_BYTES,
    LOG_LINES = LOG_BYTES / LINE_BYTES,
    CHUNK_LINES = BUILTIN_CHUNK_BYTES / LINE_BYTES + 2,
};

static void log_lines(unsigned first, unsigned count)
{
    for (unsigned number = first; number < first + count; number++) {
        builtin_log(fake.agent, LOG_INFO, "%08u %079u", number, number);
    }
}

/* Count the numbered lines from `first` on. All lines must be whole and in order. */
static unsigned count_lines(unsigned first, unsigned count)
{
    static char text[LOG_BYTES + 1];
    size_t bytes = 0;
    unsigned long from = 0, next = 0;
    unsigned found = 0;
    do {
        char request[64];
        (void)snprintf(request, sizeof request, "agent log %lu", from);
        expect(request, "log next ");
        from = strtoul(fake.reply + strlen("log next "), NULL, 10);
        bytes += decode_reply(text + bytes, LOG_BYTES - bytes);
    } while (strstr(fake.reply, " end 0\n") != NULL);
    for (char *line = text, *end; line < text + bytes; line = end + 1) {
        end = memchr(line, '\n', bytes - (size_t)(line - text));
        if (memcmp(line, "1.000 warning ", 14) != 0) {
            const unsigned long number = strtoul(line + 11, NULL, 10);
            assert_int_equal(end + 1 - line, LINE_BYTES);
            assert_int_equal(number, strtoul(line + 20, NULL, 10));
            assert_true(number >= next);
            next = number + 1;
            found += number >= first && number < first + count;
        }
    }
    return found;
}

static void test_journal_power_cut_loses_only_the_last_batch(void **state)
{
    (void)state;
    for (unsigned run = 0; run < 6 * 12; run++) {
        replace_machine();
        for (unsigned first = 0; first < 400; first += 200) {
            log_lines(first, 10);
            fake_agent_run(&fake, BUILTIN_LOG_DELAY_MS);
            if (run / 6 % 2 == 0) {
                fake_agent_boot(&fake);
            }
            fake.operations_left = run % 6;
            log_lines(first + 10, 130);
            fake_agent_run(&fake, BUILTIN_LOG_DELAY_MS);
            power_cycle(run);
            assert_int_equal(count_lines(0, 10), 10);
            assert_int_equal(count_lines(first, 10), 10);
        }
    }
}

static void test_journal_busy_log_flushes_once_per_delay(void **state)
{
    (void)state;
    for (unsigned number = 0; number < 6000; number++) {
        log_lines(number, 1);
        fake_agent_run(&fake, 10);
    }
    fake_agent_run(&fake, 600000);
    assert_int_equal(fake.flushes, 60000 / BUILTIN_LOG_DELAY_MS);
    power_cycle(FAKE_AGENT_DROP_ALL);
    assert_int_equal(count_lines(0, 6000), 6000);
}

static void test_journal_full_log_keeps_newest_lines_and_all_events(void **state)
{
    (void)state;
    builtin_event(fake.agent, LOG_ERROR, "disk", "long ago");
    log_lines(0, 3 * LOG_LINES);
    for (unsigned boot = 0; boot < 2; boot++) {
        assert_in_range(count_lines(2 * LOG_LINES, LOG_LINES), LOG_LINES - CHUNK_LINES, LOG_LINES);
        expect("agent events 0", "event 1800000000000 error disk long ago\nevents next 0 end 1\n");
        fake_agent_run(&fake, BUILTIN_EVENT_DELAY_MS);
        power_cycle(FAKE_AGENT_DROP_ALL);
    }
}

static void test_journal_lost_write_does_not_revive_old_lines(void **state)
{
    (void)state;
    log_lines(0, LOG_LINES);
    fake_agent_run(&fake, BUILTIN_LOG_DELAY_MS);
    log_lines(LOG_LINES, 2000);
    fake.operations_left = 40;
    fake_agent_run(&fake, BUILTIN_LOG_DELAY_MS);
    power_cycle(5);
    assert_int_equal(count_lines(0, 1000), 0);
    assert_int_equal(count_lines(2100, LOG_LINES - 2100), LOG_LINES - 2100);
}

static void test_journal_bad_sectors_cost_one_chunk(void **state)
{
    (void)state;
    log_lines(0, 1000);
    fake_agent_run(&fake, BUILTIN_LOG_DELAY_MS);
    fake.bad =
        (struct disk_extent){fake.platform.layout.state.offset + BUILTIN_LOG_OFFSET + 8192, 8192};
    fake_agent_boot(&fake);
    assert_in_range(count_lines(0, 1000), 1000 - CHUNK_LINES, 999);
}

static void test_journal_refused_batch_is_written_later(void **state)
{
    (void)state;
    fake.fails_flushes = true;
    log_lines(0, 100);
    fake_agent_run(&fake, BUILTIN_LOG_DELAY_MS);
    assert_true(builtin_agent_sync(fake.agent));
    fake_agent_cut_power(&fake, FAKE_AGENT_DROP_ALL); /* of the disk's cache only */
    fake.fails_flushes = false;
    fake.full_submits = 3;
    fake_agent_run(&fake, 2ull * BUILTIN_JOURNAL_RETRY_MS);
    power_cycle(FAKE_AGENT_DROP_ALL);
    assert_int_equal(count_lines(0, 100), 100);
}

static void test_events_out_of_order_are_paged_by_time(void **state)
{
    (void)state;
    enum { COUNT = 701 };
    for (unsigned at = 0; at < COUNT; at++) {
        const unsigned time_ms = at * 97 % COUNT;
        builtin_log(fake.agent, LOG_INFO, "event %u clock %0*u", time_ms, time_ms < 200 ? 380 : 1,
                    at);
    }
    unsigned long next = 5;
    do {
        char request[64];
        (void)snprintf(request, sizeof request, "agent events %lu", next);
        const char *line = fake_agent_ask(&fake, request);
        for (; strncmp(line, "event ", 6) == 0; line = strchr(line, '\n') + 1) {
            assert_int_equal(strtoul(line + 6, NULL, 10), next++);
        }
        assert_int_equal(strtoul(line + strlen("events next "), NULL, 10), next % COUNT);
    } while (strstr(fake.reply, " end 0\n") != NULL);
    assert_int_equal(next, COUNT);
}

static void test_events_of_one_instant_do_not_stall_paging(void **state)
{
    (void)state;
    for (unsigned at = 0; at < 2 * BUILTIN_EVENTS_PER_REPLY; at++) {
        builtin_log(fake.agent, LOG_INFO, "event 0 start without a clock");
    }
    expect("agent events 0", "events next 1 end 0\n");
}

static void test_events_within_a_line_are_ignored(void **state)
{
    (void)state;
    builtin_log(fake.agent, LOG_INFO, "world: event 5 disk forged");
    assert_string_equal(fake_agent_ask(&fake, "agent events 0"), "events next 0 end 1\nok\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        AGENT_TEST(test_journal_power_cut_loses_only_the_last_batch),
        AGENT_TEST(test_journal_busy_log_flushes_once_per_delay),
        AGENT_TEST(test_journal_full_log_keeps_newest_lines_and_all_events),
        AGENT_TEST(test_journal_lost_write_does_not_revive_old_lines),
        AGENT_TEST(test_journal_bad_sectors_cost_one_chunk),
        AGENT_TEST(test_journal_refused_batch_is_written_later),
        AGENT_TEST(test_events_out_of_order_are_paged_by_time),
        AGENT_TEST(test_events_of_one_instant_do_not_stall_paging),
        AGENT_TEST(test_events_within_a_line_are_ignored),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
