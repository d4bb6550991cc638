/* VERIFY: what a browser sends is checked before it is used (objects/web/http.c, websocket.c). */
#include <string.h>

#include "objects/web/http.h"
#include "objects/web/websocket.h"
#include "tests/unit/support/test.h"

enum { LONGEST = 1000 };

/* --- Requests --------------------------------------------------------------------------------- */

static enum http_result read_text(const char *text, struct http_request *request)
{
    size_t head_bytes = 0;
    enum http_result result = http_read(text, strlen(text), request, &head_bytes);
    if (result == HTTP_READ) {
        assert_int_equal(head_bytes, strlen(text));
    }
    return result;
}

TEST(test_web_request_for_a_socket_is_read)
{
    struct http_request request;
    assert_int_equal(read_text("GET /terminal?session=a&rows=5 HTTP/1.1\r\nHost: localhost:80\r\n"
                               "Origin: http://localhost:80\r\nCookie: x=1; eidolon=abc\r\n"
                               "Connection: keep-alive, Upgrade\r\nUpgrade: WebSocket\r\n"
                               "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: key\r\n\r\n",
                               &request),
                     HTTP_READ);
    assert_int_equal(request.method, HTTP_GET);
    assert_true(http_text_is(request.path, "/terminal"));
    assert_true(http_text_is(http_parameter(request.query, "session"), "a"));
    assert_true(http_text_is(http_parameter(request.query, "rows"), "5"));
    assert_int_equal(http_parameter(request.query, "row").bytes, 0);
    assert_true(http_text_is(request.socket_key, "key"));
    assert_false(request.closes);
}

TEST(test_web_request_for_half_a_socket_is_for_none)
{
    struct http_request request;
    assert_int_equal(read_text("GET / HTTP/1.1\r\nUpgrade: websocket\r\n"
                               "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: key\r\n\r\n",
                               &request),
                     HTTP_READ);
    assert_int_equal(request.socket_key.bytes, 0);
}

/* Two hosts or origins: one for who checks, another for who uses. */
TEST(test_web_request_that_says_twice_who_asks_is_refused)
{
    struct http_request request;
    static const char *const texts[] = {
        "GET / HTTP/1.1\r\nHost: a\r\nhost: b\r\n\r\n",
        "GET / HTTP/1.1\r\nOrigin: a\r\nOrigin: b\r\n\r\n",
        "GET / HTTP/1.1\r\nHost: a\r\n continued\r\n\r\n",
        "GET / HTTP/1.2\r\n\r\n",
        "GET\r\n\r\n",
    };
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        assert_int_equal(read_text(texts[i], &request), HTTP_MALFORMED);
    }
    assert_int_equal(read_text("GET / HTTP/1.1\r\nHost: a\r\n", &request), HTTP_INCOMPLETE);
}

/* A proxy before us must find the same end, or a body could pass for another client's request. */
TEST(test_web_request_with_an_unclear_end_is_refused)
{
    struct http_request request;
    static const char *const texts[] = {
        "POST / HTTP/1.1\r\nContent-Length: 1\r\nContent-Length: 1\r\n\r\n",
        "POST / HTTP/1.1\r\nContent-Length: 1\r\nTransfer-Encoding: chunked\r\n\r\n",
        "POST / HTTP/1.1\r\nTransfer-Encoding: gzip, chunked\r\n\r\n",
        "POST / HTTP/1.0\r\nTransfer-Encoding: chunked\r\n\r\n",
        "POST / HTTP/1.1\r\nContent-Length : 1\r\n\r\n",
        "POST / HTTP/1.1\r\nContent-Length:\r\n\r\n",
        "POST / HTTP/1.1\r\nContent-Length: +1\r\n\r\n",
        "POST / HTTP/1.1\r\nContent-Length: 18446744073709551617\r\n\r\n",
    };
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        assert_int_equal(read_text(texts[i], &request), HTTP_MALFORMED);
    }
}

