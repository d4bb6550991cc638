#include "objects/programs/eidolon/values.h"

#include <errno.h>
#include <stdint.h>

#include "objects/programs/libeidolon/encode.h"
#include "objects/programs/libeidolon/limits.h"

#define TAG_START "{\"$int\":\""
#define TAG_END "\"}"

/* The length of the string, number or single byte that `text` begins with. */
static size_t token_bytes(const char *text)
{
    size_t bytes = strspn(text, "+-.0123456789eE");
    if (text[0] != '"')
        return bytes == 0 ? 1 : bytes;
    for (bytes = 1; text[bytes] != '\0' && text[bytes] != '"'; bytes++)
        bytes += text[bytes] == '\\' && text[bytes + 1] != '\0';
    return bytes + (text[bytes] == '"');
}

/* The length of the integer beyond 64 bits that `text` begins with, or 0. */
static size_t huge_bytes(const char *text)
{
    const char first = text[text[0] == '-'];
    char *end;
    if (first < '1' || first > '9')
        return 0;
    errno = 0;
    (void)strtoll(text, &end, 10);
    return errno == ERANGE ? (size_t)(end - text) : 0;
}

json_t *value_parse(const char *text, json_error_t *reason)
{
    struct buffer tagged = {0};
    bool ok = BUFFER_ADD_LITERAL(&tagged, " ");
    for (size_t bytes; ok && *text != '\0'; text += bytes) {
        bytes = token_bytes(text);
        const bool is_huge = huge_bytes(text) == bytes;
        ok = (!is_huge || BUFFER_ADD_LITERAL(&tagged, TAG_START)) &&
             buffer_add(&tagged, text, bytes) && (!is_huge || BUFFER_ADD_LITERAL(&tagged, TAG_END));
    }
    *reason = (json_error_t){.text = "out of memory"};
    json_t *value =
        ok ? json_loadb(tagged.data, tagged.end, JSON_DECODE_ANY | JSON_ALLOW_NUL, reason) : NULL;
    buffer_free(&tagged);
    return value;
}

static bool begins_with(const char *text, const char *start)
{
    return strncmp(text, start, strlen(start)) == 0;
}

/* JSON allows DEL and the C1 controls in strings, but a terminal would act on them. */
static void print_escaped(const char *text, size_t bytes)
{
    for (const unsigned char *at = (const unsigned char *)text, *end = at + bytes; at < end; at++) {
        const bool is_c1 = at[0] == 0xc2 && at[1] < 0xa0;
        at += is_c1;
        if (is_c1 || *at == 0x7f)
            printf("\\u%04x", *at);
        else
            putchar(*at);
    }
}

bool value_print(json_t *value)
{
    struct buffer text = {0};
    const bool ok =
        encode_value(&text, value, NESTING_MAX, SIZE_MAX) && BUFFER_ADD_LITERAL(&text, "\n\0");
    for (const char *at = text.data; ok && *at != '\0';) {
        const char *number = begins_with(at, TAG_START) ? at + strlen(TAG_START) : "";
        const size_t digits = huge_bytes(number), bytes = token_bytes(at);
        if (digits != 0 && begins_with(number + digits, TAG_END)) {
            print_escaped(number, digits);
            at = number + digits + strlen(TAG_END);
        } else {
            print_escaped(at, bytes);
            at += bytes;
        }
    }
    buffer_free(&text);
    return ok && fflush(stdout) == 0 && !ferror(stdout);
}
