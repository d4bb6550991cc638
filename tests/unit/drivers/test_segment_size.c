/* Segments of the world's connections fit the wire of the node that runs it
 * (drivers/net/segment_size.c). */
#include <stdlib.h>
#include <string.h>

/* NOLINTNEXTLINE(bugprone-suspicious-include): metal code is in no host library */
#include "drivers/net/segment_size.c"

#include "tests/unit/support/test.h"

enum { SEGMENT = 34, FRAME_BYTES = SEGMENT + 32, PACKET_BYTES_MAX = 1400 };

/* The sum over a segment is 0xffff if its checksum is right (RFC 9293, 3.1). */
static uint16_t sum_of(const uint8_t *frame)
{
    uint32_t sum = IPV4_PROTOCOL_TCP + FRAME_BYTES - SEGMENT;
    for (size_t at = IPV4_SOURCE; at < FRAME_BYTES; at += 2) {
        sum += ethernet_read16(frame + at);
    }
    sum = (sum & 0xffff) + (sum >> 16);
    return (uint16_t)((sum & 0xffff) + (sum >> 16));
}

/* A frame that begins a connection, with these 12 bytes of options. */
static void make_frame(uint8_t frame[FRAME_BYTES], const char *options)
{
    memset(frame, 0, FRAME_BYTES);
    ethernet_write16(frame + ETHERNET_TYPE, ETHERNET_TYPE_IPV4);
    frame[IPV4_VERSION] = 0x45;
    frame[IPV4_PROTOCOL] = IPV4_PROTOCOL_TCP;
    static const uint8_t addresses[] = {10, 77, 0, 100, 10, 77, 0, 2};
    memcpy(frame + IPV4_SOURCE, addresses, sizeof addresses);
    frame[SEGMENT + TCP_HEADER_WORDS] = 8 << 4;
    frame[SEGMENT + TCP_FLAG_BITS] = TCP_FLAG_SYN;
    memcpy(frame + SEGMENT + TCP_HEADER_BYTES_MIN, options, 12);
    ethernet_write16(frame + SEGMENT + TCP_CHECKSUM, (uint16_t)~sum_of(frame));
    assert_int_equal(sum_of(frame), 0xffff);
}

TEST(test_segment_size_is_lowered_to_the_wire_s)
{
    uint8_t frame[FRAME_BYTES];
    make_frame(frame, "\2\4\x05\xb4\0\0\0\0\0\0\0\0"); /* 1460 */
    segment_size_limit(frame, sizeof frame, PACKET_BYTES_MAX);
    assert_int_equal(ethernet_read16(frame + SEGMENT + 22), 1360);
    assert_int_equal(sum_of(frame), 0xffff);
    make_frame(frame, "\1\3\3\7\1\2\4\x05\xb4\0\0\0"); /* behind others, at an odd place */
    segment_size_limit(frame, sizeof frame, PACKET_BYTES_MAX);
    assert_int_equal(ethernet_read16(frame + SEGMENT + 27), 1360);
    assert_int_equal(sum_of(frame), 0xffff);
}

static void assert_kept(const uint8_t *frame, size_t bytes)
{
    uint8_t after[FRAME_BYTES];
    memcpy(after, frame, sizeof after);
    segment_size_limit(after, bytes, PACKET_BYTES_MAX);
    assert_memory_equal(after, frame, sizeof after);
}

TEST(test_segment_size_of_other_frames_is_left_alone)
{
    uint8_t frame[FRAME_BYTES];
    make_frame(frame, "\2\4\x02\x18\0\0\0\0\0\0\0\0"); /* 536: less than the wire takes */
    assert_kept(frame, sizeof frame);
    make_frame(frame, "\1\1\1\1\1\1\1\1\1\1\2\4"); /* cut off by the end of the header */
    assert_kept(frame, sizeof frame);
    make_frame(frame, "\7\0\2\4\x05\xb4\0\0\0\0\0\0"); /* an option without a length */
    assert_kept(frame, sizeof frame);
    make_frame(frame, "\2\4\x05\xb4\0\0\0\0\0\0\0\0");
    for (size_t bytes = 0; bytes < sizeof frame; bytes++) {
        assert_kept(frame, bytes);
    }
    frame[SEGMENT + TCP_FLAG_BITS] =
        TCP_FLAG_ACK; /* the connection has begun: it is no option there */
    assert_kept(frame, sizeof frame);
    make_frame(frame, "\2\4\x05\xb4\0\0\0\0\0\0\0\0");
    frame[IPV4_FRAGMENT + 1] = 1; /* the middle of a packet */
    assert_kept(frame, sizeof frame);
    make_frame(frame, "\2\4\x05\xb4\0\0\0\0\0\0\0\0");
    frame[IPV4_VERSION] = 0x41;
    assert_kept(frame, sizeof frame);
}

/* Both sides of a connection may be hostile: under ASan a byte outside of the frame would be seen. */
TEST(test_segment_size_of_any_header_reads_nothing_outside_of_the_frame)
{
    const char *given = getenv("EIDOLON_SEED");
    unsigned seed = given != NULL ? (unsigned)strtoul(given, NULL, 10) : 1;
    print_message("seed %u\n", seed);
    srand(seed);
    for (unsigned round = 0; round < 100000; round++) {
        uint8_t whole[FRAME_BYTES];
        make_frame(whole, "\2\4\x05\xb4\1\1\1\1\1\1\1\1");
        for (unsigned changes = 0; changes < 4; changes++) {
            whole[IPV4_VERSION + rand() % (FRAME_BYTES - IPV4_VERSION)] = (uint8_t)rand();
        }
        size_t bytes = (size_t)rand() % (FRAME_BYTES + 1);
        uint8_t *frame = malloc(bytes + 1); /* one more: none is no size */
        assert_non_null(frame);
        memcpy(frame + 1, whole, bytes);
        segment_size_limit(frame + 1, bytes, PACKET_BYTES_MAX);
        free(frame);
    }
}

TEST(test_segment_size_of_ipv6_leaves_room_for_its_longer_header)
{
    uint8_t frame[78] = {[12] = 0x86, 0xdd,     0x60, [19] = 24, 6,   [66] = 6 << 4,
                         2,           [74] = 2, 4,    5,         0xa0};
    segment_size_limit(frame, sizeof frame, PACKET_BYTES_MAX);
    assert_int_equal(ethernet_read16(frame + 76), 1340);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
