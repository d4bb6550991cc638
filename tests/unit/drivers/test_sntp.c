/* drivers/net/sntp.h: packets laid out by RFC 5905, section 7.3. */
#include <string.h>

/* NOLINTNEXTLINE(bugprone-suspicious-include): metal code is in no host library */
#include "drivers/net/sntp.c"

#include "tests/unit/support/test.h"

static const uint64_t number = 0x1122334455667788;

/* 2026-12-21 12:00:00.5 UTC: seconds since 1900, and half of 2^32. */
static const uint8_t answer[SNTP_BYTES] = {
    0x24,        2,    0,           0xe9, [24] = 0x11, 0x22, 0x33, 0x44, 0x55, 0x66,
    0x77,        0x88, [32] = 0xee, 0xd3, 0x93,        0x40, 0x80, 0,    0,    0,
    [40] = 0xee, 0xd3, 0x93,        0x40, 0xc0,        0,    0,    0,
};
static const uint64_t noon_ns = 1797854400000000000u;

TEST(test_sntp_question_has_the_number_and_no_clock_of_ours)
{
    uint8_t packet[SNTP_BYTES];
    memset(packet, 0xff, sizeof packet);
    sntp_question(packet, number);
    const uint8_t expected[SNTP_BYTES] = {0x23, [40] = 0x11, 0x22, 0x33, 0x44,
                                          0x55, 0x66,        0x77, 0x88};
    assert_memory_equal(packet, expected, sizeof packet);
}

TEST(test_sntp_answer_tells_the_two_times)
{
    struct sntp_times times = {0};
    assert_int_equal(sntp_answer(answer, sizeof answer, number, &times), SNTP_TIMES);
    assert_int_equal(times.received_ns, noon_ns + 500000000);
    assert_int_equal(times.sent_ns, noon_ns + 750000000);
}

TEST(test_sntp_answer_after_2036_is_of_the_next_era)
{
    uint8_t packet[SNTP_BYTES];
    struct sntp_times times = {0};
    memcpy(packet, answer, sizeof packet);
    memset(packet + 32, 0, 16);
    packet[35] = packet[43] = 1;
    assert_int_equal(sntp_answer(packet, sizeof packet, number, &times), SNTP_TIMES);
    assert_int_equal(times.sent_ns / 1000000000, 2085978496 + 1); /* RFC 5905, figure 4 */
}

static enum sntp_outcome answer_of_stratum_0(const char *word, uint64_t to)
{
    uint8_t packet[SNTP_BYTES];
    struct sntp_times times = {1, 2};
    memcpy(packet, answer, sizeof packet);
    packet[0] = 0xe4;
    packet[1] = 0;
    memcpy(packet + 12, word, 4);
    enum sntp_outcome outcome = sntp_answer(packet, sizeof packet, to, &times);
    assert_int_equal(times.sent_ns, 2);
    return outcome;
}

/* RFC 5905, 7.4. */
TEST(test_sntp_refusal_is_told_by_its_word)
{
    assert_int_equal(answer_of_stratum_0("DENY", number), SNTP_DENIED);
    assert_int_equal(answer_of_stratum_0("RSTR", number), SNTP_DENIED);
    assert_int_equal(answer_of_stratum_0("RATE", number), SNTP_TOO_OFTEN);
    assert_int_equal(answer_of_stratum_0("STEP", number), SNTP_NOTHING);
    assert_int_equal(answer_of_stratum_0("DENY", number + 1), SNTP_NOTHING); /* a stranger's */
}

static void refuses(size_t at, uint8_t byte)
{
    uint8_t packet[SNTP_BYTES];
    struct sntp_times times = {1, 2};
    memcpy(packet, answer, sizeof packet);
    packet[at] = byte;
    assert_int_equal(sntp_answer(packet, sizeof packet, number, &times), SNTP_NOTHING);
    assert_int_equal(times.sent_ns, 2);
}

TEST(test_sntp_answer_that_is_none_is_refused)
{
    struct sntp_times times = {0};
    assert_int_equal(sntp_answer(answer, sizeof answer - 1, number, &times), SNTP_NOTHING);
    assert_int_equal(sntp_answer(answer, sizeof answer, number + 1, &times), SNTP_NOTHING);
    refuses(0, 0x23);  /* a question */
    refuses(0, 0xe4);  /* the server does not know the time */
    refuses(1, 0);     /* it has no time, and no known word for why */
    refuses(1, 16);    /* not synchronised */
    refuses(40, 0xed); /* sent before it was received */
}

int main(void)
{
    return tests_run(NULL, NULL);
}
