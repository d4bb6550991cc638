/* The log (kernel/log.c) never waits for a slow serial port, and says what it drops. */
#include <string.h>

#include "kernel/log.c" /* NOLINT(bugprone-suspicious-include): metal code is in no host library */

#include "tests/unit/support/test.h"

enum { FIFO_BYTES = 16, BYTE_NS = 86806, LINES = 2000 };

static char sent[4 * LOG_RING_BYTES];
static size_t sent_bytes;
static uint64_t clock_ns, fifo_empty_ns;
static unsigned waits, shown;

uint64_t timer_now_ns(void)
{
    return clock_ns;
}

void display_line(const char *text, size_t bytes)
{
    (void)text, (void)bytes;
    shown++;
}

size_t serial_try_write(enum serial_port port, const char *text, size_t bytes)
{
    (void)port;
    if (clock_ns < fifo_empty_ns) {
        return 0;
    }
    bytes = smaller(bytes, FIFO_BYTES);
    memcpy(sent + sent_bytes, text, bytes);
    sent_bytes += bytes;
    fifo_empty_ns = clock_ns + bytes * BYTE_NS;
    return bytes;
}

void serial_write(enum serial_port port, const char *text, size_t bytes)
{
    (void)port;
    memcpy(sent + sent_bytes, text, bytes);
    sent_bytes += bytes;
    waits++;
}

static int set_up(void **state)
{
    (void)state;
    memset(sent, 0, sizeof sent);
    sent_bytes = clock_ns = fifo_empty_ns = waits = shown = 0;
    log_defer();
    return 0;
}

static void drain_to(size_t bytes)
{
    for (uint64_t due_ns; sent_bytes < bytes && (due_ns = log_poll()) != UINT64_MAX;) {
        clock_ns = due_ns;
    }
}

/* Returns how many lines from 0 on were sent intact and in order. */
static unsigned count_lines(void)
{
    unsigned count = 0;
    for (const char *at = sent; (at = strchr(at, ' ')) != NULL; count++) {
        char line[100];
        const size_t bytes = (size_t)snprintf(line, sizeof line, " info %060u\n", count);
        if (strncmp(at, line, bytes) != 0) {
            break;
        }
        at += bytes;
    }
    return count;
}

TEST(test_log_lines_pass_a_slow_port_in_order_without_a_wait, set_up)
{
    for (unsigned line = 0; line < LINES; line++) {
        log_format(LOG_INFO, "%060u", line);
        drain_to(line * 60ull); /* never all, so that the ring wraps */
    }
    drain_to(SIZE_MAX);
    assert_int_equal(count_lines(), LINES);
    assert_int_equal(waits, 0);
}

TEST(test_log_full_ring_keeps_warnings_and_counts_the_rest, set_up)
{
    char notice[100];
    for (unsigned line = 0; line < LINES; line++) {
        log_format(LOG_INFO, "%060u", line);
    }
    log_format(LOG_WARNING, "important %0100d", 0);
    drain_to(SIZE_MAX);
    (void)snprintf(notice, sizeof notice, "; %u lines were dropped\n", LINES - count_lines());
    assert_non_null(strstr(sent, notice));
    assert_non_null(strstr(sent, "important"));
    assert_int_equal(waits, 0);
}

TEST(test_log_stuck_port_lets_the_loop_sleep_and_the_screen_work, set_up)
{
    fifo_empty_ns = UINT64_MAX;
    log_line(LOG_WARNING, "first");
    log_line(LOG_WARNING, "second");
    assert_int_equal(log_poll(), LOG_POLL_NS);
    assert_int_equal(shown, 1);
    clock_ns = LOG_STUCK_NS;
    assert_int_equal(log_poll(), UINT64_MAX);
    assert_int_equal(shown, 2);
    log_flush();
    assert_string_equal(sent, "0.000 warning first\n0.000 warning second\n");
}

int main(void)
{
    return tests_run(NULL, NULL);
}