TEST(test_web_call_has_its_token_key_and_length)
{
    struct http_request request;
    assert_int_equal(read_text("POST /a/b?c HTTP/1.0\r\nauthorization: BEARER t \r\n"
                               "Idempotency-Key: k\r\nContent-Length: 012\r\n\r\n",
                               &request),
                     HTTP_READ);
    assert_true(http_text_is(request.path, "/a/b") && http_text_is(request.bearer, "t"));
    assert_true(http_text_is(request.idempotency_key, "k") && request.closes);
    assert_int_equal(request.body_bytes, 12);
}

/* --- Frames ----------------------------------------------------------------------------------- */

static const uint8_t mask[4] = {0x11, 0x22, 0x33, 0x44};

/* A frame as a browser sends it; returns its length. */
static size_t make_frame(uint8_t *frame, unsigned first, const char *text, size_t bytes)
{
    size_t at = 2;
    frame[0] = (uint8_t)first;
    frame[1] = (uint8_t)(0x80 | (bytes < 126 ? bytes : 126));
    if (bytes >= 126) {
        frame[at++] = (uint8_t)(bytes >> 8);
        frame[at++] = (uint8_t)bytes;
    }
    memcpy(frame + at, mask, sizeof mask);
    at += 4;
    for (size_t i = 0; i < bytes; i++) {
        frame[at + i] = (uint8_t)(text[i] ^ mask[i & 3]);
    }
    return at + bytes;
}

/* What was read, as KIND and text, a bar behind each message. */
struct heard {
    char text[4 * LONGEST];
    unsigned wrong;
};

static void hear(struct heard *heard, const uint8_t *frames, size_t bytes, size_t step)
{
    struct websocket_reader reader = {.left = 0};
    uint8_t copy[4 * LONGEST];
    *heard = (struct heard){.wrong = 0};
    size_t length = 0;
    assert_true(bytes <= sizeof copy);
    memcpy(copy, frames, bytes);
    for (size_t from = 0; from < bytes && heard->wrong == 0; from += step) {
        uint8_t *at = copy + from;
        size_t left = bytes - from < step ? bytes - from : step;
        struct websocket_piece piece;
        do {
            heard->wrong = websocket_read(&reader, LONGEST, &at, &left, &piece);
            if (heard->wrong == 0 && piece.kind != 0) {
                memcpy(heard->text + length, piece.data, piece.bytes);
                length += piece.bytes;
                if (piece.last) {
                    heard->text[length++] = (char)('0' + (int)piece.kind);
                    heard->text[length++] = '|';
                }
            }
        } while (heard->wrong == 0 && piece.kind != 0);
    }
}

TEST(test_web_frames_are_the_same_however_they_are_cut)
{
    char text[LONGEST];
    uint8_t frames[3 * LONGEST];
    struct heard whole, cut;
    memset(text, 'x', sizeof text);
    size_t bytes = make_frame(frames, 0x01, "be", 2); /* a text in two frames, a ping between */
    bytes += make_frame(frames + bytes, 0x89, "ping", 4);
    bytes += make_frame(frames + bytes, 0x80, "gin", 3);
    bytes += make_frame(frames + bytes, 0x82, text, sizeof text);
    bytes += make_frame(frames + bytes, 0x81, "", 0);
    bytes += make_frame(frames + bytes, 0x88, "\x03\xe8", 2);
    hear(&whole, frames, bytes, bytes);
    assert_int_equal(whole.wrong, 0);
    assert_memory_equal(whole.text, "beping9|gin1|xxx", 16);
    for (size_t step = 1; step < 40; step++) {
        hear(&cut, frames, bytes, step);
        assert_int_equal(cut.wrong, 0);
        assert_memory_equal(cut.text, whole.text, sizeof whole.text);
    }
}

static void assert_read_whole(enum websocket_kind kind, size_t bytes)
{
    char text[LONGEST];
    uint8_t frame[2 * LONGEST];
    struct heard heard;
    const char end[] = {(char)('0' + (int)kind), '|', '\0'};
    memset(text, 'x', sizeof text);
    const size_t frame_bytes = make_frame(frame, 0x80u | kind, text, bytes);
    hear(&heard, frame, frame_bytes, frame_bytes);
    assert_int_equal(heard.wrong, 0);
    assert_int_equal(strspn(heard.text, "x"), bytes);
    assert_string_equal(heard.text + bytes, end);
}

