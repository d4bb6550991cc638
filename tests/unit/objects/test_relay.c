/* The relay of object links: its frames, its stream and its JSON lines. */
#include <stdlib.h>
#include <string.h>

#include "objects/programs/relay/limits.h"
#include "objects/programs/relay/message.h"
#include "objects/programs/relay/stream.h"
#include "tests/unit/support/test.h"

static struct frame frame, decoded;

static uint32_t below(uint32_t bound)
{
    static uint64_t state = 1;
    state = state * 6364136223846793005u + 1442695040888963407u;
    return (uint32_t)(state >> 33) % bound;
}

/* From an allocation of the exact size, so that the sanitizer sees an overrun. */
static bool decode(size_t bytes)
{
    uint8_t *exact = calloc(1, bytes + (bytes == 0));
    memcpy(exact, &frame, bytes < sizeof frame ? bytes : sizeof frame);
    const bool is_valid = frame_decode(exact, bytes, &decoded);
    free(exact);
    return is_valid;
}

TEST(test_frame_of_wrong_kind_or_length_is_refused)
{
    for (uint32_t bytes = 0; bytes < sizeof frame + 8; bytes++) {
        const bool fits = bytes >= 16 && bytes <= 8192;
        const bool expected[] = {false, fits, fits, bytes == 24, fits, false};
        for (frame.kind = 0; frame.kind < 6; frame.kind++) {
            frame.bytes = bytes - FRAME_HEAD_BYTES;
            assert_int_equal(decode(bytes), expected[frame.kind]);
            frame.bytes ^= 1u << below(32);
            assert_false(decode(bytes));
        }
    }
}

TEST(test_stream_delivers_each_byte_once_across_connections)
{
    struct stream ends[2] = {0};
    uint64_t written[2] = {0}, delivered[2] = {0};
    bool is_cut[2] = {false};
    for (unsigned step = 0; step < 6000; step++) {
        const unsigned side = below(2);
        const bool is_calm = step >= 5000;
        struct stream *from = &ends[side], *to = &ends[!side];
        for (unsigned left = is_calm ? 0 : below(below(50) == 0 ? 30000 : 100); left > 0; left--)
            buffer_add(&from->output, &(uint8_t){(uint8_t)(written[side]++ % 251)}, 1);
        is_cut[side] |= !is_calm && below(10) == 0;
        from->owes_ping = below(8) == 0;
        if (stream_next(from, &frame) && !is_cut[side]) {
            assert_true(decode(FRAME_HEAD_BYTES + frame.bytes) && stream_receive(to, &decoded));
            for (size_t at = 0; at < to->input.bytes; at++)
                assert_int_equal((uint8_t)to->input.data[at], delivered[side]++ % 251);
            buffer_drop(&to->input, to->input.bytes);
        }
        if (below(10) == 0) {
            assert_true(stream_resume(from, to->received) && stream_resume(to, from->received));
            is_cut[0] = is_cut[1] = false;
        }
    }
    for (unsigned side = 0; side < 2; side++) {
        assert_int_equal(delivered[side], written[side]);
        assert_int_equal(ends[side].output.bytes, 0);
        stream_free(&ends[side]);
    }
}

TEST(test_stream_refuses_impossible_acknowledgement)
{
    struct stream stream = {0};
    buffer_add(&stream.output, "abcd", 4);
    assert_false(stream_resume(&stream, 1));
    assert_true(stream_next(&stream, &frame) && stream_resume(&stream, 2));
    assert_false(stream_resume(&stream, 1));
    frame.received = UINT64_MAX;
    assert_false(stream_receive(&stream, &frame));
    assert_int_equal(stream.received, 0);
    stream_free(&stream);
}

TEST(test_stream_refuses_endless_line)
{
    struct stream stream = {0};
    frame = (struct frame){.kind = FRAME_DATA, .bytes = FRAME_DATA_BYTES_MAX};
    while (stream_receive(&stream, &frame))
        assert_true(stream.input.bytes <= MESSAGE_BYTES_MAX + FRAME_DATA_BYTES_MAX);
    assert_true(stream.input.bytes > MESSAGE_BYTES_MAX);
    stream_free(&stream);
}

TEST(test_message_with_too_many_values_is_skipped)
{
    struct buffer lines = {0};
    for (unsigned i = 0; i < 100000; i++)
        buffer_add(&lines, i == 0 ? "[{}" : ",{}", 3);
    buffer_add(&lines, "]\ntrue\n", 7);
    assert_null(message_take(&lines, PARSED_BYTES_MAX));
    assert_ptr_equal(message_take(&lines, PARSED_BYTES_MAX), json_true());
    buffer_free(&lines);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
