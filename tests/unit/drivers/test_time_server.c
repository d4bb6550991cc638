/* Questions to a time server (drivers/net/time_server.c) are asked as often as it wants them. The
 * test is the server, and the network between. */
#include <stdio.h>
#include <string.h>

/* NOLINTBEGIN(bugprone-suspicious-include): metal code is in no host library */
#include "drivers/net/sntp.c"
#include "drivers/net/time_server.c"

#include "tests/unit/support/test.h"
/* NOLINTEND(bugprone-suspicious-include) */

enum { PORT = 123, HOUR_S = 3600 };

static const uint8_t address[4] = {192, 168, 1, 5};

/* -- the network, the clock -- */

static void (*receiver)(const uint8_t from[4], uint16_t port, const uint8_t *bytes, size_t count);
static uint8_t packet[SNTP_BYTES];
static unsigned questions;
static uint64_t now_ns;
static char log_line[300];

bool udp_port_open(void (*received)(const uint8_t from[4], uint16_t port, const uint8_t *bytes,
                                    size_t count))
{
    receiver = received;
    return true;
}

void udp_port_send(const uint8_t to[4], uint16_t port, const uint8_t *bytes, size_t count)
{
    assert_memory_equal(to, address, sizeof address);
    assert_int_equal(port, PORT);
    assert_int_equal(count, sizeof packet);
    memcpy(packet, bytes, count);
    questions++;
}

void entropy_fill(void *buffer, size_t bytes)
{
    memset(buffer, 7, bytes);
}

uint64_t timer_now_ns(void)
{
    return now_ns;
}

void platform_log(enum log_level level, const char *format, ...)
{
    (void)level;
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(log_line, sizeof log_line, format, arguments);
    va_end(arguments);
}

/* -- the server -- */

static struct machine_time heard;

static void time_told(void *context, const struct machine_time *time)
{
    (void)context;
    heard = *time;
}

/* Answer the question that was asked last: by a refusal's word, or by the time. */
static void answer(const char *word)
{
    memmove(packet + 24, packet + 40, 8);
    packet[0] = 0x24;
    packet[1] = word == NULL;
    if (word != NULL) {
        memcpy(packet + 12, word, 4);
    }
    memset(packet + 32, 0xee, 16);
    receiver(address, PORT, packet, sizeof packet);
}

/* Let time pass from deadline to deadline until the next question; returns its seconds. */
static unsigned seconds_to_next_question(void)
{
    unsigned before = questions;
    uint64_t began_ns = now_ns;
    while (questions == before) {
        uint64_t next_ns = time_server_next_deadline_ns();
        now_ns = next_ns > now_ns ? next_ns : now_ns;
        time_server_tick(now_ns);
    }
    return (unsigned)((now_ns - began_ns) / 1000000000);
}

static int begin(void **state)
{
    (void)state;
    now_ns = 1000000000;
    log_line[0] = 0;
    time_server_set(address, PORT);
    time_server_start(time_told, NULL);
    time_server_tick(now_ns);
    return 0;
}

/* -- tests -- */

TEST(test_time_server_that_answers_is_asked_each_minute, begin)
{
    assert_int_equal(seconds_to_next_question(), 2); /* the first one was lost */
    answer(NULL);
    assert_int_equal(heard.refusal, MACHINE_TIME_GIVEN);
    assert_int_equal(heard.asked_ns, now_ns);
    assert_int_equal(seconds_to_next_question(), 64);
}

TEST(test_slow_reply_does_not_end_the_retries, begin)
{
    now_ns += 1000000000; /* the request waited for the link and for ARP */
    answer(NULL);
    assert_int_equal(heard.answered_ns, now_ns);
    assert_int_equal(seconds_to_next_question(), 1);
    answer(NULL);
    assert_int_equal(seconds_to_next_question(), 64);
}

TEST(test_server_that_is_always_slow_is_polled_at_the_normal_interval, begin)
{
    static const unsigned intervals_s[] = {2, 4, 8, 16, 32, 64, 64};
    for (size_t i = 0; i < sizeof intervals_s / sizeof *intervals_s; i++) {
        now_ns += 1000000000;
        answer(NULL);
        assert_int_equal(1 + seconds_to_next_question(), intervals_s[i]);
    }
}

TEST(test_time_server_that_denies_is_never_asked_again, begin)
{
    answer("DENY");
    assert_int_equal(heard.refusal, MACHINE_TIME_DENIED);
    assert_non_null(strstr(log_line, "192.168.1.5 gives this node no time"));
    assert_int_equal(time_server_next_deadline_ns(), UINT64_MAX);
    time_server_set(address, PORT); /* but a person may want to try */
    assert_int_equal(seconds_to_next_question(), 0);
}

TEST(test_time_server_that_is_asked_too_often_is_asked_more_rarely, begin)
{
    answer("RATE");
    assert_int_equal(heard.refusal, MACHINE_TIME_TOO_OFTEN);
    assert_non_null(strstr(log_line, "each 128 s from now on"));
    assert_int_equal(seconds_to_next_question(), 128);
    answer("RATE");
    assert_int_equal(seconds_to_next_question(), 256);
    answer(NULL);
    assert_int_equal(heard.refusal, MACHINE_TIME_GIVEN);
    assert_int_equal(seconds_to_next_question(), 256);
    for (unsigned i = 0; i < 20; i++) {
        answer("RATE");
        assert_in_range(seconds_to_next_question(), 512, 37 * HOUR_S);
    }
}

int main(void)
{
    return tests_run(NULL, NULL);
}
