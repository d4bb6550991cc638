#include "objects/programs/libeidolon/encode.h"

#include <stdint.h>

#include "objects/programs/libeidolon/limits.h"

#define HEAD "{\"jsonrpc\":\"2.0\",\"id\":"

static bool add_integer(struct buffer *out, json_int_t value)
{
    char digits[24], *end = digits + sizeof digits, *at = end;
    uint64_t rest = value < 0 ? -(uint64_t)value : (uint64_t)value;
    do {
        *--at = (char)('0' + rest % 10);
    } while ((rest /= 10) != 0);
    if (value < 0)
        *--at = '-';
    return buffer_add(out, at, (size_t)(end - at));
}

/* With 15 digits if they give the same number back. Jansson deals with the locale. */
static bool add_real(struct buffer *out, json_t *value)
{
    char text[40];
    size_t bytes = 0;
    bool is_exact = false;
    for (size_t digits = 15; digits <= 17 && !is_exact; digits++) {
        bytes = json_dumpb(value, text, sizeof text, JSON_ENCODE_ANY | JSON_REAL_PRECISION(digits));
        json_t *again = json_loadb(text, bytes, JSON_DECODE_ANY, NULL);
        is_exact = json_equal(again, value);
        json_decref(again);
    }
    return is_exact && buffer_add(out, text, bytes);
}

static bool add_escape(struct buffer *out, char byte)
{
    static const char named[] = "\"\\\n\r\t", letters[] = "\"\\nrt", hex[] = "0123456789abcdef";
    const char *found = memchr(named, byte, sizeof named - 1);
    if (found != NULL)
        return buffer_add(out, (char[]){'\\', letters[found - named]}, 2);
    return buffer_add(out, (char[]){'\\', 'u', '0', '0', hex[byte >> 4], hex[byte & 15]}, 6);
}

static bool add_string(struct buffer *out, const char *text, size_t bytes, size_t bytes_max)
{
    if (bytes > bytes_max || !BUFFER_ADD_LITERAL(out, "\""))
        return false;
    size_t done = 0;
    for (size_t at = 0; at < bytes; at++) {
        if ((unsigned char)text[at] >= ' ' && text[at] != '"' && text[at] != '\\')
            continue;
        if (!buffer_add(out, text + done, at - done) || !add_escape(out, text[at]) ||
            buffer_bytes(out) > bytes_max)
            return false;
        done = at + 1;
    }
    return buffer_add(out, text + done, bytes - done) && BUFFER_ADD_LITERAL(out, "\"");
}

static bool add_array(struct buffer *out, json_t *array, unsigned levels, size_t bytes_max)
{
    bool ok = BUFFER_ADD_LITERAL(out, "[");
    for (size_t at = 0, count = json_array_size(array); ok && at < count; at++) {
        ok = (at == 0 || BUFFER_ADD_LITERAL(out, ",")) &&
             encode_value(out, json_array_get(array, at), levels, bytes_max);
    }
    return ok && BUFFER_ADD_LITERAL(out, "]");
}

static bool add_object(struct buffer *out, json_t *object, unsigned levels, size_t bytes_max)
{
    bool ok = BUFFER_ADD_LITERAL(out, "{");
    void *first = json_object_iter(object);
    for (void *at = first; ok && at != NULL; at = json_object_iter_next(object, at)) {
        const char *key = json_object_iter_key(at);
        ok = (at == first || BUFFER_ADD_LITERAL(out, ",")) &&
             add_string(out, key, strlen(key), bytes_max) && BUFFER_ADD_LITERAL(out, ":") &&
             encode_value(out, json_object_iter_value(at), levels, bytes_max);
    }
    return ok && BUFFER_ADD_LITERAL(out, "}");
}

bool encode_value(struct buffer *out, json_t *value, unsigned levels, size_t bytes_max)
{
    bool ok;
    if (json_is_integer(value))
        ok = add_integer(out, json_integer_value(value));
    else if (json_is_string(value))
        ok = add_string(out, json_string_value(value), json_string_length(value), bytes_max);
    else if (json_is_array(value))
        ok = levels > 0 && add_array(out, value, levels - 1, bytes_max);
    else if (json_is_object(value))
        ok = levels > 0 && add_object(out, value, levels - 1, bytes_max);
    else if (json_is_real(value))
        ok = add_real(out, value);
    else if (json_is_true(value))
        ok = BUFFER_ADD_LITERAL(out, "true");
    else if (json_is_false(value))
        ok = BUFFER_ADD_LITERAL(out, "false");
    else
        ok = BUFFER_ADD_LITERAL(out, "null");
    return ok && buffer_bytes(out) <= bytes_max;
}

bool encode_request(struct buffer *out, json_int_t id, const char *method, json_t *params)
{
    return BUFFER_ADD_LITERAL(out, HEAD) && add_integer(out, id) &&
           BUFFER_ADD_LITERAL(out, ",\"method\":") &&
           add_string(out, method, strlen(method), MESSAGE_BYTES_MAX) &&
           (params == NULL || (BUFFER_ADD_LITERAL(out, ",\"params\":") &&
                               encode_value(out, params, NESTING_MAX - 1, MESSAGE_BYTES_MAX))) &&
           BUFFER_ADD_LITERAL(out, "}\n") && buffer_bytes(out) <= MESSAGE_BYTES_MAX;
}

bool encode_result(struct buffer *out, json_t *id, json_t *result, size_t bytes_max)
{
    return BUFFER_ADD_LITERAL(out, HEAD) && encode_value(out, id, 0, bytes_max) &&
           BUFFER_ADD_LITERAL(out, ",\"result\":") &&
           encode_value(out, result, NESTING_MAX - 1, bytes_max - strlen("}]\n")) &&
           BUFFER_ADD_LITERAL(out, "}");
}

/* As much as is valid UTF-8: truncation may have split a character. */
static bool add_valid_prefix(struct buffer *out, const char *text, size_t bytes_max)
{
    size_t bytes = strnlen(text, bytes_max);
    json_t *valid = NULL;
    while (bytes > 0 && (valid = json_stringn(text, bytes)) == NULL)
        bytes--;
    json_decref(valid);
    return add_string(out, text, bytes, SIZE_MAX);
}

bool encode_error(struct buffer *out, json_t *id, const struct eidolon_error *error)
{
    bool ok = BUFFER_ADD_LITERAL(out, HEAD) && encode_value(out, id, 0, SIZE_MAX) &&
              BUFFER_ADD_LITERAL(out, ",\"error\":{\"code\":") && add_integer(out, error->code) &&
              BUFFER_ADD_LITERAL(out, ",\"message\":") &&
              add_valid_prefix(out, error->message, sizeof error->message);
    if (ok && error->type[0] != '\0') {
        ok = BUFFER_ADD_LITERAL(out, ",\"data\":{\"type\":") &&
             add_valid_prefix(out, error->type, sizeof error->type) && BUFFER_ADD_LITERAL(out, "}");
    }
    return ok && BUFFER_ADD_LITERAL(out, "}}");
}
