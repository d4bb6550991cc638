/* What a browser sends: a request's head and, behind it, frames. Input: in which steps they come, then
 * all of it. */
#include <stdlib.h>
#include <string.h>

#include "objects/web/http.h"
#include "objects/web/websocket.h"
#include "tests/fuzz/support/fuzz.h"

enum { MESSAGE_BYTES_MAX = 500 };

static void check_inside(struct http_text text, const uint8_t *from, size_t bytes)
{
    const uint8_t *at = (const uint8_t *)text.at;
    CHECK(text.bytes == 0 || (at >= from && at + text.bytes <= from + bytes));
}

static size_t read_head(const uint8_t *text, size_t bytes)
{
    struct http_request request;
    size_t head_bytes = 0;
    if (http_read((const char *)text, bytes, &request, &head_bytes) != HTTP_READ) {
        return 0;
    }
    CHECK(head_bytes > 0 && head_bytes <= bytes);
    check_inside(request.path, text, head_bytes);
    check_inside(request.query, text, head_bytes);
    check_inside(request.bearer, text, head_bytes);
    check_inside(request.idempotency_key, text, head_bytes);
    CHECK(request.body_bytes <= (request.is_chunked ? 0 : INT64_MAX));
    check_inside(http_parameter(request.query, "a"), text, head_bytes);
    char accept[WEBSOCKET_ACCEPT_BYTES];
    (void)websocket_accept(request.socket_key, accept);
    return head_bytes;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes)
{
    struct fuzz_input input = {data, bytes};
    size_t step = 1u + fuzz_byte(&input), count = input.left;
    uint8_t *text = malloc(count > 0 ? count : 1); /* with an exact end for the sanitizer */
    CHECK(text != NULL);
    fuzz_copy(&input, text, count);
    struct websocket_reader reader = {.left = 0};
    unsigned wrong = 0;
    for (size_t from = read_head(text, count); from < count && wrong == 0; from += step) {
        uint8_t *at = text + from;
        size_t left = count - from < step ? count - from : step;
        struct websocket_piece piece = {.kind = WEBSOCKET_TEXT};
        while (wrong == 0 && piece.kind != 0) {
            wrong = websocket_read(&reader, MESSAGE_BYTES_MAX, &at, &left, &piece);
            CHECK(piece.bytes <= step || piece.bytes <= WEBSOCKET_CONTROL_BYTES_MAX);
        }
        CHECK(wrong != 0 || left == 0);
    }
    free(text);
    return 0;
}