TEST(test_web_frames_at_the_bounds_of_a_length_are_read_whole)
{
    assert_read_whole(WEBSOCKET_TEXT, 125);
    assert_read_whole(WEBSOCKET_TEXT, 126);
    assert_read_whole(WEBSOCKET_TEXT, 127);
    assert_read_whole(WEBSOCKET_PING, 125);
}

static unsigned wrong_of(unsigned first, unsigned second, const char *more)
{
    uint8_t frame[32] = {(uint8_t)first, (uint8_t)second};
    struct heard heard;
    memcpy(frame + 2, more, 12);
    hear(&heard, frame, 14, 14);
    return heard.wrong;
}

TEST(test_web_frames_that_break_rules_end_the_socket)
{
    static const char nothing[12];
    assert_int_equal(wrong_of(0x81, 0x01, nothing), WEBSOCKET_AGAINST_RULES); /* no mask */
    assert_int_equal(wrong_of(0xc1, 0x81, nothing), WEBSOCKET_AGAINST_RULES); /* an extension's */
    assert_int_equal(wrong_of(0x80, 0x81, nothing),
                     WEBSOCKET_AGAINST_RULES); /* continues nothing */
    assert_int_equal(wrong_of(0x83, 0x81, nothing), WEBSOCKET_AGAINST_RULES); /* no such kind */
    assert_int_equal(wrong_of(0x09, 0x81, nothing), WEBSOCKET_AGAINST_RULES); /* half a ping */
    assert_int_equal(wrong_of(0x89, 0xfe, "\0\x7e          "), WEBSOCKET_AGAINST_RULES);
    assert_int_equal(wrong_of(0x81, 0xfe, "\x03\xe9          "), WEBSOCKET_TOO_LONG);
    assert_int_equal(wrong_of(0x81, 0xff, "\xff\xff\xff\xff\xff\xff\xff\xff    "),
                     WEBSOCKET_TOO_LONG);
}

/* The example of RFC 6455, 1.3. */
TEST(test_web_socket_is_accepted_as_browsers_expect)
{
    char accept[WEBSOCKET_ACCEPT_BYTES];
    static const char key[] = "dGhlIHNhbXBsZSBub25jZQ==";
    assert_true(websocket_accept((struct http_text){key, sizeof key - 1}, accept));
    assert_memory_equal(accept, "s3pPLMBiTxaQ9kYGzzhZRbK+xOo=", sizeof accept);
    assert_false(websocket_accept((struct http_text){key, sizeof key - 2}, accept));
}

TEST(test_web_heads_have_the_shortest_length)
{
    uint8_t head[WEBSOCKET_HEAD_BYTES_MAX];
    assert_int_equal(websocket_write_head(head, WEBSOCKET_TEXT, 0), 2);
    assert_memory_equal(head, "\x81\0", 2);
    assert_int_equal(websocket_write_head(head, WEBSOCKET_TEXT, 125), 2);
    assert_memory_equal(head, "\x81\x7d", 2);
    assert_int_equal(websocket_write_head(head, WEBSOCKET_TEXT, 126), 4);
    assert_memory_equal(head, "\x81\x7e\0\x7e", 4);
    assert_int_equal(websocket_write_head(head, WEBSOCKET_TEXT, 127), 4);
    assert_memory_equal(head, "\x81\x7e\0\x7f", 4);
    assert_int_equal(websocket_write_head(head, WEBSOCKET_BINARY, 32768), 4);
    assert_memory_equal(head, "\x82\x7e\x80\0", 4);
    assert_int_equal(websocket_write_head(head, WEBSOCKET_BINARY, 65535), 4);
    assert_memory_equal(head, "\x82\x7e\xff\xff", 4);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
