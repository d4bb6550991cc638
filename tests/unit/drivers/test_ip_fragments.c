/* Pieces of packets (drivers/net/ip_fragments.c) fit the wire, and make the packet again. */
#include <string.h>

/* NOLINTNEXTLINE(bugprone-suspicious-include): metal code is in no host library */
#include "drivers/net/ip_fragments.c"

#include "tests/unit/support/test.h"

enum { FRAME_BYTES = 1514, CONTENT = 34, CONTENT_BYTES = FRAME_BYTES - CONTENT };

static uint8_t frame[FRAME_BYTES];

/* A datagram, or a piece of a longer one whose header says `place`. */
static void make_frame(uint16_t place)
{
    static const uint8_t head[] = {[12] = 8, 0, 0x45, 0, 5, 0xdc, 0x12, 0x34, 0, 0, 64, 17};
    for (size_t i = 0; i < sizeof frame; i++) {
        frame[i] = (uint8_t)(i * 7 + i / 256);
    }
    memcpy(frame, head, sizeof head);
    ethernet_write16(frame + 20, place);
}

static bool checksum_is_right(const uint8_t *header)
{
    uint32_t sum = 0;
    for (unsigned i = 0; i < 20; i += 2) {
        sum += ethernet_read16(header + i);
    }
    return (sum & 0xffff) + (sum >> 16) == 0xffff;
}

/* Returns how many there were. */
static unsigned assert_pieces_make_it_again(unsigned packet_bytes_max, uint16_t place)
{
    uint8_t whole[CONTENT_BYTES] = {0}, piece[FRAME_BYTES];
    size_t done = 0, bytes, got = 0;
    unsigned count = 0;
    make_frame(place);
    assert_true(packet_may_be_cut(frame, sizeof frame));
    while ((bytes = packet_next_piece(frame, packet_bytes_max, &done, piece)) > 0) {
        size_t content = bytes - CONTENT;
        uint16_t said = ethernet_read16(piece + 20);
        assert_true(bytes <= packet_bytes_max + 14);
        assert_int_equal(ethernet_read16(piece + 16), bytes - 14);
        assert_true(checksum_is_right(piece + 14));
        assert_memory_equal(piece + 18, frame + 18, 2); /* by which they are known to be one */
        assert_int_equal((said & 0x1fff) - (place & 0x1fff), got / 8);
        memcpy(whole + got, piece + CONTENT, content);
        got += content;
        bool more = got < CONTENT_BYTES || (place & 0x2000) != 0;
        assert_int_equal((said & 0x2000) != 0, more);
        count++;
    }
    assert_int_equal(got, CONTENT_BYTES);
    assert_memory_equal(whole, frame + CONTENT, CONTENT_BYTES);
    return count;
}

TEST(test_packet_pieces_fit_the_wire_and_make_the_packet_again)
{
    assert_int_equal(assert_pieces_make_it_again(1450, 0), 2);
    assert_int_equal(assert_pieces_make_it_again(576, 0), 3);
}

TEST(test_packet_pieces_of_a_piece_keep_its_place)
{
    assert_int_equal(assert_pieces_make_it_again(1400, 0x2000 | 370), 2); /* amid a datagram */
    assert_int_equal(assert_pieces_make_it_again(1400, 740), 2);          /* its last one */
}

TEST(test_packet_that_must_not_or_cannot_be_cut_is_left)
{
    make_frame(0x4000);
    assert_false(packet_may_be_cut(frame, sizeof frame));
    make_frame(0);
    assert_false(packet_may_be_cut(frame, sizeof frame - 1)); /* it says that it is longer */
    frame[14] = 0x44;
    assert_false(packet_may_be_cut(frame, sizeof frame));
    make_frame(0);
    frame[13] = 6;
    assert_false(packet_may_be_cut(frame, sizeof frame));
}

TEST(test_packet_pieces_of_ipv6_get_a_header_or_keep_theirs)
{
    static const uint8_t head[] = {[12] = 0x86, 0xdd, 0x60, 0, 0, 0, 5, 0xb4, 17};
    uint8_t first[FRAME_BYTES] = {0}, second[FRAME_BYTES], again[FRAME_BYTES];
    size_t done = 0;
    make_frame(0);
    memcpy(frame, head, sizeof head);
    assert_true(packet_may_be_cut(frame, sizeof frame));
    assert_int_equal(packet_next_piece6(frame, 1450, 0x07070707, &done, first), 62 + 1400);
    assert_int_equal(packet_next_piece6(frame, 1450, 0x07070707, &done, second), 62 + 60);
    assert_int_equal(packet_next_piece6(frame, 1450, 0x07070707, &done, again), 0);
    assert_memory_equal(first + 18, "\5\x80\x2c", 3);
    assert_memory_equal(first + 54, "\21\0\0\1\7\7\7\7", 8);
    assert_memory_equal(second + 54, "\21\0\5\x78\7\7\7\7", 8);
    assert_memory_equal(first + 62, frame + 54, 1400);
    assert_memory_equal(second + 62, frame + 54 + 1400, 60);
    done = 1232;
    assert_int_equal(packet_next_piece6(first, 1280, 9, &done, again), 62 + 168);
    assert_memory_equal(again + 54, "\21\0\4\xd1\7\7\7\7", 8);
    assert_memory_equal(again + 62, frame + 54 + 1232, 168);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
