/* The answer of a port that the network may not reach (drivers/net/tcp_reset.c). */
#include <stdlib.h>
#include <string.h>

/* NOLINTNEXTLINE(bugprone-suspicious-include): metal code is in no host library */
#include "drivers/net/tcp_reset.c"

#include "tests/unit/support/test.h"

enum { OPTIONS_BYTES = 4, SEGMENT = 34 + OPTIONS_BYTES, FRAME_BYTES = SEGMENT + 20 };

/* A connection from port 40000 of 192.168.1.7 to port 7000 of 192.168.1.100; the IP header has
 * options. */
static void make_question(uint8_t frame[FRAME_BYTES])
{
    static const uint8_t start[] = {2, 2, 2, 2, 2, 2, 1, 1, 1, 1, 1, 1, 8, 0, 0x46};
    static const uint8_t addresses[] = {192, 168, 1, 7, 192, 168, 1, 100};
    memset(frame, 0, FRAME_BYTES);
    memcpy(frame, start, sizeof start);
    frame[IPV4_PROTOCOL] = IPV4_PROTOCOL_TCP;
    memcpy(frame + IPV4_SOURCE, addresses, sizeof addresses);
    ethernet_write16(frame + SEGMENT + TCP_SOURCE_PORT, 40000);
    ethernet_write16(frame + SEGMENT + TCP_DESTINATION_PORT, 7000);
    memset(frame + SEGMENT + TCP_SEQUENCE, 0xff, 4);
    frame[SEGMENT + TCP_FLAG_BITS] = TCP_FLAG_SYN;
}

static uint16_t folded(uint32_t sum)
{
    sum = (sum & 0xffff) + (sum >> 16);
    return (uint16_t)((sum & 0xffff) + (sum >> 16));
}

TEST(test_tcp_reset_goes_back_to_who_asked)
{
    uint8_t question[FRAME_BYTES], answer[TCP_RESET_FRAME_BYTES];
    make_question(question);
    assert_int_equal(tcp_reset_port_asked(question, sizeof question), 7000);
    tcp_reset_make(question, answer);
    assert_memory_equal(answer, "\1\1\1\1\1\1\2\2\2\2\2\2\x08\0\x45", 15);
    assert_memory_equal(answer + IPV4_SOURCE, question + IPV4_DESTINATION, 4);
    assert_memory_equal(answer + IPV4_DESTINATION, question + IPV4_SOURCE, 4);
    const uint8_t *segment = answer + 34;
    assert_int_equal(ethernet_read16(segment + TCP_SOURCE_PORT), 7000);
    assert_int_equal(ethernet_read16(segment + TCP_DESTINATION_PORT), 40000);
    assert_int_equal(ethernet_read32(segment + 8), 0); /* behind sequence 0xffffffff */
    assert_int_equal(segment[TCP_FLAG_BITS], TCP_FLAG_RST | TCP_FLAG_ACK);
    /* Sums over what has its checksum in it (RFC 791, RFC 9293). */
    assert_int_equal(folded(add_words(0, answer + 14, 20)), 0xffff);
    assert_int_equal(folded(add_words(IPV4_PROTOCOL_TCP + 20, answer + IPV4_SOURCE, 28)), 0xffff);
}

TEST(test_tcp_reset_sees_only_what_begins_a_connection)
{
    uint8_t frame[FRAME_BYTES];
    make_question(frame);
    for (size_t bytes = 0; bytes < sizeof frame; bytes++) {
        assert_int_equal(tcp_reset_port_asked(frame, bytes), 0);
    }
    frame[SEGMENT + TCP_FLAG_BITS] = TCP_FLAG_SYN | TCP_FLAG_ACK;
    assert_int_equal(tcp_reset_port_asked(frame, sizeof frame), 0);
    make_question(frame);
    frame[IPV4_FRAGMENT + 1] = 1; /* the middle of a packet */
    assert_int_equal(tcp_reset_port_asked(frame, sizeof frame), 0);
    make_question(frame);
    frame[IPV4_PROTOCOL] = IPV4_PROTOCOL_UDP;
    assert_int_equal(tcp_reset_port_asked(frame, sizeof frame), 0);
    make_question(frame);
    frame[IPV4_VERSION] = 0x44; /* shorter than a header */
    assert_int_equal(tcp_reset_port_asked(frame, sizeof frame), 0);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
